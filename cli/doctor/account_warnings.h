/* Finds the calendar entries and waiting jobs that a worker with job_account = submitter cannot run
 * as their owners. Doctor, `config set` and `calendar list` report them. */
#pragma once

#include "cli/client/local.h"
#include "cli/doctor/findings.h"

/* Whether a worker runs jobs as their submitters. False if the workers cannot be listed. */
bool account_warnings_apply(struct client *client);
/* These print on stderr if `findings` is NULL. They return false if the listing cannot be read. */
bool account_warnings_for_calendar(struct client *client, struct findings *findings);
bool account_warnings_for_queue(struct client *client, struct findings *findings);
