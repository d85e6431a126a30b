/* Releases jobs whose inputs are ready, and cancels those whose inputs are gone. */
#include "sched/director/control/results/inputs.h"

#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>

#include "core/base/must.h"
#include "sched/director/control/arrays/elements.h"
#include "sched/director/control/context.h"
#include "sched/director/control/txn.h"
#include "sched/shared/job/launch.h"
#include "sched/shared/job/records/input_list.h"
#include "sched/shared/proto/exec/reserved_variables.h"

/* Listing an archive takes a few microseconds. The pause keeps that a small share of the CPU. */
#define PAUSE_PER_ARCHIVE_US 20u
#define ARCHIVES_PER_TURN    2048u

/* From best to worst. */
enum input_status { INPUT_READY, INPUT_RUNNING, INPUT_FAILED, INPUT_GONE };

struct inputs_state {
	uint64_t next_us; /* a pause after listing many archives */
};

static enum input_status check_input(const struct director *d, const struct job_input *input,
				     char reason[JOB_REASON_MAX])
{
	AUTO_JOB_VIEW view = {0};
	const struct job *job = &view.job;

	if (!job_view_find(d, job_input_id(input), &view)) {
		snprintf(reason, JOB_REASON_MAX, "input job %.8s has expired from the history",
			 input->job);
		return INPUT_GONE;
	}
	job_view_present(d, &view);
	const struct job_name_text name = job_name_text(job);

	if (!job_state_is_ended(job->state) || !job_view_is_committed(d, &view)) {
		snprintf(reason, JOB_REASON_MAX, "waits for input job %s", name.s);
		return INPUT_RUNNING;
	}
	if (job_succeeded(job))
		return INPUT_READY;
	if (job->state == JOB_FAILED || job->state == JOB_ABORTED) {
		snprintf(reason, JOB_REASON_MAX, "input job %s %s; `witan job retry %s` continues",
			 name.s, job->state == JOB_FAILED ? "failed" : "was aborted", name.s);
		return INPUT_FAILED;
	}
	snprintf(reason, JOB_REASON_MAX, "input job %s %s", name.s,
		 job->state == JOB_CANCELLED ? "was cancelled" : "was archived without succeeding");
	return INPUT_GONE;
}

/* The first of the worst. Writes `reason` unless all are ready. */
static enum input_status check_inputs(const struct director *d, struct bytes text,
				      char reason[JOB_REASON_MAX])
{
	enum input_status worst = INPUT_READY;
	char next_reason[JOB_REASON_MAX];

	for (struct job_input input; job_inputs_next(&text, &input);) {
		const enum input_status status = check_input(d, &input, next_reason);

		if (status > worst) {
			worst = status;
			memcpy(reason, next_reason, JOB_REASON_MAX);
		}
	}
	return worst;
}

const char *inputs_wait_reason(const struct director *d, const struct job *job,
			       char out[JOB_REASON_MAX])
{
	if (check_inputs(d, job->spec.exec_options.files.inputs.text, out) == INPUT_READY)
		snprintf(out, JOB_REASON_MAX, "%s",
			 job->reason[0] ? job->reason : "the files of its inputs are being copied");
	return out;
}

bool inputs_has_dependents(const struct director *d, const struct job_entry *entry)
{
	const struct array_state *array = job_index_parent_array(&d->jobs, entry);

	return dependency_index_has_dependents(&d->jobs.inputs, entry->id) ||
	       (array && dependency_index_has_dependents(&d->jobs.inputs, array->job));
}

bool inputs_retain_job(const struct director *d, const struct job_entry *entry)
{
	struct job job;

	return dependency_index_has_dependents(&d->jobs.inputs, entry->id) &&
	       txn_read_job(d, entry, &job) == OK && job_succeeded(&job);
}

/* --- The bundle --- */

struct listing {
	crypto_generichash_state hash;
	uint64_t size;
	uint64_t *worker_bytes; /* by the worker's position in the table */
	uint64_t most_bytes;
	struct id holder;
	uint32_t skipped_count; /* of steps */
	char first_skipped[STEP_LABEL_MAX + 64];
};

