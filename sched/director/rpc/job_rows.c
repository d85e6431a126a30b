/* The rows of the job listings, in the column order of sched/api/columns.h. */
#include "sched/director/rpc/job_rows.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "core/base/grow.h"
#include "core/base/must.h"
#include "sched/api/cells.h"
#include "sched/director/control/context.h"
#include "sched/director/control/jobs/arrays.h"
#include "sched/director/control/jobs/wait_reason.h"
#include "sched/director/control/txn.h"
#include "sched/director/rpc/cells.h"
#include "sched/director/rpc/resource_cells.h"
#include "sched/job/parallel_steps.h"

/* Bytes of the command that stand in for a name, in a listing without data columns. */
#define COMMAND_SHORT 24u
/* Twice what the history retains. It keeps the row within a frame while pruning lags behind. */
#define FAILED_INDEXES_MAX (2u * HISTORY_MAX)

/* --- Cells --- */

/* A row repeats a command and must fit a frame, so a large job shows only the first arguments, and
 * then one that counts the others. The result may borrow from `storage`, which the caller frees. */
static struct bytes shown_command(const struct job *job, uint32_t step, struct buffer *storage)
{
	const struct bytes command = job_spec_step(&job->spec, step).command;
	const size_t budget = JOB_TEXT_MAX / job_spec_step_count(&job->spec);
	char note[48];
	struct unpack u;
	struct pack p;
	uint32_t kept = 0;

	buffer_init(storage, FRAME_MAX);
	if (job->spec.command.len + job->spec.steps.len <= JOB_TEXT_MAX || command.len <= budget)
		return command;
	unpack_init(&u, command);
	const uint32_t count = unpack_array(&u, 1);
	struct bytes shown = bytes_of(u.remaining.data, 0);

	for (unpack_skip(&u, 1); command.len - u.remaining.len <= budget; unpack_skip(&u, 1)) {
		shown.len = (size_t)(u.remaining.data - shown.data);
		kept++;
	}
	snprintf(note, sizeof(note), "… (%u more arguments)", count - kept);
	pack_init(&p, storage);
	pack_array(&p, kept + 1);
	if (kept > 0)
		pack_raw(&p, shown);
	pack_str(&p, note);
	must(pack_err(&p) == OK);
	return buffer_bytes(storage);
}

static void add_command_cell(struct listing_builder *listing, const struct job *job, uint32_t step,
			     void (*add_cell)(struct listing_builder *, struct bytes))
{
	struct buffer storage;

	add_cell(listing, shown_command(job, step, &storage));
	buffer_fini(&storage);
}

static void add_line_cell(struct listing_builder *listing, const struct job *job)
{
	const struct bytes line = job_spec_line(&job->spec);

	if (job_is_element(job) && line.len > 0)
		listing_bytes(listing, line);
	else
		listing_nil(listing);
}

static void add_indexes_cell(struct listing_builder *listing, const struct job_array *array)
{
	struct buffer text;

	buffer_init(&text, FRAME_MAX);
	if (array->step > 0 && job_array_format(array, &text) == OK)
		listing_bytes(listing, buffer_bytes(&text));
	else
		listing_nil(listing);
	buffer_fini(&text);
}

static void add_worker_cell(const struct director *d, struct listing_builder *listing, struct id id)
{
	const struct worker_entry *worker =
		id_is_none(id) ? NULL : worker_table_find(&d->workers, id);
	char name[NAME_MAX_LEN + 1];

	if (worker)
		listing_text(listing, worker_entry_name(worker, name));
	else
		rpc_cell_id(listing, id);
}

