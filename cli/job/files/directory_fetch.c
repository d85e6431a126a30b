/* Submits a packing job, waits for it, and downloads its result. */
#include "cli/job/files/directory_fetch.h"

#include <stdio.h>

#include "cli/base/fail.h"
#include "cli/base/prompt.h"
#include "cli/client/arguments.h"
#include "cli/job/files/download.h"
#include "cli/job/follow/follow.h"
#include "cli/job/submit/idempotency_key.h"
#include "cli/job/submit/submission.h"

static int submit_packing_job(struct client *c, const char *job, const char *step,
			      struct bytes patterns, struct id *out)
{
	struct job_pack_request request = {.download = patterns};
	struct submit_response response;
	struct bytes body = {0};

	snprintf(request.prefix, sizeof(request.prefix), "%s", job);
	snprintf(request.step, sizeof(request.step), "%s", step);
	idempotency_key_random(request.key);
	idempotency_key_drop_time(request.key, NULL); /* so this machine's clock does not matter */
	const int code =
		client_call(c, RPC_JOB_PACK, id_none, ARGUMENTS(job_pack_request_encode, &request),
			    SUBMIT_TIMEOUT_MS, &body);

	if (code != EXIT_OK)
		return fail(code, "%s", c->error);
	if (submit_response_decode(body, &response) != OK)
		return fail_bad_response();
	*out = response.job;
	return EXIT_OK;
}

/* Nobody would fetch its result. */
static void cancel_packing_job(struct client *c, struct id job)
{
	if (client_call(c, RPC_JOB_CANCEL, id_none, ARGUMENTS(job_request_encode, id_text(job).s),
			SUBMIT_TIMEOUT_MS, NULL) != EXIT_OK)
		fail(EXIT_OK, "cannot cancel job %.8s, which packs the files: %s", id_text(job).s,
		     c->error);
}

/* Its stderr, which is printed, explains most failures. */
static int await_packing_job(struct client *c, struct id job, struct follow_result *out)
{
	const struct follow_options options = {.job = job,
					       .until_end = true,
					       .report_waiting = true,
					       .step = "",
					       .interrupted = prompt_catch_interrupts()};

	c->interrupted = options.interrupted;
	const int code = follow_job(c, &options, out);

	c->interrupted = NULL;
	if (code == EXIT_INTERRUPTED)
		cancel_packing_job(c, job);
	else if (code != EXIT_OK)
		fail(code,
		     "%s; `witan job fetch %.8s` gets the files once that job has packed them",
		     c->error, id_text(job).s);
	return code;
}

/* The packing job's steps are named and, for tasks, numbered like those whose directories they pack. */
static void report_missing_steps(struct client *c, const char *job, struct id packing_job)
{
	struct job_wait_request request = {.cursor = JOB_CURSOR_NOW};
	struct job_status status;
	char name[NAME_MAX_LEN + 1];
	struct bytes body;

	id_format(packing_job, request.prefix);
	if (client_call(c, RPC_JOB_WAIT, id_none, ARGUMENTS(job_wait_request_encode, &request),
			SUBMIT_TIMEOUT_MS, &body) != EXIT_OK)
		return;
	if (job_status_decode(body, &status) != OK || status.step_count == 1)
		return;
	for (uint32_t step = 0; step < status.step_count; step++) {
		if (step_results_at(status.step_results, step).state == STEP_SUCCEEDED)
			continue;
		if (job_status_step_name(&status, step, name)[0] == '\0')
			snprintf(name, sizeof(name), "%u", step + 1);
		fail(EXIT_OK,
		     "the files from the directory of step %s are missing; `witan job fetch %s` "
		     "gets any that it has saved for --download, and --step chooses one directory",
		     name, job);
	}
}

static int fetch_from_directory(struct client *c, const char *job, const char *step,
				struct bytes patterns, const char *destination)
{
	struct follow_result result;
	struct id packing_job = id_none;
	int code = submit_packing_job(c, job, step, patterns, &packing_job);

	if (code == EXIT_OK)
		code = await_packing_job(c, packing_job, &result);
	if (code != EXIT_OK)
		return code;
	const bool has_succeeded = result.state == JOB_DONE || result.state == JOB_EXECUTED;

	/* Only with several directories is there a reason for an exit code: it names the step. */
	const bool lacks_directory = result.code == EXIT_ERROR && result.reason[0] != '\0';

	/* With EXIT_RUN_FAILED, the director has failed it for a gap. The other files are saved. */
	if (has_succeeded || lacks_directory || result.code == EXIT_RUN_FAILED)
		code = download_packed_paths(c, id_text(packing_job).s, destination);
	if (!has_succeeded && code != EXIT_INTERRUPTED)
		report_missing_steps(c, job, packing_job);
	if (has_succeeded || code != EXIT_OK)
		return code;
	if (result.reason[0] == '\0' && result.signal == 0)
		return EXIT_ERROR;
	return fail(EXIT_ERROR, "job %.8s, which packs the files, has failed: %s",
		    id_text(packing_job).s, result.failure.s);
}

int fetch_job_files(struct client *c, const char *job, const char *step, struct bytes patterns,
		    const char *destination)
{
	bool is_unpacked = false;

	if (patterns.len > 0)
		return fetch_from_directory(c, job, step, patterns, destination);
	int code = download_unless_unpacked(c, job, destination, &is_unpacked);

	if (!is_unpacked)
		return code;
	code = fetch_from_directory(c, job, step, patterns, destination);
	if (code == EXIT_OK)
		fail(EXIT_OK,
		     "the job's directory stays on its worker; `witan job delete-results %s` "
		     "deletes it",
		     job);
	else if (code == EXIT_ERROR)
		fail(EXIT_OK,
		     "`witan job fetch %s PATH` gets a part of the files, and `witan job show %s` "
		     "says where they are",
		     job, job);
	return code;
}
