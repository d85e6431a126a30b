/* Request handlers that list, show and wait for jobs. */
#include "sched/director/rpc/job_queries.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "core/base/must.h"
#include "core/base/text.h"
#include "sched/api/cells.h"
#include "sched/api/columns.h"
#include "sched/api/jobs.h"
#include "sched/director/control/arrays.h"
#include "sched/director/control/context.h"
#include "sched/director/control/job_lookup.h"
#include "sched/director/control/job_watch.h"
#include "sched/director/control/reply.h"
#include "sched/director/control/txn.h"
#include "sched/director/control/wait_reason.h"
#include "sched/director/rpc/cells.h"

/* Buffer sizes for a command shown in place of a name, and in its own column. */
#define COMMAND_SHORT 25u
#define COMMAND_LONG  512u
/* Failed array elements examined for one response. */
#define FAILED_INDEXES_MAX 1000u

/* --- Cells --- */

/* A timestamp of 0 means "not yet" and becomes nil. */
static void add_time_cell(struct listing_builder *listing, uint64_t stamp_us)
{
	if (stamp_us)
		listing_text(listing, text_time(stamp_us).s);
	else
		listing_nil(listing);
}

static void add_worker_cell(const struct director *d, struct listing_builder *listing, struct id id)
{
	const struct worker_entry *worker =
		id_is_none(id) ? NULL : worker_table_find(&d->workers, id);
	char name[NAME_MAX_LEN + 1];

	if (worker)
		listing_text(listing, worker_entry_name(worker, name));
	else if (!id_is_none(id))
		listing_text(listing, id_text(id).s);
	else
		listing_nil(listing);
}

/* The state that users see. A pre-assigned job is not running yet, and an array's record stays
 * queued while its elements run. */
static enum job_state displayed_state(const struct director *d, const struct job_entry *entry,
				      const struct job *job)
{
	struct array_counts counts;

	if (!job_is_array(job))
		return entry->preassigned ? JOB_QUEUED : job->state;
	if (!job_state_is_ended(job->state) && job->progress.cancelled)
		return JOB_CANCELLING;
	counts = arrays_count_elements(d, entry, job);
	return job->state == JOB_QUEUED && counts.waiting < counts.total ? JOB_EXECUTING
									 : job->state;
}

static void add_state_cell(const struct director *d, struct listing_builder *listing,
			   const struct job_entry *entry, const struct job *job)
{
	struct job_state_cell cell = {.state = displayed_state(d, entry, job),
				      .unknown = job_entry_is_unknown(entry)};

	listing_text(listing, job_state_cell_format(cell).s);
}

static void add_exit_code_cell(struct listing_builder *listing, const struct job *job)
{
	bool interrupted = job->state == JOB_CANCELLED || job->state == JOB_ABORTED;
	/* An interrupted job has an exit code only if a worker reported its end. */
	bool reported = !interrupted || job->started_us > 0;

	if (job_state_is_ended(job->state) && job->exit_code >= 0 && reported)
		listing_u64(listing, (uint64_t)job->exit_code);
	else
		listing_nil(listing);
}

static void add_reason_cell(const struct director *d, struct listing_builder *listing,
			    const struct job_entry *entry, const struct job *job)
{
	char reason[REASON_TEXT_MAX];

	if (job_is_array(job) && job->state == JOB_QUEUED &&
	    arrays_count_elements(d, entry, job).running > 0)
		listing_text(listing, arrays_progress_text(d, entry, job, reason));
	else if (job->state == JOB_QUEUED && job->reason[0])
		listing_format(listing, "%s; %s", job->reason,
			       wait_reason_queued(d, entry, reason));
	else if (job->state == JOB_QUEUED)
		listing_text(listing, wait_reason_queued(d, entry, reason));
	else if (job->state == JOB_PENDING)
		listing_text(listing, wait_reason_pending(d, job, reason));
	else if (job_entry_is_unknown(entry))
		listing_text(listing, wait_reason_unreachable(d, entry, reason));
	else if (entry->preassigned)
		listing_text(listing, "assigned; waiting for a free slot on the worker");
	else
		listing_text(listing, job->reason);
}

/* Join the arguments with spaces, truncated to `size` - 1 bytes. */
static void add_command_cell(struct listing_builder *listing, struct bytes command, size_t size)
{
	char line[COMMAND_LONG];
	size_t used = 0;
	struct unpack u;
	uint32_t n;

	must(size <= sizeof(line));
	unpack_init(&u, command);
	n = unpack_array(&u, 1);
	line[0] = '\0';
	for (uint32_t i = 0; i < n && used < size; i++) {
		struct bytes text = unpack_text(&u, JOB_TEXT_MAX);
		int written = snprintf(line + used, size - used, "%s%.*s", i ? " " : "",
				       (int)text.len, (const char *)text.data);

		must(written >= 0);
		used += (size_t)written;
	}
	listing_text(listing, line);
}

