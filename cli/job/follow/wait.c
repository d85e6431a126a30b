/* The long polls of `witan job wait`. */
#include "cli/job/follow/wait.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "cli/base/clock.h"
#include "cli/base/fail.h"
#include "cli/client/pipeline.h"
#include "cli/job/follow/live_progress.h"
#include "cli/job/sweep/failed_elements.h"
#include "core/base/must.h"
#include "sched/shared/api/jobs.h"

#define LONG_POLL_MS    20000u
#define ELEMENT_POLL_MS 250u
#define SUMMARIES_MAX   5u /* of failed arrays */

struct awaited_job {
	struct job_wait_request request;
	enum job_state state;
	int code;
	struct id failed_array; /* id_none unless the job is one */
	struct failure_text failure;
	/* An element has no record until it starts. Requests for it then alternate with short waits
	 * for its array. */
	bool polls_array, array_ended;
	bool copy_is_pending, copy_has_failed; /* see struct job_status */
};

static enum err encode_request(void *context, uint32_t item, struct buffer *arguments)
{
	const struct awaited_job *jobs = context;
	struct job_wait_request request = jobs[item].request;

	if (jobs[item].polls_array) {
		request.prefix[strcspn(request.prefix, ".")] = '\0';
		request.wait_ms = ELEMENT_POLL_MS;
	}
	return job_wait_request_encode(&request, arguments);
}

static int report_result(const struct job_status *status)
{
	const int code = status->exit_code > 0 ? status->exit_code : EXIT_RUN_FAILED;

	if (job_status_succeeded(status))
		return EXIT_OK;
	const bool code_says_all =
		!status->reason[0] && status->signal == 0 && status->step_count == 1;

	return fail(code, "job %.8s %s with code %d%s%s%s", id_text(status->job).s,
		    job_state_name(status->state), code, code_says_all ? "" : ": ",
		    code_says_all ? "" : job_status_failure(status).s,
		    job_status_may_lack_input(status) ? "; " ADVICE_WITHHELD_INPUT : "");
}

static void note_copy(struct awaited_job *job, const struct job_status *status)
{
	job->request.cursor = status->cursor;
	job->copy_is_pending = status->copy_is_pending;
	job->copy_has_failed = status->copy_has_failed;
}

static bool handle_status(void *context, uint32_t item, const struct rpc_response *response)
{
	struct awaited_job *job = (struct awaited_job *)context + item;
	struct job_status status;

	if (response->kind == RPC_ERROR_NOT_FOUND && strchr(job->request.prefix, '.') &&
	    !job->polls_array && !job->array_ended) {
		job->polls_array = true;
		return false;
	}
	if (response->code != EXIT_OK) {
		/* Scripts must be able to tell this from a job that exited with 1. */
		job->code = fail(response->code == EXIT_ERROR ? EXIT_RUN_FAILED : response->code,
				 "%s: %.*s", job->request.prefix, BYTES_ARG(response->error));
		return true;
	}
	if (job_status_decode(response->body, &status) != OK) {
		job->code = fail(EXIT_RUN_FAILED, BAD_RESPONSE_MESSAGE);
		return true;
	}
	if (job->polls_array) {
		job->polls_array = false;
		job->array_ended = !status.is_array || job_state_is_ended(status.state);
		return false;
	}
	id_format(status.job, job->request.prefix); /* a prefix can become ambiguous */
	if (!job_state_is_ended(status.state))
		return false;
	note_copy(job, &status);
	job->state = status.state;
	job->code = report_result(&status);
	job->failure = job_status_failure(&status);
	if (status.is_array && status.state == JOB_FAILED)
		job->failed_array = status.job;
	return true;
}

static enum err encode_copy_request(void *context, uint32_t item, struct buffer *arguments)
{
	struct awaited_job *const *jobs = context;

	return job_wait_request_encode(&jobs[item]->request, arguments);
}

/* If the job is gone or runs again, its copy stays pending. */
static bool handle_copy_status(void *context, uint32_t item, const struct rpc_response *response)
{
	struct awaited_job *const *jobs = context;
	struct job_status status;

	if (response->code != EXIT_OK || job_status_decode(response->body, &status) != OK ||
	    !job_state_is_ended(status.state))
		return true;
	note_copy(jobs[item], &status);
	return !status.copy_is_pending;
}

