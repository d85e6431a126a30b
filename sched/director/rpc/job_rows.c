/* The getters of the columns in sched/shared/api/job_columns.h. */
#include "sched/director/rpc/job_rows.h"

#include <stdio.h>
#include <stdlib.h>

#include "core/base/must.h"
#include "sched/director/control/arrays/arrays.h"
#include "sched/director/control/context.h"
#include "sched/director/control/jobs/job_numbers.h"
#include "sched/director/control/queue/wait_reason.h"
#include "sched/director/control/results/file_need.h"
#include "sched/director/control/results/job_directories.h"
#include "sched/director/control/results/replication.h"
#include "sched/director/control/results/result_places.h"
#include "sched/director/control/results/result_terms.h"
#include "sched/director/control/role/failover.h"
#include "sched/director/control/role/running_time.h"
#include "sched/director/model/attempt_state.h"
#include "sched/director/placement/forecast.h"
#include "sched/director/rpc/array_cells.h"
#include "sched/director/rpc/job_actions.h"
#include "sched/director/rpc/job_attributes.h"
#include "sched/shared/api/job_columns.h"
#include "sched/shared/auth/owner.h"
#include "sched/shared/job/arrays/row_files.h"
#include "sched/shared/job/end_cause.h"
#include "sched/shared/job/failure_text.h"
#include "sched/shared/job/parallel_steps.h"
#include "sched/shared/job/spec/attribute.h"

/* Bytes of the command that stand in for a name, in a listing without JSON columns. */
#define COMMAND_SHORT 24u

struct job_row {
	const struct director *d;
	const struct job_entry *entry;
	const struct job *job;
	const struct listing_builder *listing;
	struct array_counts counts;     /* of an array */
	struct failed_indexes failed;   /* in the detail only */
	const struct principal *caller; /* the same */
	enum wait_cause wait_cause;
	char wait_text[REASON_TEXT_MAX]; /* of a queued job */
};

/* --- Results --- */

static struct listing_cell results_cell(struct buffer *scratch, const struct job_row *row)
{
	char storage[RESULTS_TEXT_MAX], text[RESULTS_TEXT_MAX];

	snprintf(text, sizeof(text), "%s",
		 result_places_describe(row->d, row->entry, row->job, storage));
	job_directories_describe(row->d, row->job, text, sizeof(text));
	return cell_optional_text(scratch, text);
}

static struct listing_cell results_until_cell(const struct job_row *row)
{
	const uint64_t until_us = result_terms_end_us(row->d, row->entry);

	return cell_if(results_fate(row->d, row->entry) == RESULTS_UNCLAIMED &&
			       until_us != UINT64_MAX &&
			       result_places_remain(row->d, row->entry, row->job),
		       cell_time(running_time_to_wall_us(row->d, until_us)));
}

/* --- Commands and names --- */

/* A row repeats a command and must fit a frame, so a large job shows only the first arguments, and
 * then one that counts the others. The job has `rows` rows in this listing. The result may borrow
 * from `storage`. */
static struct bytes shown_command(const struct job *job, uint32_t step, uint32_t rows,
				  struct buffer *storage)
{
	const struct bytes command = job_spec_step(&job->spec, step).command;
	const size_t budget = JOB_TEXT_MAX / rows;
	char note[48];
	struct unpack u;
	uint32_t kept = 0;

	/* Each task of a multi-node job repeats the command. */
	const bool all_fit = !job_spec_is_gang(&job->spec) &&
			     job->spec.command.len + job->spec.steps.len <= JOB_TEXT_MAX;

	if (all_fit || command.len <= budget)
		return command;
	const uint32_t count = unpack_begin(&u, command, 1);
	struct bytes shown = bytes_of(u.remaining.data, 0);

	for (unpack_skip(&u, 1); command.len - u.remaining.len <= budget; unpack_skip(&u, 1)) {
		shown.len = (size_t)(u.remaining.data - shown.data);
		kept++;
	}
	snprintf(note, sizeof(note), "… (%u more arguments)", count - kept);
	struct pack p = pack_message(storage, kept + 1);
	if (kept > 0)
		pack_raw(&p, shown);
	pack_str(&p, note);
	must(pack_err(&p) == OK);
	return buffer_bytes(storage);
}