/* An unnamed job shows the start of its command. */
static void add_name_cell(struct listing_builder *listing, const struct job *job)
{
	if (job->spec.name[0])
		listing_text(listing, job->spec.name);
	else
		add_command_cell(listing, job_spec_step(&job->spec, 0).command, COMMAND_SHORT);
}

/* --- The job list --- */

/* Adds nothing for array elements and uncommitted submissions. */
static void add_job_row(struct director *d, struct listing_builder *listing,
			const struct job_entry *entry)
{
	char reason[REASON_TEXT_MAX];
	struct job job;

	if (entry->pending_submit || job_index_parent_array(&d->jobs, entry) ||
	    txn_read_job(d, entry, &job) != OK)
		return;
	listing_text(listing, id_text(job.id).s);
	add_name_cell(listing, &job);
	add_state_cell(d, listing, entry, &job);
	add_worker_cell(d, listing, job.worker);
	listing_u64(listing, job.attempt);
	add_exit_code_cell(listing, &job);
	rpc_cell_duration(listing, job.submitted_us, d->wall_us);
	add_reason_cell(d, listing, entry, &job);
	add_time_cell(listing, job.submitted_us);
	listing_u64(listing, job.spec.priority);
	listing_u64(listing, job.uid);
	listing_bool(listing, job_entry_is_unknown(entry));
	if (job.parallel_steps.len)
		listing_format(listing, "%u-%u/%u", job.step + 1,
			       job_spec_block_end(&job.spec, job.step),
			       job_spec_step_count(&job.spec));
	else if (job_has_shared_workdir(&job))
		listing_format(listing, "%u/%u %s", job.step + 1, job_spec_step_count(&job.spec),
			       job_spec_step(&job.spec, job.step).name);
	else
		listing_nil(listing);
	if (job_is_array(&job))
		listing_text(listing, arrays_progress_text(d, entry, &job, reason));
	else
		listing_nil(listing);
}

/* Find running jobs through their workers, because the active list may hold a million queued
 * ones. Returns how many of the `left` rows remain. */
static uint32_t add_running_rows(struct director *d, struct listing_builder *listing, uint32_t left)
{
	for (uint32_t i = 0; i < d->workers.count; i++)
		for (const struct job_entry *entry = worker_jobs_first(d->workers.entries[i]);
		     entry && left > 0; entry = worker_jobs_next(entry), left--)
			add_job_row(d, listing, entry);
	return left;
}

static void add_failed_rows(struct director *d, struct listing_builder *listing, uint32_t left)
{
	for (const struct job_entry *entry = job_list_last(&d->jobs.ended); entry && left > 0;
	     entry = job_list_prev(entry)) {
		if (entry->state != JOB_FAILED && entry->state != JOB_ABORTED)
			continue;
		add_job_row(d, listing, entry);
		left--;
	}
}

void rpc_handle_job_list(struct director *d, const struct rpc_request *request,
			 const struct reply_target *reply, struct outbox *outbox)
{
	bool has_arrays = d->jobs.arrays.by_id.count > 0;
	struct job_list_request args;
	uint32_t left, ended = 0;
	bool truncated;
	struct listing_builder listing;

	if (job_list_request_decode(request->arguments, &args) != OK) {
		reply_error(reply, EXIT_USAGE, ERROR_MALFORMED_REQUEST, outbox);
		return;
	}
	left = args.limit && args.limit < JOB_LISTING_ROWS_MAX ? args.limit : JOB_LISTING_ROWS_MAX;
	listing_init(&listing, has_arrays ? job_list_array_columns : job_list_columns,
		     FRAME_MAX / 2);
	if (args.failed_only) {
		add_failed_rows(d, &listing, left);
		reply_listing(d, reply, &listing, outbox);
		return;
	}
	if (args.all && left == JOB_LISTING_ROWS_MAX)
		ended = d->jobs.ended.count < left / 4 ? d->jobs.ended.count : left / 4;
	truncated = left == JOB_LISTING_ROWS_MAX && d->jobs.active.count > left - ended;
	left -= ended;
	if (truncated)
		left = add_running_rows(d, &listing, left);
	for (const struct job_entry *entry = job_list_last(&d->jobs.active); entry && left > 0;
	     entry = job_list_prev(entry)) {
		if (truncated && entry->worker)
			continue;
		add_job_row(d, &listing, entry);
		left--;
	}
	left += ended;
	for (const struct job_entry *entry = args.all ? job_list_last(&d->jobs.ended) : NULL;
	     entry && left > 0; entry = job_list_prev(entry), left--)
		add_job_row(d, &listing, entry);
	reply_listing(d, reply, &listing, outbox);
}

