/* A pass over the jobs finds the spare copies to make, to pin and to unpin. Failures are no
 * states: the next pass tries again. */
#include "sched/director/control/results/spare_copies.h"

#include "core/base/minmax.h"
#include "sched/director/control/context.h"
#include "sched/director/control/results/copy_queue.h"
#include "sched/director/control/results/copy_records.h"
#include "sched/director/control/results/file_need.h"
#include "sched/director/control/results/output_moves.h"
#include "sched/director/control/results/result_copies.h"
#include "sched/director/control/role/schema_upgrade.h"
#include "sched/director/control/role/standbys.h"
#include "sched/director/control/txn.h"
#include "sched/shared/api/problem.h"
#include "sched/shared/job/records/output_sources.h"

#define TASKS_MAX 2u
/* Most results are fetched sooner, and need no copy. */
#define AGE_MIN_US (45 * SECOND_US)
/* The pause grows with the number of results, so that the passes' share of the CPU does not. */
#define PAUSE_US            (15 * SECOND_US)
#define PAUSE_PER_RESULT_US 500u

struct pass {
	bool is_running;
	uint32_t slot, source; /* the cursor */
	bool rechecks;         /* the copies on other schedulers */
	bool has_failed_disk;
	struct id unreachable; /* a worker that is skipped for the rest of the pass */
	uint32_t result_count;
	uint32_t single_count; /* archives for whose copies there is no room */
};

struct spare_copies_state {
	struct pass pass;
	uint64_t next_pass_us; /* UINT64_MAX if there are no results */
	bool next_pass_rechecks;
	uint32_t single_count; /* of the last complete pass */
	struct copy_task tasks[TASKS_MAX];
	uint32_t task_count;
};

static bool is_wanted(const struct director *d, const struct job_entry *entry, enum file_kind kind)
{
	if (!entry)
		return false;
	const bool may_exist = kind == FILE_OUTPUT ? entry->unread_kib > 0 || entry->output_kib > 0
						   : entry->results_fate != RESULTS_ABSENT ||
							     entry->has_checkpoint;

	return may_exist && file_need(d, entry, kind).is_spare;
}

static bool is_any_wanted(const struct director *d, const struct job_entry *entry)
{
	return is_wanted(d, entry, FILE_RESULTS) || is_wanted(d, entry, FILE_OUTPUT);
}

static void schedule_pass(struct director *d, uint64_t delay_us)
{
	struct spare_copies_state *state = d->spare_copies;

	state->next_pass_us = min_u64(state->next_pass_us, d->now_us + delay_us);
}

static void spare_copies_start(struct director *d)
{
	*d->spare_copies = (struct spare_copies_state){.next_pass_us = d->now_us + PAUSE_US,
						       .next_pass_rechecks = true};
}

void spare_copies_job_committed(struct director *d, const struct job_entry *entry)
{
	if (d->spare_copies->next_pass_us == UINT64_MAX && is_any_wanted(d, entry))
		schedule_pass(d, PAUSE_US);
}

void spare_copies_check_soon(struct director *d)
{
	schedule_pass(d, 0);
}

void spare_copies_recheck(struct director *d)
{
	d->spare_copies->next_pass_rechecks = true;
}

/* --- One archive --- */

static bool is_in_service(const struct director *d, struct id id)
{
	const struct worker_entry *worker = worker_table_find(&d->workers, id);

	return worker && (worker_entry_is_attached(worker) || worker_entry_is_live(worker));
}

static bool is_good_spare(const struct director *d, const struct result_copy *copy)
{
	if (!copy->is_spare || !copy_state_is_stored(copy->state) ||
	    !result_copies_is_on_director(d, copy))
		return false;
	return !id_equal(copy->worker, d->config.self) ||
	       (copy->state == COPY_REPLICATED && !d->spare_copies->pass.rechecks);
}

