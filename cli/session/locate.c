/* Asks the director where a job runs. */
#include "cli/session/locate.h"

#include <stdio.h>

#include "cli/base/clock.h"
#include "cli/base/fail.h"
#include "cli/client/arguments.h"
#include "sched/shared/job/parallel_steps.h"

#define CALL_TIMEOUT_MS  10000 /* as for the request of any other command */
#define CHECK_TIMEOUT_MS 3000  /* short, because an open session stands still meanwhile */
#define STATUS_WAIT_MS   1000u
#define END_WAIT_MS      2000 /* short, because signals are not handled meanwhile */

static int read_status(struct client *c, const char *job, uint64_t cursor, int timeout_ms,
		       struct job_status *out)
{
	struct job_wait_request request = {.cursor = cursor, .wait_ms = STATUS_WAIT_MS};
	struct bytes body;

	if (c->fd < 0 && !client_reconnect(c, 0))
		return EXIT_UNAVAILABLE;
	snprintf(request.prefix, sizeof(request.prefix), "%s", job);
	const int code =
		client_try(c, RPC_JOB_WAIT, id_none, ARGUMENTS(job_wait_request_encode, &request),
			   timeout_ms, &body);

	if (code != EXIT_OK || job_status_decode(body, out) == OK)
		return code;
	return client_fail(c, EXIT_ERROR, BAD_RESPONSE_MESSAGE);
}

int session_read_status(struct client *c, const char *job, uint64_t cursor, struct job_status *out)
{
	return read_status(c, job, cursor, CALL_TIMEOUT_MS, out);
}

bool session_locate_step(const struct job_status *status, uint32_t step,
			 struct session_address *out)
{
	struct parallel_step found = {.step = status->step,
				      .state = status->state,
				      .attempt = status->attempt,
				      .worker = status->worker};

	if (status->parallel_steps.len > 0 &&
	    !parallel_steps_find(status->parallel_steps, step, &found))
		return false;
	out->attempt = (struct attempt){status->job, found.step, found.attempt};
	out->worker = found.worker;
	return found.step == step && job_state_is_assigned(found.state) &&
	       !id_is_none(found.worker);
}

static const char *describe_end(const struct job_status *status, struct attempt attempt)
{
	struct session_address current;

	if (job_state_is_ended(status->state) || status->state == JOB_CANCELLING)
		return "the job has ended";
	if (status->state == JOB_ABORTING)
		return "the job was aborted or requeued";
	if (session_locate_step(status, attempt.step, &current))
		return attempt_equal(current.attempt, attempt) ? NULL : "the job was requeued";
	if (status->parallel_steps.len > 0 || status->step > attempt.step)
		return "the job's step has ended";
	return "the job was requeued";
}

/* Updates `cursor`, unless the director does not answer. */
static const char *poll_end(struct client *c, struct attempt attempt, uint64_t *cursor)
{
	struct job_status status = {0};

	if (read_status(c, id_text(attempt.job).s, *cursor, CHECK_TIMEOUT_MS, &status) != EXIT_OK)
		return NULL;
	*cursor = status.cursor;
	return describe_end(&status, attempt);
}

const char *session_find_attempt_end(struct client *c, struct attempt attempt, bool wait)
{
	char error[sizeof(c->error)];
	uint64_t cursor = 0;

	memcpy(error, c->error, sizeof(error));
	const char *end = poll_end(c, attempt, &cursor);
	const int64_t deadline_ms = monotonic_ms() + END_WAIT_MS;

	/* The end of any other task also ends a long poll. */
	while (wait && !end) {
		const uint64_t previous = cursor;

		end = poll_end(c, attempt, &cursor);
		if (cursor == previous || monotonic_ms() >= deadline_ms)
			break;
	}
	memcpy(c->error, error, sizeof(error));
	return end;
}