/* --- A single job --- */

static const char *on_lost_name(enum on_lost on_lost)
{
	static const char *const name[] = {"restart", "fail", "hold"};

	must(on_lost <= ON_LOST_HOLD);
	return name[on_lost];
}

static int compare_u32(const void *a, const void *b)
{
	uint32_t x = *(const uint32_t *)a, y = *(const uint32_t *)b;

	return (x > y) - (x < y);
}

/* Format the indexes of failed elements that still have a record, such as `3, 17-19`. */
static const char *failed_indexes_text(const struct director *d, const struct job_entry *entry,
				       const struct job *array, char out[REASON_TEXT_MAX])
{
	const struct array_state *elements = job_index_as_array(&d->jobs, entry);
	uint32_t indexes[FAILED_INDEXES_MAX], count = 0, step = array->spec.array.step;
	size_t len = 0;
	struct job job;

	for (const struct job_entry *element = job_list_first(&elements->ended[ELEMENT_FAILED]);
	     element && count < FAILED_INDEXES_MAX; element = job_list_next(element))
		if (txn_read_job(d, element, &job) == OK)
			indexes[count++] = job.array_index;
	if (count > 1)
		qsort(indexes, count, sizeof(indexes[0]), compare_u32);
	out[0] = '\0';
	for (uint32_t i = 0, last; i < count; i = last + 1) {
		for (last = i; last + 1 < count && indexes[last + 1] == indexes[last] + step;)
			last++;
		if (len > REASON_TEXT_MAX - 32) {
			snprintf(out + len, REASON_TEXT_MAX - len, ", …");
			break;
		}
		len += (size_t)snprintf(out + len, REASON_TEXT_MAX - len, "%s%" PRIu32,
					i ? ", " : "", indexes[i]);
		if (last > i)
			len += (size_t)snprintf(out + len, REASON_TEXT_MAX - len, "-%" PRIu32,
						indexes[last]);
	}
	return out;
}

/* ARRAY and FAILED ELEMENTS. For an element, ARRAY is its ID.INDEX. */
static void add_array_cells(const struct director *d, struct listing_builder *listing,
			    const struct job_entry *entry, const struct job *job)
{
	char text[REASON_TEXT_MAX];

	if (job_is_array(job))
		listing_text(listing, array_cell_format(&job->spec.array,
							arrays_progress_text(d, entry, job, text))
					      .s);
	else if (job_is_element(job))
		listing_format(listing, "%s.%u", id_text(job->array_id).s, job->array_index);
	else
		listing_nil(listing);
	if (job_is_array(job))
		listing_text(listing, failed_indexes_text(d, entry, job, text));
	else
		listing_nil(listing);
}

static void show_job(struct director *d, const struct reply_target *reply, struct job_entry *entry,
		     struct outbox *outbox)
{
	struct listing_builder listing;
	struct job job;

	if (txn_read_job(d, entry, &job) != OK) {
		reply_error(reply, EXIT_ERROR, ERROR_JOB_GONE, outbox);
		return;
	}
	listing_init(&listing, job_detail_columns, FRAME_MAX / 2);
	listing_text(&listing, id_text(job.id).s);
	listing_text(&listing, job.spec.name);
	listing_text(&listing, job_state_name(displayed_state(d, entry, &job)));
	listing_bool(&listing, job_entry_is_unknown(entry));
	add_worker_cell(d, &listing, job.worker);
	listing_u64(&listing, job.attempt);
	add_exit_code_cell(&listing, &job);
	if (job.signal > 0)
		listing_u64(&listing, (uint64_t)job.signal);
	else
		listing_nil(&listing);
	add_reason_cell(d, &listing, entry, &job);
	add_command_cell(&listing, job_spec_step(&job.spec, job.step).command, COMMAND_LONG);
	listing_u64(&listing, job.spec.priority);
	listing_text(&listing, on_lost_name(job.spec.on_lost));
	listing_u64(&listing, job.uid);
	listing_text(&listing, job.spec.user);
	if (job.spec.timeout_ms)
		rpc_cell_duration(&listing, 0, job.spec.timeout_ms * 1000);
	else
		listing_nil(&listing);
	add_time_cell(&listing, job.submitted_us);
	add_time_cell(&listing, job.assigned_us);
	/* While an attempt runs, its start time is known only in memory, in entry->ended_us. */
	add_time_cell(&listing,
		      job_state_is_assigned(job.state) ? entry->ended_us : job.started_us);
	add_time_cell(&listing, job.ended_us);
	listing_u64(&listing, job.out_size);
	listing_u64(&listing, job.err_size);
	listing_text(&listing, resource_limits_text(&job.spec.exec_options.limits).s);
	add_array_cells(d, &listing, entry, &job);
	reply_listing(d, reply, &listing, outbox);
}