static bool needs_pin(const struct director *d, const struct result_copy *copy)
{
	if (!copy->is_spare || copy->blob.size == 0 || copy->state >= COPY_LOST)
		return false;
	return !copy->needed || !copy_state_is_stored(copy->state) ||
	       d->spare_copies->pass.rechecks;
}

static enum spare_action choose_action(struct director *d, const struct job *job,
				       const struct result_copy *copy)
{
	struct pass *pass = &d->spare_copies->pass;
	const bool is_unreadable =
		copy->is_spare && copy->state >= COPY_LOST && copy->blob.size == 0;

	if (copy->needed && !copy->is_spare)
		return SPARE_NONE; /* it is pinned for a dependent or a drain */
	if (!is_in_service(d, copy->worker))
		return needs_pin(d, copy) ? SPARE_PIN : SPARE_NONE;
	if (id_equal(copy->worker, pass->unreachable))
		return SPARE_NONE;
	if (copy->needed)
		return SPARE_UNPIN;
	const bool is_young =
		job->ended_us <= d->wall_us && d->wall_us < job->ended_us + AGE_MIN_US;

	if (is_unreadable || is_young || is_good_spare(d, copy))
		return SPARE_NONE;
	if (id_equal(copy->worker, d->config.self) && standbys_count(d) == 0)
		return SPARE_NONE; /* no other machine could hold it */
	const uint64_t bytes =
		attempt_is_output(copy->attempt)
			? max_u64(job->results.output_bytes, job->out_size + job->err_size)
			: job->results.bytes;

	if (result_copies_is_on_director(d, copy) ||
	    (!pass->has_failed_disk && copy_records_take_spare_room(d, bytes)))
		return SPARE_MAKE;
	pass->single_count++;
	return SPARE_NONE;
}

/* --- The pass --- */

static uint32_t list_sources(const struct director *d, const struct job_entry *entry,
			     const struct job *job, struct result_source out[2 * STEPS_MAX])
{
	uint32_t count = 0;

	if (is_wanted(d, entry, FILE_RESULTS) &&
	    (entry->ended || result_sources_await_attempt(job)))
		count = result_sources_list(job, out);
	if (is_wanted(d, entry, FILE_OUTPUT))
		count += output_sources_list(job, out + count);
	return count;
}

/* Returns false if the job has further sources, for which there is no free task. */
static bool start_tasks(struct director *d, const struct job_entry *entry)
{
	struct spare_copies_state *state = d->spare_copies;
	struct pass *pass = &state->pass;
	struct result_source sources[2 * STEPS_MAX];
	struct job job;

	if (!is_any_wanted(d, entry))
		return true;
	pass->result_count += pass->source == 0;
	if (!job_entry_is_committed(entry) || txn_read_job(d, entry, &job) != OK)
		return true;
	for (const uint32_t count = list_sources(d, entry, &job, sources); pass->source < count;) {
		if (state->task_count == TASKS_MAX)
			return false;
		const struct result_source *source = &sources[pass->source++];

		if (source->was_lost ||
		    copy_tasks_find(state->tasks, state->task_count, source->attempt))
			continue;
		struct copy_task task =
			result_copies_make_task(d, &job, source->attempt, source->worker);

		task.spare_action = choose_action(d, &job, &task.copy);
		task.was_admitted = task.spare_action == SPARE_PIN;
		if (task.spare_action != SPARE_NONE)
			state->tasks[state->task_count++] = task;
	}
	return true;
}

static void end_pass(struct director *d)
{
	struct spare_copies_state *state = d->spare_copies;

	state->pass.is_running = false;
	state->single_count = state->pass.single_count;
	if (state->pass.result_count > 0)
		schedule_pass(d,
			      PAUSE_US + (uint64_t)state->pass.result_count * PAUSE_PER_RESULT_US);
}

