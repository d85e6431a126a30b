/* Opening a session. */
#include "cli/session/open.h"

#include <stdio.h>
#include <unistd.h>

#include "cli/base/clock.h"
#include "cli/base/fail.h"
#include "cli/base/retry.h"
#include "cli/client/arguments.h"
#include "cli/client/failover.h"
#include "cli/job/follow/progress.h"
#include "core/base/text.h"
#include "sched/shared/api/job_steps.h"

#define OPEN_TIMEOUT_MS 30000 /* covers a change of director */
#define CALL_TIMEOUT_MS 5000
#define REOPEN_FIRST_MS 500

static int locate(struct client *c, const char *job, const char *step_name,
		  struct session_address *address)
{
	const int64_t start_ms = monotonic_ms();
	struct job_status status;
	int code;

	do
		code = session_read_status(c, job, JOB_CURSOR_NOW, &status);
	while (client_is_retryable(code) && c->wait != WAIT_DECLINED && failover_wait(c, start_ms));
	if (code != EXIT_OK)
		return fail(code, "%s", c->error);
	failover_end(c);
	uint32_t step = status.step;

	if (status.is_array)
		return fail(EXIT_USAGE,
			    "the job is an array; name an element by its index, as in %.8s.INDEX",
			    id_text(status.job).s);
	if (step_name && !job_status_find_step(&status, step_name, &step))
		return fail(EXIT_USAGE, "the job has no step `%s`", step_name);
	if (!step_name && status.parallel_steps.len > 0)
		return fail(EXIT_USAGE,
			    "the job has several tasks or parallel steps; choose one with --step");
	if (session_locate_step(&status, step, address))
		return EXIT_OK;
	return step_name ? fail(EXIT_ERROR, "step `%s` is not running", step_name)
			 : fail(EXIT_ERROR, "the job is not running: it is %s",
				job_state_name(status.state));
}

static int request_helper(struct client *c, const struct session_open_request *request)
{
	if (c->fd < 0 && !client_reconnect(c, 0))
		return EXIT_UNAVAILABLE;
	return client_try(c, RPC_SESSION_OPEN, id_none,
			  ARGUMENTS(session_open_request_encode, request), CALL_TIMEOUT_MS, NULL);
}

/* The lookup has its own timeout. A signal is not held back, because it would find no handler. */
static bool awaits_image(const struct client *c, int code, const struct session_spec *spec)
{
	return code != EXIT_OK && spec->kind != SESSION_SIGNAL &&
	       c->error_kind == RPC_ERROR_NOT_READY;
}

int session_open(struct client *c, const char *job, const char *step,
		 struct session_open_request request, struct session_address *address)
{
	int code = locate(c, job, step, address);
	int64_t start_ms = monotonic_ms(), reopen_ms = 0;
	struct retry retry = retry_within(RETRY_IMMINENT, OPEN_TIMEOUT_MS);
	bool may_appear = true;

	if (code != EXIT_OK)
		return code;
	request.attempt = address->attempt;
	request.spec.id = session_id_of(address->key.public_key);
	/* The director's message to the worker may be lost, or precede the job's start. */
	do {
		if (monotonic_ms() - start_ms >= reopen_ms) {
			code = request_helper(c, &request);
			if (awaits_image(c, code, &request.spec)) {
				retry_pause(RETRY_COSTLY);
				retry = retry_within(RETRY_IMMINENT, OPEN_TIMEOUT_MS);
				start_ms = monotonic_ms();
				continue;
			}
			may_appear = code == EXIT_OK || client_is_retryable(code);
			if (code != EXIT_OK)
				continue;
			reopen_ms = 2 * (monotonic_ms() - start_ms) + REOPEN_FIRST_MS;
		}
		code = session_probe(c, address, &may_appear);
		if (code == EXIT_OK)
			return code;
	} while (may_appear && retry_wait(&retry));
	return fail(code, "%s", c->error);
}

int session_await_job(struct client *c, struct id job, struct session_address *address, bool *ended)
{
	struct job_progress progress = {.brief = !isatty(STDERR_FILENO)};
	struct retry outage = retry_within(RETRY_REQUEST, OPEN_TIMEOUT_MS);
	struct retry start = retry_forever(RETRY_IMMINENT);
	char message[PROGRESS_TEXT_MAX];
	uint64_t cursor = 0;

	for (bool may_appear = true; !*c->interrupted;) {
		struct job_status status;
		int code = session_read_status(c, id_text(job).s, cursor, &status);

		/* Without a director there is no time limit, because the job waits for one too. */
		if (code == EXIT_OK || code == EXIT_NO_DIRECTOR)
			outage.deadline_ms = monotonic_ms() + OPEN_TIMEOUT_MS;
		if (client_is_retryable(code) && retry_wait(&outage))
			continue;
		*ended = code == EXIT_OK && job_state_is_ended(status.state);
		if (code != EXIT_OK || *ended)
			return code;
		if (progress_next_message(&progress, &status, monotonic_ms(), message)) {
			text_sanitize(message, false);
			fprintf(stderr, "witan: %s\n", message);
		}
		cursor = status.cursor;
		if (!session_locate_step(&status, 0, address)) {
			start = retry_forever(RETRY_IMMINENT);
			continue;
		}
		code = address->timeout_ms ? session_probe(c, address, &may_appear) : EXIT_OK;
		if (code == EXIT_OK || !may_appear)
			return code;
		cursor = 0;
		(void)retry_wait(&start);
	}
	return EXIT_INTERRUPTED;
}