static void add_entry(const struct director *d, struct listing *listing,
		      const struct input_entry *entry)
{
	const uint32_t after = worker_table_upper_bound(&d->workers, entry->worker);
	uint8_t encoded[INPUT_ENTRY_SIZE];

	input_entry_encode(entry, encoded);
	crypto_generichash_update(&listing->hash, encoded, sizeof(encoded));
	listing->size += sizeof(encoded) + entry->archive.size;
	if (after == 0 || !id_equal(d->workers.entries[after - 1]->id, entry->worker))
		return;
	listing->worker_bytes[after - 1] += entry->archive.size;
	if (listing->worker_bytes[after - 1] > listing->most_bytes) {
		listing->most_bytes = listing->worker_bytes[after - 1];
		listing->holder = entry->worker;
	}
}

static void add_skipped_steps(struct listing *listing, const struct input_group *group)
{
	char index[16] = "";

	if (group->skipped_count > 0 && listing->skipped_count == 0) {
		if (group->index != INPUT_NO_INDEX)
			snprintf(index, sizeof(index), ".%u", group->index);
		snprintf(listing->first_skipped, sizeof(listing->first_skipped),
			 "step %s of input job %.8s%s", group->first_skipped,
			 id_text(group->input).s, index);
	}
	listing->skipped_count += group->skipped_count;
}

/* The supervisor of each attempt prints this. The job then borrows from `env`. */
static void warn_of_skipped_steps(struct job *job, const struct listing *listing,
				  struct buffer *env)
{
	struct launch_variables added = {0};
	char others[32] = "";

	if (listing->skipped_count > 1)
		snprintf(others, sizeof(others), ", like %u more", listing->skipped_count - 1);
	launch_add(&added, SKIPPED_STEPS_VARIABLE "=%s was skipped%s, so files may be missing",
		   listing->first_skipped, others);
	job->spec.env = launch_environment(job, &added, env);
}

static void explain_group(const struct director *d, const struct input_group *group,
			  char reason[JOB_REASON_MAX])
{
	const struct worker_entry *worker = worker_table_find(&d->workers, group->worker);
	char index[16] = "", name[NAME_MAX_LEN + 1];

	if (group->index != INPUT_NO_INDEX)
		snprintf(index, sizeof(index), ".%u", group->index);
	if (group->state == COPY_UNREACHABLE && worker && !worker_entry_is_attached(worker))
		snprintf(reason, JOB_REASON_MAX,
			 "waits for worker %.48s, which has the files of input job %.8s%s",
			 worker_entry_name(worker, name), id_text(group->input).s, index);
	else
		snprintf(reason, JOB_REASON_MAX, "input job %.8s%s: %s%s", id_text(group->input).s,
			 index, copy_state_reason(group->state),
			 group->state >= COPY_LOST ? "; submit both jobs again" : "");
}

struct id inputs_find_unreachable(const struct director *d, const struct job *job)
{
	struct input_list list = input_list_open(d->map, job->spec.exec_options.files.inputs.text,
						 (struct input_cursor){0});
	struct input_group group;

	while (input_list_next(&list, &group))
		if (group.state == COPY_UNREACHABLE)
			return group.input;
	return id_none;
}

static enum input_status check_group(const struct director *d, const struct input_group *group,
				     char reason[JOB_REASON_MAX])
{
	if (group->state == COPY_PENDING)
		return INPUT_RUNNING;
	if (group->state < COPY_UNREACHABLE)
		return INPUT_READY;
	explain_group(d, group, reason);
	return group->state == COPY_UNREACHABLE ? INPUT_FAILED : INPUT_GONE;
}

/* Every copy that ends makes its dependent look again, so the search goes on where it has stopped. It
 * starts over after the last archive, because an earlier one may have been lost since. */
static enum input_status find_unready(const struct director *d, const struct job *job,
				      uint32_t *count, char reason[JOB_REASON_MAX])
{
	struct dependent *dependent = dependency_index_find(&d->jobs.inputs, job->id);

	must(dependent);
	struct input_list list = input_list_open(d->map, job->spec.exec_options.files.inputs.text,
						 dependent->unready_input);
	struct input_group group;

	for (; input_list_next(&list, &group); dependent->unready_input = list.cursor) {
		const enum input_status status = check_group(d, &group, reason);

		(*count)++;
		if (status != INPUT_READY)
			return status;
	}
	dependent->unready_input = (struct input_cursor){0};
	return INPUT_READY;
}