static struct listing_cell command_cell(struct buffer *scratch, const struct job *job,
					uint32_t step, uint32_t rows, bool as_list)
{
	AUTO_BUFFER storage = BUFFER_INIT(FRAME_MAX);
	const struct bytes command = shown_command(job, step, rows, &storage);

	return as_list ? cell_strings(scratch, command)
		       : cell_append_strings(scratch, " ", command);
}

struct listing_cell job_rows_name(struct buffer *scratch, const struct job *job)
{
	if (!job->spec.name[0] && bytes_equal(job_spec_step(&job->spec, 0).command, IMAGE_COMMAND))
		return cell_bytes(scratch,
				  bytes_split(bytes_str(job->spec.exec_options.image.reference),
					      '@', &(struct bytes){0}));
	return job->spec.name[0] ? cell_text(scratch, job->spec.name)
				 : command_cell(scratch, job, 0, 1, false);
}

/* A client that gets the JSON columns shortens the command itself, and only in tables. */
static struct listing_cell name_text(struct buffer *scratch, const struct job_row *row)
{
	if (row->listing->view->is_detail)
		return cell_text(scratch, row->job->spec.name);
	struct listing_cell name = job_rows_name(scratch, row->job);

	if (!row->job->spec.name[0] && !row->listing->paged && name.text.len > COMMAND_SHORT)
		name.text.len = COMMAND_SHORT;
	return name;
}

struct listing_cell job_rows_worker(struct buffer *scratch, const struct director *d, struct id id)
{
	const struct worker_entry *worker =
		id_is_none(id) ? NULL : worker_table_find(&d->workers, id);
	char name[NAME_MAX_LEN + 1];

	return worker ? cell_text(scratch, worker_entry_name(worker, name)) : cell_id(scratch, id);
}

/* --- Progress --- */

enum job_state job_rows_state(const struct director *d, const struct job_entry *entry,
			      const struct job *job)
{
	if (!job_is_array(job))
		return job_entry_is_preassigned(entry) ? JOB_QUEUED : job->state;
	if (!job_state_is_ended(job->state) && job->progress.cancelled)
		return JOB_CANCELLING;
	const struct array_counts counts = arrays_count_elements(d, entry, job);

	return job->state == JOB_QUEUED && counts.running + counts.succeeded + counts.failed > 0
		       ? JOB_EXECUTING
		       : job->state;
}

static struct listing_cell state_name(struct buffer *scratch, const struct job_row *row)
{
	return cell_text(scratch, job_state_name(job_rows_state(row->d, row->entry, row->job)));
}

static struct listing_cell state_text(struct buffer *scratch, const struct job_row *row)
{
	const struct listing_cell name = state_name(scratch, row);

	return job_entry_is_unknown(row->entry) && !row->listing->view->is_detail
		       ? cell_append(scratch, " ", BYTES("(unknown)"))
		       : name;
}

static struct listing_cell exit_code(const struct job *job)
{
	bool interrupted =
		job_final_state(job) == JOB_CANCELLED || job_final_state(job) == JOB_ABORTED;
	/* An interrupted job has an exit code only if a worker reported its end. */
	bool reported = !interrupted || job->started_us > 0;

	return cell_if(job_state_is_ended(job->state) && job->exit_code >= 0 && reported,
		       cell_number((uint64_t)job->exit_code));
}

/* The entry of an element without a record is that of its array. */
static bool is_held_by_array(const struct job_row *row)
{
	if (row->job->state != JOB_STOPPED || !job_is_element(row->job))
		return false;
	if (job_index_as_array(&row->d->jobs, row->entry))
		return row->entry->state == JOB_STOPPED;
	return job_index_in_stopped_array(&row->d->jobs, row->entry);
}