static void continue_pass(struct director *d)
{
	struct spare_copies_state *state = d->spare_copies;
	const struct job_order *order = &d->jobs.order;
	struct pass *pass = &state->pass;

	if (!pass->is_running && d->now_us >= state->next_pass_us) {
		*pass = (struct pass){.is_running = true, .rechecks = state->next_pass_rechecks};
		state->next_pass_rechecks = false;
		state->next_pass_us = UINT64_MAX;
	}
	for (uint32_t left = SWEEP_PER_TURN;
	     left > 0 && pass->is_running && state->task_count < TASKS_MAX; left--) {
		if (pass->slot >= order->count) {
			end_pass(d);
		} else if (start_tasks(d, order->slots[pass->slot].entry)) {
			pass->slot++;
			pass->source = 0;
		}
	}
}

/* --- Tasks --- */

static void finish_task(struct director *d, const struct job_entry *entry,
			const struct copy_task *task, const struct copy_outcome *outcome)
{
	struct pass *pass = &d->spare_copies->pass;
	const bool is_stored = copy_state_is_stored(outcome->state);
	const bool is_new = task->spare_action == SPARE_MAKE;
	struct result_copy copy = copy_task_record(task, outcome);

	copy.is_spare = true;
	if (attempt_is_output(copy.attempt) && entry->results_keep_s > 0)
		copy.expires_us = entry->ended_us + entry->results_keep_s * SECOND_US;
	if (task->spare_action == SPARE_PIN) {
		copy.needed = is_stored || (task->copy.needed && copy.state == COPY_UNREACHABLE);
	} else if (!is_stored && !(is_new && copy.state >= COPY_LOST)) {
		if (is_new && copy.state == COPY_UNREACHABLE)
			pass->unreachable = copy.worker;
		pass->has_failed_disk = pass->has_failed_disk || copy.state == COPY_DISK_FAILED;
		return;
	}
	if (!task->copy.is_spare || copy.state != task->copy.state ||
	    copy.needed != task->copy.needed)
		copy_records_stage(d, &copy);
}

static bool may_run(const struct director *d)
{
	return d->config.spare_room && copy_records_may_stage(d) &&
	       schema_upgrade_reached(d, SCHEMA_SPARE_COPIES);
}

/* Returns false once the task has ended. */
static bool run_task(struct director *d, struct copy_task *task, copy_lookup *lookup, void *context)
{
	const struct job_entry *entry = job_index_find(&d->jobs, task->copy.attempt.job);

	if (!d->serving || !is_wanted(d, entry, file_kind_of_copy(task->copy.attempt)) ||
	    output_moves_include(d, task->copy.attempt))
		return false;
	const struct copy_outcome outcome = result_copies_run_task(d, task, lookup, context);

	if (outcome.state != COPY_PENDING && may_run(d))
		finish_task(d, entry, task, &outcome);
	return outcome.state == COPY_PENDING;
}

void spare_copies_run_tasks(struct director *d, copy_lookup *lookup, void *context)
{
	struct spare_copies_state *state = d->spare_copies;

	if (may_run(d))
		continue_pass(d);
	for (uint32_t i = state->task_count; i-- > 0;)
		if (!run_task(d, &state->tasks[i], lookup, context))
			state->tasks[i] = state->tasks[--state->task_count];
}

static uint64_t spare_copies_deadline_us(const struct director *d)
{
	const struct spare_copies_state *state = d->spare_copies;

	if (!may_run(d) || state->task_count == TASKS_MAX)
		return UINT64_MAX;
	return state->pass.is_running ? d->now_us : state->next_pass_us;
}

void spare_copies_list_problems(const struct director *d, struct problem_list *list)
{
	if (d->spare_copies->single_count > 0)
		problem_add(
			list, PROBLEM_RESULTS_SINGLE, PROBLEM_SUBJECT_CLUSTER,
			"%u unfetched result(s) are only on their workers, because the director "
			"has no room for copies",
			d->spare_copies->single_count);
}

const struct director_module spare_copies_module = {
	.state = MODULE_STATE(spare_copies),
	.start = spare_copies_start,
	.deadline_us = spare_copies_deadline_us,
};
