/* Submits a packing job, waits for it, and downloads its result. */
#include "cli/job/files/directory_fetch.h"

#include <stdio.h>

#include "cli/base/clock.h"
#include "cli/base/fail.h"
#include "cli/base/prompt.h"
#include "cli/client/arguments.h"
#include "cli/job/files/download.h"
#include "cli/job/files/packing_plan.h"
#include "cli/job/follow/follow.h"
#include "cli/job/follow/progress.h"
#include "cli/job/submit/idempotency_key.h"
#include "cli/job/submit/submission.h"
#include "core/base/bytes_ops.h"
#include "core/base/text.h"

#define POLL_MS 1000u
/* Workers are also disconnected for a moment when they restart, or when the director changes. */
#define REFUSAL_GRACE_MS 3000
#define STEPS_NAMED_MAX  10u

struct directory_fetch {
	struct client *c;
	const char *step;
	struct packed_paths packed;
	struct job_status status; /* of the packing job; borrows from status_body */
	struct buffer status_body;
};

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
		print_notice("cannot cancel job %.8s, which packs the files: %s", id_text(job).s,
			     c->error);
}

static int poll_status(struct directory_fetch *f)
{
	struct job_wait_request request = {.cursor = f->status.cursor, .wait_ms = POLL_MS};
	struct bytes body = {0};

	id_format(f->packed.packing_job, request.prefix);
	const int code =
		client_call(f->c, RPC_JOB_WAIT, id_none,
			    ARGUMENTS(job_wait_request_encode, &request), SUBMIT_TIMEOUT_MS, &body);

	if (code != EXIT_OK)
		return code;
	buffer_clear(&f->status_body);
	buffer_must_append(&f->status_body, body);
	if (job_status_decode(buffer_bytes(&f->status_body), &f->status) != OK)
		return client_fail(f->c, EXIT_ERROR, "cannot decode the director's response");
	return EXIT_OK;
}

/* Whether a new fetch would be refused, as for a worker that is lost. The client's `error` says why. */
static bool is_refused_now(struct directory_fetch *f)
{
	struct packing_plan plan;

	return packing_plan_request(f->c, f->packed.job, f->step, &plan) != EXIT_OK &&
	       f->c->error_kind == RPC_ERROR_CONFLICT;
}

static int await_packing_job(struct directory_fetch *f)
{
	const struct id job = f->packed.packing_job;
	struct job_progress progress = {.brief = true};
	char text[PROGRESS_TEXT_MAX];
	int64_t give_up_ms = INT64_MAX;
	int code;

	f->status.cursor = JOB_CURSOR_NOW;
	f->c->interrupted = prompt_catch_interrupts();
	while ((code = poll_status(f)) == EXIT_OK && !job_state_is_ended(f->status.state)) {
		if (f->status.held || !is_refused_now(f))
			give_up_ms = INT64_MAX;
		else if (give_up_ms == INT64_MAX)
			give_up_ms = monotonic_ms() + REFUSAL_GRACE_MS;
		else if (monotonic_ms() >= give_up_ms)
			break;
		if (progress_next_message(&progress, &f->status, monotonic_ms(), text))
			print_notice("%s", text);
	}
	f->c->interrupted = NULL;
	if (code != EXIT_OK && code != EXIT_INTERRUPTED)
		return fail(
			code,
			"%s; `witan job fetch %.8s` gets the files once that job has packed them",
			f->c->error, id_text(job).s);
	if (code == EXIT_OK && job_state_is_ended(f->status.state))
		return EXIT_OK;
	if (code == EXIT_OK)
		code = fail(EXIT_ERROR, "%s", f->c->error);
	cancel_packing_job(f->c, job);
	return code;
}

/* The director fails a packing job for a path without a file. The other files are saved. */
static bool has_only_gaps(const struct job_status *status)
{
	return status->end_reason == END_REASON_MISSING_OUTPUT;
}

static void find_packed(const struct job_status *status, struct packed_paths *packed)
{
	for (uint32_t i = 0; i < packed->plan.count; i++) {
		if (status->step_count == 1)
			packed->is_packed[i] =
				job_status_succeeded(status) || has_only_gaps(status);
		else
			packed->is_packed[i] =
				step_results_at(status->step_results, i).state == STEP_SUCCEEDED;
		packed->packed_count += packed->is_packed[i];
	}
}

/* The stderr of the steps explains most failures. One whose directory was never kept takes it for evicted. */
static void print_packing_messages(struct directory_fetch *f)
{
	char step[12];
	const struct follow_options options = {
		.job = f->packed.packing_job, .quiet = true, .step = step};
	struct follow_result result;

	for (uint32_t i = 0; i < f->packed.plan.count; i++) {
		const uint64_t size = f->status.step_count == 1
					      ? f->status.err_size
					      : step_results_at(f->status.step_results, i).err_size;

		if (size == 0 || !f->packed.plan.directories[i].is_kept)
			continue;
		snprintf(step, sizeof(step), "%u", i + 1);
		if (follow_job(f->c, &options, &result) != EXIT_OK || result.output_lost)
			return;
	}
}