static void find_wait(struct job_row *row)
{
	const struct job *job = row->job;
	const bool has_only_running_elements = row->counts.running > 0 && row->counts.waiting == 0;

	if (job->state == JOB_QUEUED && !has_only_running_elements)
		row->wait_cause = wait_reason_find(row->d, row->entry, row->wait_text);
	else if (is_held_by_array(row))
		row->wait_cause = WAIT_CAUSE_ARRAY_STOPPED;
	else if (job->end_reason == END_REASON_UNMET_DEPENDENCY)
		row->wait_cause = WAIT_CAUSE_UNMET_DEPENDENCY;
	else if (job->end_reason == END_REASON_UNMET_ELEMENT)
		row->wait_cause = WAIT_CAUSE_UNMET_ELEMENT;
}

static struct listing_cell reason_text(struct buffer *scratch, const struct job_row *row)
{
	const struct director *d = row->d;
	const struct job_entry *entry = row->entry;
	const struct job *job = row->job;
	char reason[REASON_TEXT_MAX];

	if (job->state == JOB_QUEUED && row->counts.running > 0) {
		const struct array_state *array = job_index_as_array(&d->jobs, entry);
		const bool follows = array->follows && row->counts.waiting > 0 &&
				     array_state_count_startable(array) == 0;

		cell_text(scratch, arrays_progress_text(d, entry, job, reason));
		return cell_text(scratch, follows ? "; " REASON_ARRAY_FOLLOWS : "");
	}
	if (job->state == JOB_QUEUED) {
		cell_text(scratch, job->reason);
		return cell_append(scratch, "; ", bytes_str(row->wait_text));
	}
	if (job->state == JOB_PENDING)
		return cell_text(scratch, wait_reason_pending(d, job, reason));
	if (job_entry_is_unknown(entry))
		return cell_text(scratch, wait_reason_unreachable(d, entry, reason));
	if (job_entry_is_preassigned(entry))
		return cell_text(scratch, "assigned; waiting for a free slot on the worker");
	return cell_text(scratch, job->reason);
}

/* `2/3 build`, or `2-3/5` for parallel steps. */
static struct listing_cell step_text(struct buffer *scratch, const struct job *job)
{
	const uint32_t count = job_spec_step_count(&job->spec);

	if (job->parallel_steps.len)
		return cell_format(scratch, "%u-%u/%u", job->step + 1,
				   job_spec_block_end(&job->spec, job->step), count);
	if (!job_has_shared_workdir(job))
		return cell_nil();
	return cell_format(scratch, "%u/%u %s", job->step + 1, count,
			   job_spec_step(&job->spec, job->step).name);
}

/* A new director knows only the assignment's time until the worker reconnects. */
static uint64_t attempt_start_us(const struct job_entry *entry)
{
	if (!entry || !job_state_is_assigned(entry->state))
		return 0;
	if (entry->started_us == 0 && !job_entry_is_acknowledged(entry) &&
	    job_entry_is_unknown(entry))
		return entry->assigned_us;
	return entry->started_us;
}

/* The record has the start time only once the attempt has ended. Tasks and parallel steps start
 * their job with the first of them. */
static uint64_t start_time_us(const struct director *d, const struct job_entry *entry,
			      const struct job *job)
{
	const struct array_state *array = job_index_as_array(&d->jobs, entry);
	uint64_t first_us = 0;

	if (array)
		return array_state_has_started(array) ? array->started_us : 0;
	if (job_state_is_ended(job->state))
		return job_started_us(job);
	if (!entry->next_step || job->parallel_steps.len == 0)
		return job_state_is_assigned(job->state) ? attempt_start_us(entry)
							 : job->started_us;
	for (const struct job_entry *step = entry->next_step; step; step = step->next_step) {
		const uint64_t start_us =
			step->ended ? step_results_at(job->step_results, step->step).started_us
				    : attempt_start_us(step);

		if (start_us != 0 && (first_us == 0 || start_us < first_us))
			first_us = start_us;
	}
	return first_us;
}

/* --- Resources and files --- */

/* Parallel steps have devices of their own, and a waiting job has none. */
static struct resource_set named_resources(const struct job *job)
{
	const struct device_masks none = {{0}};
	const bool placed = !id_is_none(job->worker) && job->parallel_steps.len == 0;
	struct resource_set set;

	device_masks_apply(placed ? &job->devices : &none, job->spec.resources, &set);
	return set;
}

