/* Finds the calendar entries and waiting jobs that a worker with job_account = submitter cannot run
 * as their owners. Doctor, `config set` and `calendar list` report them. */
#ifndef CLI_DOCTOR_ACCOUNT_WARNINGS_H
#define CLI_DOCTOR_ACCOUNT_WARNINGS_H

#include "cli/client/local.h"

struct account_warnings {
	struct client *client;
	void (*report)(void *context, const char *text); /* NULL: print it on stderr */
	void *context;
};

/* Whether a worker runs jobs as their submitters. False if the workers cannot be listed. */
bool account_warnings_apply(struct client *client);
/* These return false if the listing cannot be read. */
bool account_warnings_for_calendar(const struct account_warnings *warnings);
bool account_warnings_for_queue(const struct account_warnings *warnings);

#endif
