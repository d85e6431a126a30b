/* Submits a job exactly once. The request is repeated until a director accepts it, and its
 * idempotency key makes the repeats safe. */
#pragma once

#include "cli/client/local.h"
#include "cli/job/files/file_options.h"
#include "cli/job/submit/here.h"
#include "cli/job/sweep/line_file.h"
#include "core/base/limits.h"
#include "sched/shared/job/spec/submit_request.h"

#define SUBMIT_TIMEOUT_MS 15000 /* per try */

struct submission {
	enum rpc_method method;    /* RPC_SUBMIT or RPC_SERVICE_SUBMIT */
	struct buffer request;     /* encoded */
	char key[JOB_KEY_MAX + 1]; /* the idempotency key in `request` */
	bool has_explicit_key;     /* from --key, so it must not be altered */
	bool is_always;            /* false for a service, whose job only the director knows */
	bool is_here;
	bool is_followed; /* by `witan run`, so the director must refuse a service with `always` */
	bool rereads;     /* --reread, which extends to a worker's copy for --overlay */
	bool creates_parents;       /* of its download paths, for --to */
	bool is_resumable;          /* --resume has recorded the key */
	bool may_be_accepted;       /* sending it has failed, but perhaps too late */
	struct job_stdin input;     /* not in `request`, but added when that is sent */
	struct here here;           /* likewise */
	struct line_file line_file; /* stored before the job, if it has lines */
	struct job_file_uploads uploads;
};

/* Validate a job and make it the request. Prints any error and returns the exit code. */
int submission_encode(struct submission *submission, const struct submit_request *request);
/* `c` must be connected. Starts catching interrupts (cli/base/prompt.h). Prints any error and
 * returns the exit code. */
int submission_send(struct submission *submission, struct client *c, struct id *job);
/* Its first step: sends a sweep's rows, with the same retries. Prints any error and returns the exit code. */
int submission_store_lines(struct client *c, struct id hash, struct bytes text);
void submission_fini(struct submission *submission);