struct listing_cell job_rows_resources(struct buffer *scratch, struct resource_set set)
{
	struct listing_cell list = cell_list();

	for (uint32_t i = 0; i < set.count; i++)
		cell_list_add_count(scratch, &list, set.items[i].name, set.items[i].count);
	return list;
}

/* For example `memory=2GiB gpu=2 (devices 0,3)`. */
static struct listing_cell limits_text(struct buffer *scratch, const struct job *job)
{
	const struct resource_set set = named_resources(job);
	struct listing_cell text =
		cell_text(scratch, resource_limits_text(&job->spec.exec_options.limits).s);

	for (uint32_t i = 0; i < set.count; i++) {
		text = cell_format(scratch, "%s%s=%u", text.text.len ? " " : "", set.items[i].name,
				   set.items[i].count);
		if (set.items[i].devices)
			text = cell_format(scratch, " (devices %s)",
					   device_list_text(set.items[i].devices).s);
	}
	return text;
}

/* --- The workers of steps --- */

/* `parent` as it is for the step, which differs in a parallel block. The result may be `storage`. */
static const struct job *view_step(const struct job *parent, uint32_t i, struct job *storage)
{
	if (parent->parallel_steps.len == 0)
		return parent;
	*storage = *parent;
	return parallel_select_step(storage, i) ? storage : parent;
}

static bool is_current_step(const struct job *parent, const struct job *view, uint32_t i)
{
	return i == view->step && !job_state_is_ended(view->state) &&
	       (view != parent || !parent->parallel_steps.len);
}

/* Where each of several steps runs or has run. */
static struct listing_cell step_workers_cell(struct buffer *scratch, const struct job_row *row)
{
	const uint32_t count = job_spec_step_count(&row->job->spec);
	AUTO_BUFFER name = BUFFER_INIT(FRAME_MAX);
	struct listing_cell list = cell_list();
	struct job storage;

	if (count < 2 || row->listing->view != &job_list_expanded_view)
		return cell_nil();
	for (uint32_t i = 0; i < count; i++) {
		const struct job *job = view_step(row->job, i, &storage);
		const struct id worker = is_current_step(row->job, job, i)
						 ? job->worker
						 : step_results_at(job->step_results, i).worker;

		buffer_clear(&name);
		if (!id_is_none(worker))
			cell_list_add_text(scratch, &list,
					   job_rows_worker(&name, row->d, worker).text);
	}
	return list;
}

/* --- Jobs --- */

struct expected_start {
	uint64_t time_us; /* 0 if there is none */
	bool is_estimate;
};

static struct expected_start find_expected_start(const struct job_row *row)
{
	uint64_t time_us;

	/* It only joins the queue then, and may have to wait there. */
	if (row->job->state == JOB_SCHEDULED)
		return (struct expected_start){row->job->due_us, true};
	const enum forecast_result result = wait_reason_forecast(row->d, row->entry, &time_us);

	return (struct expected_start){time_us, result == FORECAST_ESTIMATE};
}

static struct listing_cell start_is_estimate(const struct job_row *row)
{
	const struct expected_start start = find_expected_start(row);

	return cell_if(start.time_us != 0, cell_bool(start.is_estimate));
}

static struct listing_cell job_cell(struct buffer *scratch, const void *context, uint32_t id)
{
	const struct job_row *row = context;
	const struct job *job = row->job;
	const struct job_spec *spec = &job->spec;
	const bool has_usage = job->usage.cpu_us || job->usage.peak_memory;