enum job_state job_rows_state(const struct director *d, const struct job_entry *entry,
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
	struct job_state_cell cell = {.state = job_rows_state(d, entry, job),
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

void job_rows_name(const struct job *job, struct buffer *out)
{
	struct buffer storage = {0};

	buffer_init(out, FRAME_MAX);
	if (job->spec.name[0])
		rpc_text_append(out, "", bytes_str(job->spec.name));
	else
		rpc_text_append_strings(out, " ", shown_command(job, 0, &storage));
	buffer_fini(&storage);
}

/* A client that gets the data columns shortens the command itself, and only in tables. */
static void add_name_cell(struct listing_builder *listing, const struct job *job)
{
	struct buffer name;

	job_rows_name(job, &name);
	if (!job->spec.name[0] && !listing->data_column_count && name.len > COMMAND_SHORT)
		name.len = COMMAND_SHORT;
	listing_bytes(listing, buffer_bytes(&name));
	buffer_fini(&name);
}

/* While an attempt runs, its start time is known only in memory, in entry->ended_us. */
static uint64_t start_time_us(const struct job_entry *entry, const struct job *job)
{
	return job_state_is_assigned(job->state) ? entry->ended_us : job->started_us;
}

static void add_array_data(const struct director *d, struct listing_builder *listing,
			   const struct job_entry *entry, const struct job *job)
{
	const struct job_array *range = &job->spec.array;
	const struct array_counts counts =
		job_is_array(job) ? arrays_count_elements(d, entry, job) : (struct array_counts){0};
	const uint32_t values[] = {range->first,        range->last,      range->step,
				   range->max_parallel, counts.total,     counts.waiting,
				   counts.running,      counts.succeeded, counts.failed};

	rpc_cell_id(listing, job->array_id);
	if (job_is_element(job))
		listing_u64(listing, job->array_index);
	else
		listing_nil(listing);
	for (size_t i = 0; i < sizeof(values) / sizeof(*values); i++) {
		if (job_is_array(job))
			listing_u64(listing, values[i]);
		else
			listing_nil(listing);
	}
}

/* The data columns that the list and the detail share. */
static void add_job_data(const struct director *d, struct listing_builder *listing,
			 const struct job_entry *entry, const struct job *job)
{
	rpc_cell_optional_text(listing, job->spec.name);
	add_command_cell(listing, job, job->step, rpc_cell_strings);
	listing_text(listing, job_state_name(job_rows_state(d, entry, job)));
	rpc_cell_id(listing, job->worker);
	listing_u64(listing, job->step + 1);
	listing_u64(listing, job_spec_step_count(&job->spec));
	if (job_state_is_ended(job->state))
		listing_bool(listing, job_succeeded(job));
	else
		listing_nil(listing);
	add_array_data(d, listing, entry, job);
}

/* --- The job list --- */

void job_rows_add_summary(const struct director *d, struct listing_builder *listing,
			  const struct job_entry *entry, const struct job *job)
{
	char reason[REASON_TEXT_MAX];

	listing_text(listing, id_text(job->id).s);
	add_name_cell(listing, job);
	add_state_cell(d, listing, entry, job);
	add_worker_cell(d, listing, job->worker);
	listing_u64(listing, job->attempt);
	add_exit_code_cell(listing, job);
	rpc_cell_duration(listing, job->submitted_us, d->wall_us);
	add_reason_cell(d, listing, entry, job);
	rpc_cell_time(listing, job->submitted_us);
	listing_u64(listing, job->spec.priority);
	listing_u64(listing, job->uid);
	listing_bool(listing, job_entry_is_unknown(entry));
	if (job->parallel_steps.len)
		listing_format(listing, "%u-%u/%u", job->step + 1,
			       job_spec_block_end(&job->spec, job->step),
			       job_spec_step_count(&job->spec));
	else if (job_has_shared_workdir(job))
		listing_format(listing, "%u/%u %s", job->step + 1, job_spec_step_count(&job->spec),
			       job_spec_step(&job->spec, job->step).name);
	else
		listing_nil(listing);
	if (job_is_array(job))
		listing_text(listing, arrays_progress_text(d, entry, job, reason));
	else if (job_is_element(job))
		listing_format(listing, "%s.%u", id_text(job->array_id).s, job->array_index);
	else
		listing_nil(listing);
	rpc_cell_optional_text(listing, job->owner);
	rpc_cell_optional_text(listing, job->spec.kind);
	if (!listing->data_column_count)
		return;
	add_job_data(d, listing, entry, job);
	rpc_cell_time(listing, start_time_us(entry, job));
	rpc_cell_time(listing, job->ended_us);
	add_line_cell(listing, job);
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

/* The failed elements that still have a record, in ascending order. */
struct failed_indexes {
	uint32_t *items;
	uint32_t count, capacity;
	bool has_more; /* others have been pruned, or are about to be */
};

static struct failed_indexes find_failed(const struct director *d, const struct job_entry *entry)
{
	const struct array_state *array = job_index_as_array(&d->jobs, entry);
	struct failed_indexes failed = {0};
	struct job job;

	if (!array)
		return failed;
	const struct job_entry *element = job_list_first(&array->ended[ELEMENT_FAILED]);
	for (; element && failed.count < FAILED_INDEXES_MAX; element = job_list_next(element)) {
		if (txn_read_job(d, element, &job) != OK)
			continue;
		GROW(failed.items, failed.capacity, failed.count + 1, 64);
		failed.items[failed.count++] = job.array_index;
	}
	if (failed.count > 1)
		qsort(failed.items, failed.count, sizeof(*failed.items), compare_u32);
	failed.has_more = element || array->progress.failed > 0;
	return failed;
}

/* For example `3, 17-19`. */
static void add_failed_cell(struct listing_builder *listing, const struct failed_indexes *failed,
			    uint32_t step)
{
	const uint32_t *indexes = failed->items;
	struct buffer text;
	char run[32];

	buffer_init(&text, FRAME_MAX);
	for (uint32_t i = 0, last; i < failed->count; i = last + 1) {
		for (last = i;
		     last + 1 < failed->count && indexes[last + 1] == indexes[last] + step;)
			last++;
		if (last > i)
			snprintf(run, sizeof(run), "%" PRIu32 "-%" PRIu32, indexes[i],
				 indexes[last]);
		else
			snprintf(run, sizeof(run), "%" PRIu32, indexes[i]);
		rpc_text_append(&text, ", ", bytes_str(run));
	}
	if (failed->has_more)
		rpc_text_append(&text, ", ", BYTES("…"));
	listing_bytes(listing, buffer_bytes(&text));
	buffer_fini(&text);
}

/* ARRAY and FAILED ELEMENTS. For an element, ARRAY is its ID.INDEX. */
static void add_array_cells(const struct director *d, struct listing_builder *listing,
			    const struct job_entry *entry, const struct job *job,
			    const struct failed_indexes *failed)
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
		add_failed_cell(listing, failed, job->spec.array.step);
	else
		listing_nil(listing);
}

static void add_detail_data(struct listing_builder *listing, const struct job_spec *spec,
			    const struct failed_indexes *failed)
{
	rpc_cell_optional_text(listing, spec->group);
	rpc_cell_optional_text(listing, spec->service);
	rpc_cell_strings(listing, spec->constraints);
	rpc_cell_optional_u64(listing, spec->timeout_ms);
	rpc_cell_optional_u64(listing, spec->exec_options.limits.memory);
	rpc_cell_optional_u64(listing, spec->exec_options.limits.cpu_percent);
	rpc_cell_optional_u64(listing, spec->exec_options.limits.processes);
	listing_list(listing, failed->count);
	for (uint32_t i = 0; i < failed->count; i++)
		listing_u64(listing, failed->items[i]);
	add_indexes_cell(listing, &spec->array);
}

static void add_file_cells(struct listing_builder *listing, const struct job_files *files)
{
	char paths[DOWNLOAD_TEXT_MAX] = "";

	for (size_t i = 0; i + 1 < files->download.len; i++)
		paths[i] = (char)(files->download.data[i] == '\n' ? ' ' : files->download.data[i]);
	rpc_cell_optional_u64(listing, files->upload.size);
	rpc_cell_optional_u64(listing, files->input.size);
	rpc_cell_optional_text(listing, paths);
}

void job_rows_add_detail(const struct director *d, struct listing_builder *listing,
			 const struct job_entry *entry, const struct job *job)
{
	struct failed_indexes failed = find_failed(d, entry);

	listing_text(listing, id_text(job->id).s);
	listing_text(listing, job->spec.name);
	listing_text(listing, job_state_name(job_rows_state(d, entry, job)));
	listing_bool(listing, job_entry_is_unknown(entry));
	add_worker_cell(d, listing, job->worker);
	listing_u64(listing, job->attempt);
	add_exit_code_cell(listing, job);
	if (job->signal > 0)
		listing_u64(listing, (uint64_t)job->signal);
	else
		listing_nil(listing);
	add_reason_cell(d, listing, entry, job);
	add_command_cell(listing, job, job->step, rpc_cell_joined);
	listing_u64(listing, job->spec.priority);
	listing_text(listing, on_lost_name(job->spec.on_lost));
	listing_u64(listing, job->uid);
	listing_text(listing, job->spec.user);
	if (job->spec.timeout_ms)
		rpc_cell_duration(listing, 0, job->spec.timeout_ms * 1000);
	else
		listing_nil(listing);
	rpc_cell_time(listing, job->submitted_us);
	rpc_cell_time(listing, job->assigned_us);
	rpc_cell_time(listing, start_time_us(entry, job));
	rpc_cell_time(listing, job->ended_us);
	listing_u64(listing, job->out_size);
	listing_u64(listing, job->err_size);
	resource_cell_limits(listing, job);
	add_array_cells(d, listing, entry, job, &failed);
	rpc_cell_optional_text(listing, job->owner);
	rpc_cell_optional_text(listing, job->spec.kind);
	add_line_cell(listing, job);
	add_file_cells(listing, &job->spec.exec_options.files);
	resource_cells_job(listing, job);
	add_job_data(d, listing, entry, job);
	add_detail_data(listing, &job->spec, &failed);
	resource_cells_job_data(listing, job);
	free(failed.items);
}

/* A current step shows the job's state, any other its stored result. A job with one step stores
 * that result in the job's own fields. */
void job_rows_add_step(const struct director *d, struct listing_builder *listing,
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
	if (is_current && job_state_is_assigned(job->state)) {
		result.started_us =
			start_time_us(job_index_find_step(&d->jobs, job_attempt(job)), job);
		result.ended_us = 0;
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
	add_command_cell(listing, job, i, rpc_cell_joined);
	rpc_cell_time(listing, result.started_us);
	rpc_cell_time(listing, result.ended_us);
	listing_u64(listing, result.out_size);
	listing_u64(listing, result.err_size);
	add_command_cell(listing, job, i, rpc_cell_strings);
	rpc_cell_id(listing, result.worker);
}
