/* The retry loop of job submission. */
#include "cli/job/submit/submission.h"

#include <stdio.h>

#include "cli/base/clock.h"
#include "cli/base/fail.h"
#include "cli/base/prompt.h"
#include "cli/base/retry.h"
#include "cli/client/arguments.h"
#include "cli/client/failover.h"
#include "cli/format/director_row.h"
#include "cli/job/submit/idempotency_key.h"
#include "cli/job/submit/level_check.h"
#include "cli/job/submit/standard_input.h"
#include "core/base/must.h"
#include "sched/shared/api/jobs.h"
#include "sched/shared/api/services.h"
#include "sched/shared/job/launch.h"
#include "sched/shared/proto/exec/reserved_variables.h"

/* The status request could delay a submission, so an ordinary failover goes without it. */
#define FAILOVER_MS 2000
/* Long enough for the database's own failover. */
#define DATABASE_WAIT_MS  5000
#define STATUS_TIMEOUT_MS 2000

int submission_encode(struct submission *submission, const struct submit_request *request)
{
	struct submit_request sent = *request;
	AUTO_BUFFER env = BUFFER_INIT(2 * (size_t)JOB_SIZE_MAX);

	submission->is_always = sent.spec.always;
	struct launch_variables added = {0};
	const bool rereads = submission->rereads && sent.spec.overlay;

	if (rereads)
		launch_add(&added, REREAD_VARIABLE "=1");
	if (submission->creates_parents)
		launch_add(&added, PARENTS_VARIABLE "=1");
	if (rereads || submission->creates_parents)
		sent.spec.env = launch_environment(&(struct job){.spec = sent.spec}, &added, &env);
	const char *error = job_spec_validate(&sent.spec);

	if (!error && submit_request_encode(&sent, &submission->request) != OK)
		error = ERROR_JOB_TOO_LARGE;
	return error ? fail(EXIT_USAGE, "%s", error) : EXIT_OK;
}