/* Fails only if it is interrupted. Each job's own code tells of a missing copy. */
static int wait_for_copies(struct client *c, struct awaited_job *jobs, uint32_t count,
			   int64_t deadline_ms)
{
	struct awaited_job **pending = must_calloc(count, sizeof(struct awaited_job *));
	struct pipeline pipeline = {.method = RPC_JOB_WAIT,
				    .deadline_ms = deadline_ms,
				    .sends_lists = true,
				    .context = pending,
				    .encode = encode_copy_request,
				    .handle = handle_copy_status};

	for (uint32_t i = 0; i < count; i++)
		if (jobs[i].copy_is_pending)
			pending[pipeline.item_count++] = &jobs[i];
	const int code = pipeline_run(&pipeline, c);

	free(pending);
	return code == EXIT_INTERRUPTED ? code : EXIT_OK;
}

/* A job that failed may have saved nothing to copy. */
static void fail_for_missing_copy(struct awaited_job *job, bool is_late)
{
	if (job->code != EXIT_OK || !(job->copy_is_pending || job->copy_has_failed))
		return;
	snprintf(job->failure.s, sizeof(job->failure.s), "its results are not replicated");
	job->code = fail(is_late && !job->copy_has_failed ? EXIT_TIMEOUT : EXIT_RUN_FAILED,
			 "job %.8s has succeeded, but its results are not replicated; `witan job "
			 "show %.8s` says why",
			 job->request.prefix, job->request.prefix);
}

static int print_results(const struct awaited_job *jobs, uint32_t count, enum output_format format)
{
	static const char *const columns[] = {"ID", "STATE", "CODE", "FAILURE", NULL};
	struct listing_builder listing;

	listing_init(&listing, columns, (size_t)count * (128 + JOB_REASON_MAX));
	for (uint32_t i = 0; i < count; i++) {
		listing_text(&listing, jobs[i].request.prefix);
		if (jobs[i].state == JOB_NONE)
			listing_nil(&listing);
		else
			listing_text(&listing, job_state_name(jobs[i].state));
		listing_u64(&listing, (uint64_t)jobs[i].code);
		if (jobs[i].failure.s[0])
			listing_text(&listing, jobs[i].failure.s);
		else
			listing_nil(&listing);
	}
	return render_builder(&listing, format, false);
}

static void report_failed_arrays(struct client *c, const struct awaited_job *jobs, uint32_t count)
{
	uint32_t failed = 0;

	for (uint32_t i = 0; i < count; i++)
		if (!id_is_none(jobs[i].failed_array) && failed++ < SUMMARIES_MAX)
			failed_elements_report(c, jobs[i].failed_array, NULL, RESUME_NOT_ADVISED);
	if (failed > SUMMARIES_MAX)
		print_notice("%u more arrays failed; `witan job wait ID` summarizes each",
			     failed - SUMMARIES_MAX);
}

int wait_for_jobs(struct client *c, const char *const *jobs, uint32_t count, uint64_t timeout_ms,
		  enum output_format format, bool summarize_arrays)
{
	struct awaited_job *awaited = must_calloc(count, sizeof(*awaited));
	const struct pipeline pipeline = {
		.method = RPC_JOB_WAIT,
		.item_count = count,
		.deadline_ms = timeout_ms ? monotonic_ms() + (int64_t)timeout_ms : 0,
		.sends_lists = true,
		.context = awaited,
		.encode = encode_request,
		.handle = handle_status};

	for (uint32_t i = 0; i < count; i++) {
		struct job_wait_request *request = &awaited[i].request;

		*request = (struct job_wait_request){.cursor = JOB_CURSOR_UNTIL_ENDED,
						     .wait_ms = LONG_POLL_MS,
						     .awaits_copy = true};
		snprintf(request->prefix, sizeof(request->prefix), "%s", jobs[i]);
	}
	struct live_progress *progress = live_progress_open(c, jobs, count);
	int code = pipeline_run(&pipeline, c);

	live_progress_close(progress);
	if (code == EXIT_OK)
		code = wait_for_copies(c, awaited, count, pipeline.deadline_ms);
	const bool is_late = timeout_ms > 0 && monotonic_ms() >= pipeline.deadline_ms;

	for (uint32_t i = 0; i < count && code == EXIT_OK; i++)
		fail_for_missing_copy(&awaited[i], is_late);
	if (code == EXIT_OK && summarize_arrays)
		report_failed_arrays(c, awaited, count);
	if (code != EXIT_OK)
		fail(code, "stopped waiting for the jobs: %s", c->error);
	else if (format != FORMAT_TABLE)
		code = print_results(awaited, count, format);
	for (uint32_t i = 0; i < count && code == EXIT_OK; i++)
		code = awaited[i].code;
	free(awaited);
	return code;
}