	switch ((enum job_column)id) {
	case JOB_COLUMN_ID:
		return cell_text(scratch, id_text(job->id).s);
	case JOB_COLUMN_STATE:
		return state_name(scratch, row);
	case JOB_COLUMN_SUCCEEDED:
		return cell_if(job_state_is_ended(job->state), cell_bool(job_succeeded(job)));
	case JOB_COLUMN_EXIT_CODE:
		return exit_code(job);
	case JOB_COLUMN_REASON:
		return reason_text(scratch, row);
	case JOB_COLUMN_WORKER:
		return job_rows_worker(scratch, row->d, job->worker);
	case JOB_COLUMN_RAN_UNTIL:
		return cell_time(job_ran_until_us(job));
	case JOB_COLUMN_WAIT_CAUSE:
		return cell_text(scratch, wait_cause_name(row->wait_cause));
	case JOB_COLUMN_PAUSED:
		return cell_if(job->state == JOB_QUEUED, cell_bool(!failover_may_assign(row->d)));
	case JOB_COLUMN_UNREACHABLE:
		return cell_bool(job_entry_is_unknown(row->entry));
	case JOB_COLUMN_ATTEMPT:
		return cell_number(job->attempt);
	case JOB_COLUMN_STEP:
		return cell_number(job->step + 1);
	case JOB_COLUMN_STEP_COUNT:
		return cell_number(job_spec_step_count(spec));
	case JOB_COLUMN_NAME:
		return cell_optional_text(scratch, spec->name);
	case JOB_COLUMN_COMMAND:
		return command_cell(scratch, job, job->step, 1, true);
	case JOB_COLUMN_OWNER:
		return cell_optional_text(scratch, job->owner);
	case JOB_COLUMN_UID:
		return cell_number(job->uid);
	case JOB_COLUMN_ACCOUNT:
		return cell_if(job->uid != 0,
			       cell_optional_text(scratch, job_account(row->d->map, job).s));
	case JOB_COLUMN_WORKER_ID:
		return cell_id(scratch, job->worker);
	case JOB_COLUMN_PRIORITY:
		return cell_number(spec->priority);
	case JOB_COLUMN_SUBMITTED:
		return cell_time(job->submitted_us);
	case JOB_COLUMN_STARTED:
		return cell_time(start_time_us(row->d, row->entry, job));
	case JOB_COLUMN_ENDED:
		return cell_time(job_ended_us(job));
	case JOB_COLUMN_ARRAY:
		return array_cells_text(scratch, row->d, row->entry, job,
					row->listing->view->is_detail);
	case JOB_COLUMN_ARRAY_ID:
		return cell_id(scratch, job->array_id);
	case JOB_COLUMN_ARRAY_INDEX:
		return cell_if(job_is_element(job), cell_number(job->array_index));
	case JOB_COLUMN_ARRAY_FIRST:
		return array_cells_number(job, spec->array.first);
	case JOB_COLUMN_ARRAY_LAST:
		return array_cells_number(job, spec->array.last);
	case JOB_COLUMN_ARRAY_STEP:
		return array_cells_number(job, spec->array.step);
	case JOB_COLUMN_MAX_PARALLEL:
		return array_cells_number(job, spec->array.max_parallel);
	case JOB_COLUMN_ARRAY_TOTAL:
		return array_cells_number(job, row->counts.total);
	case JOB_COLUMN_ARRAY_WAITING:
		return array_cells_number(job, row->counts.waiting + row->counts.unreached);
	case JOB_COLUMN_ARRAY_REMAINING:
		return array_cells_number(job, row->counts.waiting);
	case JOB_COLUMN_ARRAY_RUNNING:
		return array_cells_number(job, row->counts.running);
	case JOB_COLUMN_ARRAY_SUCCEEDED:
		return array_cells_number(job, row->counts.succeeded);
	case JOB_COLUMN_ARRAY_FAILED:
		return array_cells_number(job, array_counts_unsuccessful(row->counts));
	case JOB_COLUMN_ARRAY_ERRORED:
		return array_cells_number(job, row->counts.failed);
	case JOB_COLUMN_ARRAY_CANCELLED:
		return array_cells_number(job, row->counts.cancelled);
	case JOB_COLUMN_LINE:
		return job_is_element(job) && job_spec_line(spec).len > 0
			       ? cell_bytes(scratch, job_spec_line(spec))
			       : cell_nil();
	case JOB_COLUMN_VALUES:
		return array_cells_values(scratch, spec, true);
	case JOB_COLUMN_VALUES_TEXT:
		return array_cells_values(scratch, spec, false);
	case JOB_COLUMN_COLUMNS:
		return cell_if(spec->columns.len > 0, cell_strings(scratch, spec->columns));
	case JOB_COLUMN_NUMBER:
		return cell_optional_number(job_numbers_of(row->d, job));
	case JOB_COLUMN_KIND:
		return cell_optional_text(scratch, spec->kind);
	case JOB_COLUMN_END_CAUSE:
		return job_state_is_ended(job->state)
			       ? cell_text(scratch, end_cause_names[job_end_cause(job)])
			       : cell_nil();
	case JOB_COLUMN_FAILURE:
		return job_state_is_ended(job->state) && !job_succeeded(job)
			       ? cell_text(scratch, job_shown_reason(job).s)
			       : cell_nil();
	case JOB_COLUMN_SIGNAL:
		return cell_if(job->signal > 0, cell_number((uint64_t)job->signal));
	case JOB_COLUMN_ON_LOST:
		return cell_text(scratch, on_lost_names[spec->on_lost]);
	case JOB_COLUMN_UPLOAD_BYTES:
		return cell_optional_number(spec->exec_options.files.upload.size +
					    spec->exec_options.files.upload.parts_size);
	case JOB_COLUMN_STDIN_BYTES:
		return cell_optional_number(spec->exec_options.files.input.size);
	case JOB_COLUMN_DOWNLOAD:
		return job_attributes_lines_cell(
			scratch, job_is_array(job) ? row_files_download(spec)
						   : spec->exec_options.files.download);
	case JOB_COLUMN_INPUTS:
		return job_attributes_lines_cell(scratch, spec->exec_options.files.inputs.text);
	case JOB_COLUMN_RESULTS:
		return results_cell(scratch, row);
	case JOB_COLUMN_RESULTS_UNTIL:
		return results_until_cell(row);
	case JOB_COLUMN_REPLICATION:
		return cell_optional_text(scratch, replication_describe(row->d, row->entry).state);
	case JOB_COLUMN_REPLICATION_REASON:
		return cell_optional_text(scratch, replication_describe(row->d, row->entry).reason);
	case JOB_COLUMN_CHECKPOINT:
		return cell_optional_text(scratch, spec->checkpoint);
	case JOB_COLUMN_CHECKPOINT_ATTEMPT:
		return cell_optional_number(job->checkpoint.attempt);
	case JOB_COLUMN_CHECKPOINT_BYTES:
		return cell_optional_number(job->checkpoint.blob.size);
	case JOB_COLUMN_CHECKPOINT_REASON:
		return cell_optional_text(scratch, checkpoint_reason(&job->checkpoint).s);
	case JOB_COLUMN_RUN_AS:
		return cell_text(scratch, spec->user);
	case JOB_COLUMN_GROUP:
		return cell_optional_text(scratch, spec->group);
	case JOB_COLUMN_SERVICE:
		return cell_optional_text(scratch, spec->service);
	case JOB_COLUMN_CONSTRAINTS:
		return cell_strings(scratch, spec->constraints);
	case JOB_COLUMN_TIMEOUT_MS:
		return cell_optional_number(spec->timeout_ms);
	case JOB_COLUMN_EXPECTED_START:
		return cell_time(find_expected_start(row).time_us);
	case JOB_COLUMN_START_IS_ESTIMATE:
		return start_is_estimate(row);
	case JOB_COLUMN_ASSIGNED:
		return cell_time(job->assigned_us);
	case JOB_COLUMN_STDOUT_BYTES:
		return cell_number(job->out_size);
	case JOB_COLUMN_STDERR_BYTES:
		return cell_number(job->err_size);
	case JOB_COLUMN_LIMITS:
		return limits_text(scratch, job);
	case JOB_COLUMN_MEMORY_LIMIT:
		return cell_optional_number(spec->exec_options.limits.memory);
	case JOB_COLUMN_CPU_LIMIT:
		return cell_optional_number(spec->exec_options.limits.cpu_percent);
	case JOB_COLUMN_PROCESS_LIMIT:
		return cell_optional_number(spec->exec_options.limits.processes);
	case JOB_COLUMN_ARRAY_INDEXES:
		return array_cells_indexes(scratch, &spec->array);
	case JOB_COLUMN_RESOURCES:
		return job_rows_resources(scratch, named_resources(job));
	case JOB_COLUMN_CPU_TIME_MS:
		return cell_if(has_usage, cell_number(job->usage.cpu_us / 1000));
	case JOB_COLUMN_PEAK_MEMORY:
		return cell_optional_number(job->usage.peak_memory);
	case JOB_COLUMN_ERRORED_INDEXES:
		return array_cells_errored_list(scratch, row->d, row->entry, job);
	case JOB_COLUMN_FAILED_INDEXES:
		return array_cells_failed_list(scratch, &row->failed);
	case JOB_COLUMN_IMAGE:
		return cell_optional_text(scratch, spec->exec_options.image.reference);
	case JOB_COLUMN_MOUNTS:
		return cell_strings(scratch, spec->exec_options.image.mounts);
	case JOB_COLUMN_ATTRIBUTES:
		return job_attributes_cell(scratch, job,
					   owner_allows_job(row->d->map, job, row->caller));
	case JOB_COLUMN_ACTIONS:
		return job_actions_cell(scratch, row->d, row->entry, job, row->caller);
	case JOB_COLUMN_FENCE:
		return cell_optional_number(job->always.fence);
	case JOB_COLUMN_RESTARTS:
		return cell_if(spec->always, cell_number(job->always.restarts));
	case JOB_COLUMN_ARRAY_NEXT: /* from there on, an element without a record has not started */
		return array_cells_next_index(row->d,
					      job_index_as_array(&row->d->jobs, row->entry));
	case JOB_COLUMN_ARRAY_OUT_OF_TURN:
		return array_cells_out_of_turn(row->d, row->entry, &row->counts);
	case JOB_COLUMN_ARRAY_NUMBER:
		return job_is_element(job) ? cell_optional_number(job_numbers_of(
						     row->d, &(struct job){.id = job->array_id}))
					   : cell_nil();
	case JOB_COLUMN_UNEVEN_INDEXES:
		return spec->array.runs.len > 0 && row->listing->view == &job_list_expanded_view
			       ? array_cells_indexes(scratch, &spec->array)
			       : cell_nil();
	case JOB_COLUMN_REST_CANCELLED:
		return cell_if(job_is_array(job), cell_bool(job->progress.rest_cancelled));
	case JOB_COLUMN_STEP_WORKERS:
		return step_workers_cell(scratch, row);
	case JOB_COLUMN_GANG_NODES:
		return cell_if(job_spec_is_gang(spec), cell_number(spec->nodes ? spec->nodes : 1));
	case JOB_COLUMN_TASK_CPU:
		return cell_optional_number(job_spec_cpu_percent(spec));
	case JOB_COLUMN_NAME_TEXT:
		return name_text(scratch, row);
	case JOB_COLUMN_STATE_TEXT:
		return state_text(scratch, row);
	case JOB_COLUMN_AGE:
		return cell_duration(job->submitted_us, row->d->wall_us);
	case JOB_COLUMN_STEP_TEXT:
		return step_text(scratch, job);
	case JOB_COLUMN_COMMAND_TEXT:
		return command_cell(scratch, job, job->step, 1, false);
	case JOB_COLUMN_TIMEOUT:
		return cell_if(spec->timeout_ms != 0, cell_duration(0, spec->timeout_ms * 1000));
	case JOB_COLUMN_FAILED_TEXT:
		return cell_if(job_is_array(job),
			       array_cells_failed_text(scratch, &row->failed, spec->array.step));
	case JOB_COLUMN_CPU_TIME_TEXT:
		return cell_if(has_usage,
			       cell_format(scratch, "%.3fs", (double)job->usage.cpu_us / 1e6));
	case JOB_COLUMN_PEAK_MEMORY_TEXT:
		return cell_if(job->usage.peak_memory != 0,
			       cell_text(scratch, resources_memory_text(job->usage.peak_memory).s));
	}
	return cell_nil();
}