/* A current step shows the job's state, any other its stored result. A job with one step stores
 * that result in the job's own fields. */
static void add_step_row(const struct director *d, struct listing_builder *listing,
			 const struct job *parent, uint32_t i)
{
	struct job step_view = *parent;
	const struct job *job = parent->parallel_steps.len && parallel_select_step(&step_view, i)
					? &step_view
					: parent;
	struct step_result result = step_results_at(job->step_results, i);
	struct job_step step = job_spec_step(&job->spec, i);
	bool is_current = i == job->step && !job_state_is_ended(job->state) &&
			  (job != parent || !parent->parallel_steps.len);

	if (job_spec_step_count(&job->spec) == 1 && job_state_is_ended(job->state))
		result = (struct step_result){.state = job->exit_code == 0 ? STEP_SUCCEEDED
									   : STEP_FAILED,
					      .exit_code = job->exit_code,
					      .started_us = job->started_us,
					      .ended_us = job->ended_us,
					      .out_size = job->out_size,
					      .err_size = job->err_size};
	if (is_current || job_spec_step_count(&job->spec) == 1) {
		result.worker = job->worker;
		result.attempt = job->attempt;
	}
	listing_u64(listing, i + 1);
	listing_text(listing, step.name);
	listing_text(listing,
		     is_current ? job_state_name(job->state) : step_state_name(result.state));
	add_worker_cell(d, listing, result.worker);
	listing_u64(listing, result.attempt);
	if (result.ended_us && result.exit_code >= 0 && !is_current)
		listing_u64(listing, (uint64_t)result.exit_code);
	else
		listing_nil(listing);
	if (result.started_us && result.ended_us && !is_current)
		rpc_cell_duration(listing, result.started_us, result.ended_us);
	else
		listing_nil(listing);
	add_command_cell(listing, step.command, COMMAND_LONG);
	add_time_cell(listing, result.started_us);
	add_time_cell(listing, result.ended_us);
	listing_u64(listing, result.out_size);
	listing_u64(listing, result.err_size);
}

static void show_steps(struct director *d, const struct reply_target *reply,
		       struct job_entry *entry, struct outbox *outbox)
{
	struct listing_builder listing;
	struct job job;

	if (txn_read_job(d, entry, &job) != OK) {
		reply_error(reply, EXIT_ERROR, ERROR_JOB_GONE, outbox);
		return;
	}
	listing_init(&listing, job_step_columns, FRAME_MAX / 2);
	for (uint32_t i = 0; i < job_spec_step_count(&job.spec); i++)
		add_step_row(d, &listing, &job, i);
	reply_listing(d, reply, &listing, outbox);
}

void rpc_handle_job_show(struct director *d, const struct rpc_request *request,
			 const struct reply_target *reply, struct outbox *outbox)
{
	char prefix[JOB_REF_LEN + 1];
	struct job_entry *entry;

	if (job_request_decode(request->arguments, prefix) != OK) {
		reply_refuse(d, reply, EXIT_USAGE, ERROR_MALFORMED_REQUEST, outbox);
		return;
	}
	entry = job_lookup(d, prefix, reply, outbox);
	if (entry && request->method == RPC_JOB_STEPS)
		show_steps(d, reply, entry, outbox);
	else if (entry)
		show_job(d, reply, entry, outbox);
}

void rpc_handle_job_wait(struct director *d, const struct rpc_request *request,
			 const struct reply_target *reply, struct outbox *outbox)
{
	struct job_wait_request args;
	struct job_entry *entry;

	if (job_wait_request_decode(request->arguments, &args) != OK) {
		reply_refuse(d, reply, EXIT_USAGE, ERROR_MALFORMED_REQUEST, outbox);
		return;
	}
	entry = job_lookup(d, args.prefix, reply, outbox);
	if (entry)
		job_watch_add(d, entry, &args, reply, outbox);
}