/* Set the job's bundle if every archive can be read. Counts the jobs that it looks at. */
static enum input_status list_archives(const struct director *d, struct job *job, uint32_t *count,
				       struct buffer *env, char reason[JOB_REASON_MAX])
{
	struct job_inputs *inputs = &job->spec.exec_options.files.inputs;
	struct input_list list = input_list_open(d->map, inputs->text, (struct input_cursor){0});
	struct listing listing = {.worker_bytes =
					  must_calloc(d->workers.count + 1, sizeof(uint64_t))};
	enum input_status status = INPUT_READY;
	struct input_group group;

	crypto_generichash_init(&listing.hash, NULL, 0, BLOB_HASH_SIZE);
	for (; status == INPUT_READY && input_list_next(&list, &group); (*count)++) {
		status = check_group(d, &group, reason);
		for (uint32_t i = 0; status == INPUT_READY && i < group.count; i++)
			add_entry(d, &listing, &group.entries[i]);
		add_skipped_steps(&listing, &group);
		if (listing.size > BLOB_SIZE_MAX) {
			status = INPUT_GONE;
			snprintf(reason, JOB_REASON_MAX, "its inputs exceed the limit of 16 TiB");
		}
	}
	free(listing.worker_bytes);
	if (status != INPUT_READY)
		return status;
	if (listing.skipped_count > 0)
		warn_of_skipped_steps(job, &listing, env);
	inputs->bundle = (struct blob_id){.size = listing.size, .uid = job->uid};
	inputs->holder = listing.holder;
	crypto_generichash_final(&listing.hash, inputs->bundle.hash, BLOB_HASH_SIZE);
	return INPUT_READY;
}

static void evaluate_dependent(struct director *d, struct job_entry *entry, uint32_t *count)
{
	AUTO_BUFFER env = BUFFER_INIT(JOB_RECORD_MAX);
	char reason[JOB_REASON_MAX] = "";
	struct job job;

	if (entry->ended || txn_read_job(d, entry, &job) != OK ||
	    !job_inputs_are_pending(&job.spec.exec_options.files.inputs))
		return;
	enum input_status status = check_inputs(d, job.spec.exec_options.files.inputs.text, reason);

	if (status != INPUT_READY && status != INPUT_GONE)
		return; /* inputs_wait_reason() explains it */
	if (status == INPUT_READY)
		status = find_unready(d, &job, count, reason);
	if (status == INPUT_READY)
		status = list_archives(d, &job, count, &env, reason);
	if (status == INPUT_GONE)
		job_cancel(&job, reason, txn_stamp(d));
	else if (status == INPUT_READY && job.state == JOB_PENDING && !job_must_wait(&job))
		job_release(&job);
	else if (status == INPUT_FAILED && job.state == JOB_PENDING &&
		 strcmp(job.reason, reason) != 0)
		job_explain(&job, "%s", reason);
	else if (status != INPUT_READY)
		return;
	(void)txn_stage_job(d, entry, &job);
}

void inputs_job_committed(struct director *d, const struct job_entry *entry)
{
	dependency_index_mark_dirty(&d->jobs.inputs, entry->id);
	if (entry->ended)
		dependency_index_job_ended(&d->jobs.inputs, entry->id);
}

/* Evaluate the dependents whose inputs have changed. */
static void inputs_turn(struct director *d)
{
	uint32_t count = 0;
	struct id id;

	if (d->now_us < d->inputs->next_us)
		return;
	for (; count < ARCHIVES_PER_TURN && txn_has_capacity(d) &&
	       dependency_index_pop_dirty(&d->jobs.inputs, &id);
	     count++) {
		struct job_entry *entry = job_index_find(&d->jobs, id);

		must(entry);
		if (job_entry_is_committed(entry)) /* otherwise its commit queues it again */
			evaluate_dependent(d, entry, &count);
	}
	d->inputs->next_us = d->now_us + (uint64_t)count * PAUSE_PER_ARCHIVE_US;
}

static uint64_t inputs_deadline_us(const struct director *d)
{
	return dependency_index_has_dirty(&d->jobs.inputs) ? d->inputs->next_us : UINT64_MAX;
}

const struct director_module inputs_module = {
	.state = MODULE_STATE(inputs),
	.turn = inputs_turn,
	.deadline_us = inputs_deadline_us,
};