void job_rows_add(const struct director *d, struct listing_builder *listing,
		  const struct job_entry *entry, const struct job *job,
		  const struct principal *caller)
{
	struct job_row row = {
		.d = d, .entry = entry, .job = job, .listing = listing, .caller = caller};

	if (job_is_array(job))
		row.counts = arrays_count_for_clients(d, entry, job);
	find_wait(&row);
	if (listing->view->is_detail)
		row.failed = array_cells_find_failed(d, entry, true);
	listing_add_row(listing, job_cell, &row);
	free(row.failed.items);
}

/* --- Steps --- */

struct step_row {
	const struct director *d;
	const struct job *job;
	uint32_t index;
	bool is_current, may_skip;
	struct step_result result;
};

static struct listing_cell step_cell(struct buffer *scratch, const void *context, uint32_t id)
{
	const struct step_row *row = context;
	const struct step_result *result = &row->result;
	const bool has_ended = result->ended_us && !row->is_current;

	switch ((enum step_column)id) {
	case STEP_COLUMN_NUMBER:
		return cell_number(row->index + 1);
	case STEP_COLUMN_NAME:
		return cell_text(scratch, job_spec_step(&row->job->spec, row->index).name);
	case STEP_COLUMN_STATE:
		return cell_text(scratch, row->is_current ? job_state_name(row->job->state)
							  : step_state_name(result->state));
	case STEP_COLUMN_COMMAND:
		return command_cell(scratch, row->job, row->index,
				    job_spec_step_count(&row->job->spec), true);
	case STEP_COLUMN_WORKER:
		return job_rows_worker(scratch, row->d, result->worker);
	case STEP_COLUMN_WORKER_ID:
		return cell_id(scratch, result->worker);
	case STEP_COLUMN_ATTEMPT:
		return cell_number(result->attempt);
	case STEP_COLUMN_EXIT_CODE:
		return cell_if(has_ended && result->exit_code >= 0,
			       cell_number((uint64_t)result->exit_code));
	case STEP_COLUMN_DURATION:
		return cell_if(has_ended && result->started_us,
			       cell_duration(result->started_us, result->ended_us));
	case STEP_COLUMN_COMMAND_TEXT:
		return command_cell(scratch, row->job, row->index,
				    job_spec_step_count(&row->job->spec), false);
	case STEP_COLUMN_STARTED:
		return cell_time(result->started_us);
	case STEP_COLUMN_ENDED:
		return cell_time(result->ended_us);
	case STEP_COLUMN_STDOUT_BYTES:
		return cell_number(result->out_size);
	case STEP_COLUMN_STDERR_BYTES:
		return cell_number(result->err_size);
	case STEP_COLUMN_OPTIONS:
		return job_attributes_step_cell(scratch, &row->job->spec, row->index);
	case STEP_COLUMN_SKIPPABLE:
		return cell_bool(row->may_skip);
	}
	return cell_nil();
}

