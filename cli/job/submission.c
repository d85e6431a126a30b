/* The retry loop of job submission. */
#include "cli/job/submission.h"

#include <poll.h>
#include <stdio.h>

#include "cli/base/clock.h"
#include "cli/base/fail.h"
#include "cli/base/prompt.h"
#include "cli/format/director_row.h"
#include "cli/job/idempotency_key.h"
#include "sched/api/jobs.h"

#define RETRY_MS 100
/* The status request could delay a submission, so an ordinary failover goes without it. */
#define FAILOVER_MS 2000
/* Long enough for the database's own failover. */
#define DATABASE_WAIT_MS  5000
#define STATUS_TIMEOUT_MS 2000

static int fail_outcome_unknown(const struct submission *submission, int code, const char *error)
{
	return fail(
		code,
		"%s; the job may have been accepted, so retry with --key=%s to avoid a duplicate",
		error, submission->key);
}

/* Whether the database has been unusable at every call for DATABASE_WAIT_MS. `since_ms` starts at 0.
 * Keeps the client's error. */
static bool database_stays_down(struct client *c, int64_t *since_ms)
{
	char error[sizeof(c->error)];
	struct bytes status;

	memcpy(error, c->error, sizeof(error));
	int code = client_call(c, RPC_DIRECTOR_STATUS, id_none, RPC_NO_ARGUMENTS, STATUS_TIMEOUT_MS,
			       &status);
	memcpy(c->error, error, sizeof(error));
	if (code != EXIT_OK || director_row_condition(status, 0) != CONDITION_DATABASE_FAULT) {
		*since_ms = 0;
		return false;
	}
	if (*since_ms == 0)
		*since_ms = monotonic_ms();
	return monotonic_ms() - *since_ms >= DATABASE_WAIT_MS;
}

int submission_send(struct submission *submission, struct client *c, struct id *job)
{
	struct submit_response response;
	struct bytes body;
	int64_t down_since_ms = 0;
	const int64_t start_ms = monotonic_ms();
	bool warned = false;

	c->interrupted = prompt_catch_interrupts();
	for (bool first = true;; first = false) {
		int code =
			client_call(c, submission->method, id_none,
				    buffer_bytes(&submission->request), SUBMIT_TIMEOUT_MS, &body);
		const bool disconnected = c->fd < 0;

		if (code == EXIT_OK)
			break;
		if (code == EXIT_CONFIG && first && !submission->has_explicit_key) {
			idempotency_key_drop_time(submission->key, &submission->request);
			continue;
		}
		if (code == EXIT_INTERRUPTED)
			return fail_outcome_unknown(submission, code, c->error);
		if (!disconnected && code != EXIT_NO_DIRECTOR && code != EXIT_TIMEOUT)
			return fail(code, "%s", c->error);
		if (submission->no_wait)
			return fail_outcome_unknown(submission, code, c->error);
		if (code == EXIT_NO_DIRECTOR && !disconnected &&
		    monotonic_ms() - start_ms >= FAILOVER_MS &&
		    database_stays_down(c, &down_since_ms))
			return fail_outcome_unknown(submission, code, c->error);
		if (!warned)
			fprintf(stderr, "witan: %s; waiting\n", c->error);
		warned = true;
		if (disconnected && !client_reconnect(c, AGENT_RESTART_TIMEOUT_MS))
			return fail_outcome_unknown(submission, code, c->error);
		poll(NULL, 0, RETRY_MS);
	}
	c->interrupted = NULL;
	if (submit_response_decode(body, &response) != OK)
		return fail_bad_response();
	text_sanitize(response.warning, false);
	if (response.warning[0])
		fprintf(stderr, "witan: warning: %s\n", response.warning);
	*job = response.job;
	return EXIT_OK;
}

void submission_fini(struct submission *submission)
{
	buffer_fini(&submission->request);
}