static int fail_outcome_unknown(struct submission *submission, int code, const char *error)
{
	if (submission->method == RPC_LINES_PUT)
		return fail(code, "%s; the job was not submitted", error);
	submission->may_be_accepted = true;
	if (submission->is_resumable)
		return fail(code, "%s; the job may have been accepted, so repeat this command",
			    error);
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
	int code = client_try(c, RPC_DIRECTOR_STATUS, id_none, RPC_NO_ARGUMENTS, STATUS_TIMEOUT_MS,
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

/* The result is valid until the next call. */
static struct bytes complete_request(const struct submission *submission)
{
	const struct bytes request = buffer_bytes(&submission->request);
	struct service_submit_request service;
	struct submit_request job;

	if (submission->method == RPC_SERVICE_SUBMIT) {
		must_ok(service_submit_request_decode(request, &service));
		service.input = submission->input;
		service.allows_always = !submission->is_followed;
		return ARGUMENTS(service_submit_request_encode, &service);
	}
	if (!job_stdin_is_set(&submission->input) && !submission->is_here)
		return request;
	must_ok(submit_request_decode(request, &job));
	job.spec.input = submission->input;
	here_apply(&submission->here, &job.spec);
	return ARGUMENTS(submit_request_encode, &job);
}

static int send_request(const struct submission *submission, struct client *c, struct bytes *body)
{
	return client_try(c, submission->method, id_none, complete_request(submission),
			  SUBMIT_TIMEOUT_MS, body);
}

/* Send the request again, without its input, if the cluster's level is too low for that. Otherwise
 * `refusal` stands, with the client's present error. */
static int resend_if_level_is_low(struct submission *submission, struct client *c, int refusal,
				  struct bytes *body)
{
	const enum rpc_error_kind kind = c->error_kind;
	char error[sizeof(c->error)];

	memcpy(error, c->error, sizeof(error));
	const int code = standard_input_check_level(c, client_try, false, &submission->input);

	if (code != EXIT_OK)
		return code;
	if (!job_stdin_is_set(&submission->input))
		return send_request(submission, c, body);
	c->error_kind = kind;
	return client_fail(c, refusal, error);
}

/* UPGRADE_FROM(0.6.0): replace this with send_request(), and delete resend_if_level_is_low().
 * Below the level, 0.6.0 refuses a job with input as invalid, and this release asks to try again. So only
 * a refused job costs a request for the level. A service always does, because 0.6.0 ignores its input.
 * So does a job with --to, because its workers create no parents. */
static int try_once(struct submission *submission, struct client *c, struct bytes *body)
{
	const int level_code =
		submission->creates_parents ? level_check_require_latest(c) : EXIT_OK;

	if (level_code != EXIT_OK)
		return level_code;
	if (submission->method == RPC_SERVICE_SUBMIT) {
		const int code =
			standard_input_check_level(c, client_try, true, &submission->input);

		return code == EXIT_OK ? send_request(submission, c, body) : code;
	}
	const int code = send_request(submission, c, body);
	const bool is_refused = c->fd >= 0 && (code == EXIT_USAGE || code == EXIT_NO_DIRECTOR);

	if (is_refused && job_stdin_is_set(&submission->input))
		return resend_if_level_is_low(submission, c, code, body);
	return code;
}

static int fail_interrupted(struct submission *submission, struct client *c)
{
	c->interrupted = NULL;
	if (submission->method == RPC_SUBMIT && c->fd >= 0 &&
	    level_check_rules_out_job(c, complete_request(submission)))
		return fail(EXIT_INTERRUPTED, "interrupted; the job was not submitted");
	return fail_outcome_unknown(submission, EXIT_INTERRUPTED, c->error);
}

static int call_until_answered(struct submission *submission, struct client *c, struct bytes *body)
{
	struct retry retry = retry_forever(RETRY_REQUEST);
	int64_t down_since_ms = 0;
	const int64_t start_ms = monotonic_ms();

	for (bool first = true;; first = false) {
		int code = try_once(submission, c, body);
		const bool disconnected = c->fd < 0;

		if (code == EXIT_OK)
			return code;
		if (code == EXIT_CONFIG && first && !submission->has_explicit_key) {
			idempotency_key_drop_time(submission->key, &submission->request);
			continue;
		}
		if (code == EXIT_INTERRUPTED)
			return fail_interrupted(submission, c);
		if (!disconnected && submission->method == RPC_SUBMIT)
			level_check_explain_job(c, code, complete_request(submission));
		if (!disconnected && code != EXIT_NO_DIRECTOR && code != EXIT_TIMEOUT)
			return fail(code, "%s", c->error);
		if (c->wait == WAIT_DECLINED)
			return fail_outcome_unknown(submission, code, c->error);
		if (code == EXIT_NO_DIRECTOR && !disconnected &&
		    monotonic_ms() - start_ms >= FAILOVER_MS &&
		    database_stays_down(c, &down_since_ms))
			return fail_outcome_unknown(submission, code, c->error);
		failover_report(c, bytes_str(c->error));
		if (disconnected && !client_reconnect(c, AGENT_RESTART_TIMEOUT_MS))
			return fail_outcome_unknown(submission, code, c->error);
		(void)retry_wait(&retry);
	}
}

int submission_store_lines(struct client *c, struct id hash, struct bytes text)
{
	struct lines_part rest = {hash, 1, text};
	struct submission upload = {.method = RPC_LINES_PUT, .has_explicit_key = true};
	struct bytes body;
	int code = EXIT_OK;

	while (code == EXIT_OK && rest.text.len > 0) {
		const struct lines_part part = lines_take(&rest, LINES_PART_MAX);

		buffer_init(&upload.request, FRAME_MAX);
		must_ok(lines_part_encode(&part, &upload.request));
		code = call_until_answered(&upload, c, &body);
		buffer_fini(&upload.request);
	}
	return code;
}

static int prove_here(struct submission *submission)
{
	struct submit_request job;

	if (!submission->is_here)
		return EXIT_OK;
	must_ok(submit_request_decode(buffer_bytes(&submission->request), &job));
	return here_complete(&submission->here, &job.spec);
}

int submission_send(struct submission *submission, struct client *c, struct id *job)
{
	struct submit_response response;
	struct bytes body = {0};

	c->interrupted = prompt_catch_interrupts();
	int code = prove_here(submission);

	if (code == EXIT_OK)
		code = submission_store_lines(c, submission->line_file.lines.hash,
					      buffer_bytes(&submission->line_file.text));
	if (code == EXIT_OK)
		code = call_until_answered(submission, c, &body);
	c->interrupted = NULL;
	if (code != EXIT_OK)
		return code;
	failover_end(c);
	c->wait = WAIT_ALWAYS; /* --no-wait concerns only the submission */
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
	buffer_fini(&submission->uploads.paths);
	buffer_fini(&submission->request);
	line_file_fini(&submission->line_file);
	here_fini(&submission->here);
}