/* A current step shows the job's state, any other its stored result. A job with one step stores
 * that result in the job's own fields. */
void job_rows_add_step(const struct director *d, struct listing_builder *listing,
		       const struct job *parent, uint32_t i, bool may_skip)
{
	struct job storage;
	const struct job *job = view_step(parent, i, &storage);
	struct step_result result = step_results_at(job->step_results, i);
	const bool is_current = is_current_step(parent, job, i);

	if (job_skip_check(result.state, is_current && job_state_is_assigned(job->state)))
		may_skip = false;
	if (job_spec_step_count(&job->spec) == 1 && job_state_is_ended(job->state))
		result = (struct step_result){.state = job->exit_code == 0 ? STEP_SUCCEEDED
									   : STEP_FAILED,
					      .exit_code = job->exit_code,
					      .started_us = job_started_us(job),
					      .ended_us = job_ended_us(job),
					      .out_size = job->out_size,
					      .err_size = job->err_size};
	if (is_current || job_spec_step_count(&job->spec) == 1) {
		result.worker = job->worker;
		result.attempt = job->attempt;
	}
	if (is_current && job_state_is_assigned(job->state)) {
		result.started_us =
			attempt_start_us(job_index_find_step(&d->jobs, job_attempt(job)));
		result.ended_us = 0;
	}
	listing_add_row(listing, step_cell,
			&(struct step_row){d, job, i, is_current, may_skip, result});
}