/* Of the directories that were not packed, names those that were kept, or else the others. Returns their number.
 * The packing job's steps have the names of those whose directories they pack. */
static uint32_t name_missing_steps(const struct directory_fetch *f, bool is_kept, char *text,
				   size_t size)
{
	char name[NAME_MAX_LEN + 1];
	uint32_t count = 0;

	text[0] = '\0';
	for (uint32_t i = 0; i < f->packed.plan.count; i++) {
		const struct planned_directory *directory = &f->packed.plan.directories[i];

		if (f->packed.is_packed[i] || directory->is_kept != is_kept)
			continue;
		if (job_status_step_name(&f->status, i, name)[0] == '\0')
			snprintf(name, sizeof(name), "%u", directory->step + 1);
		if (++count <= STEPS_NAMED_MAX)
			text_append(text, size, "%s%s", count > 1 ? ", " : "", name);
	}
	if (count > STEPS_NAMED_MAX)
		text_append(text, size, " and %u more", count - STEPS_NAMED_MAX);
	return count;
}

static void report_missing_steps(const struct directory_fetch *f)
{
	char names[(STEPS_NAMED_MAX + 1) * (NAME_MAX_LEN + 2)], advice[256] = "";

	if (f->packed.packed_count > 0)
		text_append(advice, sizeof(advice), "; --step fetches from one directory alone");
	if (f->packed.plan.has_downloads)
		text_append(advice, sizeof(advice),
			    "; `witan job fetch %s` gets what was saved for --download",
			    f->packed.job);
	uint32_t count = name_missing_steps(f, true, names, sizeof(names));

	if (count > 0)
		print_notice("the files from the %s %s are missing%s",
			     count > 1 ? "directories of steps" : "directory of step", names,
			     advice);
	count = name_missing_steps(f, false, names, sizeof(names));
	if (count > 0)
		print_notice(
			"%s %s %s left no directory, so any files or other versions of these paths "
			"there are missing%s",
			count > 1 ? "steps" : "step", names, count > 1 ? "have" : "has", advice);
}

static int deliver_packed(struct directory_fetch *f, const char *destination)
{
	const struct job_status *status = &f->status;
	int code = EXIT_OK;

	if (status->step_count != f->packed.plan.count)
		return fail(EXIT_ERROR, "job %s has run again meanwhile; repeat the command",
			    f->packed.job);
	find_packed(status, &f->packed);
	print_packing_messages(f);
	if (f->packed.packed_count > 0)
		code = download_packed_paths(f->c, &f->packed, destination);
	if (job_status_succeeded(status) || code == EXIT_INTERRUPTED)
		return code;
	if (status->step_count > 1)
		report_missing_steps(f);
	const bool has_given_reason = status->exit_code == EXIT_ERROR && status->signal == 0;

	if (!has_given_reason && !(has_only_gaps(status) && code != EXIT_OK))
		print_notice("cannot pack the files of job %s: %s", f->packed.job,
			     job_status_failure(status).s);
	return code == EXIT_OK ? EXIT_ERROR : code;
}

static int fetch_from_directory(struct client *c, const char *job, const char *step,
				struct bytes patterns, const char *destination)
{
	struct directory_fetch f = {
		.c = c, .step = step, .packed.job = job, .status_body = BUFFER_INIT(FRAME_MAX)};
	int code = packing_plan_request(c, job, step, &f.packed.plan);

	if (code != EXIT_OK)
		return fail(code, "%s", c->error);
	code = submit_packing_job(c, job, step, patterns, &f.packed.packing_job);
	if (code == EXIT_OK)
		code = await_packing_job(&f);
	if (code == EXIT_OK)
		code = deliver_packed(&f, destination);
	buffer_fini(&f.status_body);
	return code;
}

int fetch_job_files(struct client *c, const char *job, const char *step, struct bytes patterns,
		    const char *destination)
{
	struct packing_plan plan;
	bool is_unpacked = false;

	if (patterns.len > 0)
		return fetch_from_directory(c, job, step, patterns, destination);
	int code = download_unless_unpacked(c, job, destination, &is_unpacked);

	if (!is_unpacked)
		return code;
	code = fetch_from_directory(c, job, step, patterns, destination);
	if (code == EXIT_OK)
		print_notice(
			"the job's directory stays on its worker; `witan job delete-results %s` "
			"deletes it",
			job);
	else if (code == EXIT_ERROR && packing_plan_request(c, job, step, &plan) == EXIT_OK)
		print_notice("`witan job fetch %s PATH` gets a part of the files, and `witan job "
			     "show %s` "
			     "says where they are",
			     job, job);
	return code;
}
