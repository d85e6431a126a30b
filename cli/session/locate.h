/* Finds the attempt and the worker of a session's job. */
#pragma once

#include "cli/client/local.h"
#include "net/session/input_key.h"
#include "sched/shared/api/jobs.h"

/* Where a session is. */
struct session_address {
	struct input_key key;
	struct attempt attempt;
	struct id worker;
	struct id helper; /* the id of its key, once it has answered */
	uint32_t timeout_ms;
};

/* Waits up to a second for a status other than `cursor`. Returns the exit code, with the client's
 * `error` set. The result borrows from the client. */
int session_read_status(struct client *c, const char *job, uint64_t cursor, struct job_status *out);
/* Set the attempt and worker. Returns false unless that step has a worker. */
bool session_locate_step(const struct job_status *status, uint32_t step,
			 struct session_address *out);
/* Why the attempt is over, as a message, or NULL unless the director says that it is. With `wait`,
 * give its report a moment to arrive. Keeps the client's `error`. */
const char *session_find_attempt_end(struct client *c, struct attempt attempt, bool wait);
