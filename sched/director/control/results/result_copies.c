/* Queues and runs the tasks that copy result archives, and stages the records of their outcomes. */
#include "sched/director/control/results/result_copies.h"

#include <stdlib.h>

#include "core/base/grow.h"
#include "core/base/minmax.h"
#include "sched/director/control/context.h"
#include "sched/director/control/results/checkpoints.h"
#include "sched/director/control/results/copy_queue.h"
#include "sched/director/control/results/copy_records.h"
#include "sched/director/control/results/file_need.h"
#include "sched/director/control/results/inputs.h"
#include "sched/director/control/results/keep_requests.h"
#include "sched/director/control/txn.h"
#include "sched/director/control/workers/scheduler_records.h"
#include "sched/shared/auth/owner_limits.h"
#include "sched/shared/proto/files/job_inputs.h"

/* The pauses grow with the number of copies, so that their share of the CPU does not. */
#define AUDIT_PAUSE_US          UINT64_C(60000000)
#define AUDIT_PAUSE_PER_COPY_US UINT64_C(20000)
#define RETRY_PAUSE_US          UINT64_C(1000000)
#define RETRY_PAUSE_PER_COPY_US UINT64_C(200)

struct result_copies_state {
	struct copy_stack fresh;   /* may lack a record */
	struct copy_stack audit;   /* to confirm or retry */
	struct copy_stack delayed; /* to try again at `delayed_us` */
	struct copy_backlog backlog;
	struct copy_task *tasks; /* COPY_TASKS_MAX, from the first use */
	uint32_t task_count;
	uint32_t running_count;        /* tasks that were still pending when they last ran */
	uint64_t audit_us, delayed_us; /* UINT64_MAX if there is no need */
	bool is_audit_wanted;  /* the records may be outdated, and no audit has begun since */
	uint64_t audit_token;  /* of the last record that an audit has staged */
	uint64_t requested_us; /* when a checkpoint or a move was last queued */
};

static void push_job(struct copy_stack *stack, struct id job, enum copy_origin origin)
{
	copy_stack_push(stack, (struct copy_item){.job = job, .origin = origin});
}

static void push_checkpoint(struct copy_stack *stack, const struct job_entry *entry,
			    uint32_t attempt, enum copy_origin origin)
{
	copy_stack_push(stack, (struct copy_item){.job = entry->id,
						  .kind = COPY_KIND_CHECKPOINT,
						  .attempt = attempt,
						  .origin = origin});
}

static void push_output(struct copy_stack *stack, struct attempt output, enum copy_origin origin)
{
	copy_stack_push(stack, (struct copy_item){.job = output.job,
						  .kind = COPY_KIND_OUTPUT,
						  .source = output.step,
						  .attempt = output.number,
						  .origin = origin});
}

/* Queue what a task has worked on again. */
static void push_copy(struct copy_stack *stack, struct attempt attempt, enum copy_origin origin)
{
	if (attempt_is_output(attempt))
		push_output(stack, attempt, origin);
	else
		push_job(stack, attempt.job, origin);
}

static void result_copies_fini(struct director *d)
{
	free(d->result_copies->fresh.items);
	free(d->result_copies->audit.items);
	free(d->result_copies->delayed.items);
	copy_backlog_clear(&d->result_copies->backlog);
	free(d->result_copies->tasks);
}

static void result_copies_start(struct director *d)
{
	struct result_copies_state *state = d->result_copies;

	state->task_count = 0;
	state->audit_us = d->now_us;
	state->is_audit_wanted = true;
	state->audit_token = 0;
	state->delayed_us = UINT64_MAX;
}

/* --- Queueing --- */

static void schedule_audit(struct director *d)
{
	if (d->result_copies->audit_us == UINT64_MAX)
		d->result_copies->audit_us = d->now_us + AUDIT_PAUSE_US;
}

static bool is_move(const struct job_entry *entry)
{
	return entry->has_moved_results || entry->moves_interim_results;
}

static void queue_if_needed(struct director *d, struct job_entry *entry)
{
	if (!entry || entry->copy_queued || !file_need(d, entry, FILE_RESULTS).is_pinned)
		return;
	entry->copy_queued = true;
	if (is_move(entry))
		d->result_copies->requested_us = d->now_us;
	push_job(&d->result_copies->fresh, entry->id, COPY_ORIGIN_REQUEST);
}

static void queue_inputs(struct director *d, struct bytes text)
{
	for (struct job_input input; job_inputs_next(&text, &input);) {
		struct job_entry *entry = job_index_find(&d->jobs, job_input_id(&input));
		const struct array_state *array =
			entry ? job_index_as_array(&d->jobs, entry) : NULL;

		queue_if_needed(d, entry);
		for (entry = array ? job_list_first(&array->ended[ELEMENT_SUCCEEDED]) : NULL; entry;
		     entry = job_list_next(entry))
			queue_if_needed(d, entry);
	}
}

static struct copy_task *find_task(const struct result_copies_state *state, struct attempt attempt)
{
	return copy_tasks_find(state->tasks, state->task_count, attempt);
}

/* For a copy that is released. The task's outcome would be based on the earlier record. */
static void drop_task(struct director *d, struct attempt attempt)
{
	struct result_copies_state *state = d->result_copies;
	struct copy_task *task = find_task(state, attempt);

	if (task)
		*task = state->tasks[--state->task_count];
}

void result_copies_job_committed(struct director *d, struct job_entry *entry)
{
	struct result_copies_state *state = d->result_copies;
	struct job job;

	if (entry->has_checkpoint)
		copy_records_review_interim(d, entry);
	/* A task of an earlier attempt would overwrite the next record. Checkpoints have none. */
	for (uint32_t i = state->task_count; i-- > 0;) {
		const struct attempt attempt = state->tasks[i].copy.attempt;

		if (id_equal(attempt.job, entry->id) && !(attempt.step & ATTEMPT_CHECKPOINT) &&
		    !copy_records_is_kept(d, entry, &state->tasks[i].copy))
			state->tasks[i] = state->tasks[--state->task_count];
	}
	queue_if_needed(d, entry);
	if (checkpoints_need_pin(d, entry))
		result_copies_queue_checkpoint(d, entry, CHECKPOINT_LATER_TRY);
	if (entry->has_checkpoint_holder || (entry->has_checkpoint && entry->ended))
		schedule_audit(d);
	if (!entry->has_inputs || job_index_parent_array(&d->jobs, entry))
		return;
	if (entry->ended)
		copy_records_sweep_soon(d);
	else if (txn_read_job(d, entry, &job) == OK &&
		 job_inputs_are_pending(&job.spec.exec_options.files.inputs))
		queue_inputs(d, job.spec.exec_options.files.inputs.text);
}

void result_copies_queue_checkpoint(struct director *d, const struct job_entry *entry,
				    uint32_t attempt)
{
	d->result_copies->requested_us = d->now_us;
	push_checkpoint(&d->result_copies->fresh, entry, attempt, COPY_ORIGIN_REQUEST);
}

void result_copies_move_interim(struct director *d, struct job_entry *entry)
{
	if (entry->moves_interim_results)
		return;
	entry->moves_interim_results = true;
	queue_if_needed(d, entry);
}

void result_copies_worker_attached(struct director *d)
{
	if (d->result_copies->audit_us != UINT64_MAX) /* otherwise there are no records */
		copy_records_sweep_soon(d);
}

static void mark_dependents(struct director *d, const struct job_entry *entry)
{
	const struct array_state *array = job_index_parent_array(&d->jobs, entry);

	dependency_index_job_ended(&d->jobs.inputs, entry->id);
	if (array)
		dependency_index_job_ended(&d->jobs.inputs, array->job);
}

void result_copies_apply(struct director *d, struct bytes record)
{
	struct result_copy copy;
	const bool is_valid = result_copy_decode(record, &copy) == OK;
	struct job_entry *entry = is_valid ? job_index_find(&d->jobs, copy.attempt.job) : NULL;

	if (d->serving)
		schedule_audit(d);
	if (!entry || attempt_is_output(copy.attempt))
		return;
	mark_dependents(d, entry);
	copy_records_note_in_entry(d, entry, &copy);
	if (!d->serving) /* it may serve again, and then evaluates only the marked dependents */
		return;
	if (!copy.needed || copy.is_spare)
		queue_if_needed(d, entry); /* a dependent may have come since it was staged */
}

/* --- Audits --- */

void result_copies_audit_soon(struct director *d)
{
	struct result_copies_state *state = d->result_copies;

	/* If the first record has failed to commit, only the audit's sweep corrects that count. */
	if (state->audit_us == UINT64_MAX && copy_records_pinned_count(d) == 0)
		return;
	state->audit_us = min_u64(state->audit_us, copy_records_next_sweep_us(d));
	state->is_audit_wanted = true;
}

static uint32_t count_audit_tasks(const struct result_copies_state *state)
{
	uint32_t count = 0;

	for (uint32_t i = 0; i < state->task_count; i++)
		count += copy_task_is_check(&state->tasks[i]);
	return count;
}

/* Retries share the stack, but never lie above an audit's items. */
static bool has_audit_items(const struct result_copies_state *state)
{
	return state->audit.count > 0 &&
	       state->audit.items[state->audit.count - 1].origin == COPY_ORIGIN_AUDIT;
}

/* Whether the records of copies may be outdated. New copies do not prolong that. */
static bool awaits_audit(const struct director *d)
{
	const struct result_copies_state *state = d->result_copies;

	return state->is_audit_wanted || has_audit_items(state) || count_audit_tasks(state) > 0 ||
	       txn_is_uncommitted(d, state->audit_token);
}

/* output_moves.h has pinned it. spare_copies.h checks those that it pins. */
static bool is_moved_output(const struct result_copy *copy)
{
	return attempt_is_output(copy->attempt) && copy->needed && !copy->is_spare;
}

/* Most needed output has no pinned copy, so the records are fewer to search than the jobs. */
static void queue_output_audits(struct director *d)
{
	struct bytes key = state_key_prefix(STATE_RESULT_COPY), record, name;
	struct result_copy copy;

	while (kv_next(d->map, key, &key, &record) == OK &&
	       state_key_kind(key, &name) == STATE_RESULT_COPY)
		if (result_copy_decode(record, &copy) == OK && is_moved_output(&copy))
			push_output(&d->result_copies->audit, copy.attempt, COPY_ORIGIN_AUDIT);
}

static void begin_audit(struct director *d)
{
	struct result_copies_state *state = d->result_copies;
	const struct job_order *order = &d->jobs.order;
	const uint32_t record_count = copy_records_sweep(d, drop_task);
	uint32_t unreleased_count = 0;

	state->is_audit_wanted = false;
	state->audit.count = state->delayed.count = 0;
	/* What the audit does not queue again, a worker's next report or request does. */
	copy_backlog_clear(&state->backlog);
	for (uint32_t i = 0; i < state->task_count; i++)
		if (!(state->tasks[i].copy.attempt.step & ATTEMPT_CHECKPOINT))
			state->tasks[i].origin = COPY_ORIGIN_OUTDATED;
	queue_output_audits(d);
	for (uint32_t i = 0; i < order->count; i++) {
		const struct job_entry *entry = order->slots[i].entry;

		if (entry && !checkpoints_release_unneeded(d, entry))
			unreleased_count++;
		if (entry && file_need(d, entry, FILE_RESULTS).is_pinned)
			push_job(&state->audit, entry->id, COPY_ORIGIN_AUDIT);
		if (entry && checkpoints_is_held(d, entry))
			push_checkpoint(&state->audit, entry, CHECKPOINT_LATER_TRY,
					COPY_ORIGIN_AUDIT);
	}
	state->audit_us =
		record_count + unreleased_count + state->audit.count == 0
			? UINT64_MAX
			: d->now_us + AUDIT_PAUSE_US + state->audit.count * AUDIT_PAUSE_PER_COPY_US;
}

/* --- Tasks --- */

/* `item` stands for the task while its worker has too many. */
static void add_task(struct director *d, const struct copy_task *task, struct copy_item item)
{
	struct result_copies_state *state = d->result_copies;

	if (copy_task_is_check(task) ||
	    copy_tasks_admit_worker(state->tasks, state->task_count, task->copy.worker)) {
		state->tasks[state->task_count++] = *task;
		return;
	}
	copy_backlog_add(&state->backlog, task->copy.worker, item);
	schedule_audit(d); /* which drops the repetitions */
}

/* Tasks that were queued together share one count of the usage. A first try has its own full wait. */
static void mark_awaited(const struct director *d, struct copy_task *task)
{
	task->awaited_since_us = task->waits_for_room ? d->now_us : d->result_copies->requested_us;
}

static void start_checkpoint_task(struct director *d, struct copy_item item)
{
	struct copy_task task;

	if (!checkpoints_prepare_task(d, job_index_find(&d->jobs, item.job), item.attempt, &task))
		return;
	struct copy_task *running = find_task(d->result_copies, task.copy.attempt);

	if (item.origin == COPY_ORIGIN_REQUEST)
		mark_awaited(d, &task);
	if (!running)
		add_task(d, &task, item);
	else if (running->awaited_since_us == 0)
		running->awaited_since_us = task.awaited_since_us;
}

struct copy_task result_copies_make_task(const struct director *d, const struct job *job,
					 struct attempt attempt, struct id worker)
{
	const struct owner owner = OWNER_OF(d->map, job);
	struct copy_task task = {.copy = {.attempt = attempt, .worker = worker},
				 .uid = job->uid,
				 .owner_limit = owner_limits_stored_files(d->map, &owner)};

	(void)result_copy_find(d->map, attempt, &task.copy);
	return task;
}

static void start_output_task(struct director *d, struct copy_item item)
{
	const struct attempt output = {
		.job = item.job, .step = item.source, .number = item.attempt};
	const struct job_entry *entry = job_index_find(&d->jobs, item.job);
	struct job job;

	if (!entry || find_task(d->result_copies, output) || txn_read_job(d, entry, &job) != OK)
		return;
	struct copy_task task = result_copies_make_task(d, &job, output, id_none);

	task.origin = item.origin;
	if (is_moved_output(&task.copy) && copy_records_is_kept(d, entry, &task.copy))
		add_task(d, &task, item);
}

static struct copy_task task_for_source(const struct director *d, const struct job *job,
					const struct result_source *source, enum copy_origin origin)
{
	struct copy_task task = result_copies_make_task(d, job, source->attempt, source->worker);

	task.origin = origin;
	task.waits_for_room = result_sources_await_attempt(job) && task.copy.state == COPY_PENDING;
	task.was_admitted = source->attempt.number < job->attempt && job->checkpoint.attempt > 0 &&
			    copy_state_is_stored(task.copy.state);
	return task;
}

/* If the tasks do not all fit, the rest goes back on the stack. */
static void start_source_tasks(struct director *d, struct copy_item item, bool is_fresh)
{
	struct result_copies_state *state = d->result_copies;
	struct job_entry *entry = job_index_find(&d->jobs, item.job);
	struct result_source sources[STEPS_MAX];
	struct job job;

	if (entry && is_fresh)
		entry->copy_queued = false;
	if (!entry || !job_entry_is_committed(entry) ||
	    !file_need(d, entry, FILE_RESULTS).is_pinned || txn_read_job(d, entry, &job) != OK)
		return; /* a commit queues it again */
	uint32_t end = result_sources_list(&job, sources);

	if (item.kind == COPY_KIND_ONE_SOURCE && item.source < end)
		end = item.source + 1;
	schedule_audit(d);
	for (; item.source < end; item.source++) {
		struct copy_task task =
			task_for_source(d, &job, &sources[item.source], item.origin);
		/* A move that has failed may be retried, or have got a dependent. */
		const bool is_settled =
			task.copy.needed && !task.copy.is_spare &&
			!(is_move(entry) && copy_state_is_outstanding(task.copy.state));
		struct copy_item single = item;

		if ((is_settled && is_fresh) || find_task(state, task.copy.attempt))
			continue;
		if (state->task_count == COPY_TASKS_MAX) {
			copy_stack_push(is_fresh ? &state->fresh : &state->audit, item);
			return;
		}
		if (is_move(entry) && item.origin == COPY_ORIGIN_REQUEST)
			mark_awaited(d, &task);
		single.kind = COPY_KIND_ONE_SOURCE;
		add_task(d, &task, single);
	}
}

static struct copy_item pop_item(struct result_copies_state *state, const struct copy_stack *stack)
{
	if (stack == &state->fresh)
		return state->fresh.items[--state->fresh.count];
	if (stack == &state->audit)
		return state->audit.items[--state->audit.count];
	return copy_backlog_pop(&state->backlog, stack);
}

/* For the item on top of `stack`. */
static void start_tasks(struct director *d, const struct copy_stack *stack)
{
	struct result_copies_state *state = d->result_copies;
	const bool is_fresh = stack == &state->fresh;
	const struct copy_item item = pop_item(state, stack);

	if (!state->tasks)
		state->tasks = grow_resize(NULL, COPY_TASKS_MAX, sizeof(*state->tasks));
	if (item.kind == COPY_KIND_CHECKPOINT)
		start_checkpoint_task(d, item);
	else if (item.kind == COPY_KIND_OUTPUT)
		start_output_task(d, item);
	else
		start_source_tasks(d, item, is_fresh);
}

/* Tell the archive's move, its worker and its dependents of a task's outcome. */
static void follow_archive_outcome(struct director *d, struct job_entry *entry,
				   const struct copy_task *task, const struct result_copy *copy)
{
	/* After a success, the retry is under way until its record is committed. */
	if (entry->copy_retry == COPY_RETRY_QUEUED && !copy_state_is_stored(copy->state))
		entry->copy_retry = COPY_RETRY_FAILED;
	/* The worker takes its archive for copied, but that copy is now given up. */
	const bool is_given_up = result_copy_is_pinned(&task->copy) &&
				 (copy->state == COPY_NO_QUOTA || copy->state == COPY_DISK_FAILED);

	if (!copy_state_is_stored(copy->state) &&
	    (inputs_has_dependents(d, entry) ||
	     (is_given_up && file_need(d, entry, FILE_RESULTS).for_owner)))
		keep_requests_send_for_copy(d, copy);
	const struct worker_entry *worker = worker_table_find(&d->workers, copy->worker);

	if (copy->state == COPY_UNREACHABLE && worker && worker_entry_is_attached(worker))
		mark_dependents(d, entry); /* their reason may say that they wait for the worker */
}

static void finish_task(struct director *d, const struct copy_task *task,
			const struct copy_outcome *outcome)
{
	struct result_copies_state *state = d->result_copies;
	struct job_entry *entry = job_index_find(&d->jobs, task->copy.attempt.job);

	if (!entry || !copy_records_is_kept(d, entry, &task->copy))
		return;
	const bool is_output = attempt_is_output(task->copy.attempt);
	struct result_copy copy = copy_task_record(task, outcome);

	copy.needed = is_output || !copy_records_is_evictable(entry);
	copy.expires_us = task->copy.expires_us;
	if (outcome->may_improve) {
		push_copy(&state->delayed, copy.attempt, COPY_ORIGIN_REQUEST);
		state->delayed_us = min_u64(state->delayed_us, d->now_us + RETRY_PAUSE_US);
	}
	if (task->origin == COPY_ORIGIN_OUTDATED && copy_state_is_stored(copy.state))
		push_copy(&state->audit, copy.attempt, COPY_ORIGIN_AUDIT);
	if (!is_output)
		follow_archive_outcome(d, entry, task, &copy);
	if (copy.state == task->copy.state && task->copy.needed && !task->copy.is_spare)
		return;
	copy_records_stage_outcome(d, task, &copy);
	if (task->origin != COPY_ORIGIN_REQUEST)
		state->audit_token = pending_batches_current(&d->batches)->token;
}

static void finish_checkpoint_task(struct director *d, const struct copy_task *task,
				   const struct copy_outcome *outcome)
{
	checkpoints_finish_task(d, task, outcome);
	const struct pending_batch *newest = TAILQ_LAST_FAST(&d->batches.list, pending_batch, link);

	if (newest && task->replaced.size > 0 && copy_state_is_stored(outcome->state))
		copy_records_note_release(d, newest->token);
}

bool result_copies_retry_once(struct director *d, struct job_entry *entry, struct attempt attempt)
{
	/* A task that is under way may have begun before there was room. */
	if (entry->copy_retry == COPY_RETRY_NONE && !find_task(d->result_copies, attempt)) {
		entry->copy_retry = COPY_RETRY_QUEUED;
		queue_if_needed(d, entry);
	}
	return entry->copy_retry == COPY_RETRY_QUEUED || find_task(d->result_copies, attempt);
}

/* A job with several archives may be queued several times in a row. */
static bool is_repetition(struct copy_item item, struct copy_item previous)
{
	return item.kind == COPY_KIND_SOURCES && previous.kind == COPY_KIND_SOURCES &&
	       id_equal(item.job, previous.job);
}

/* Run the audits and retries that are due. */
static void result_copies_turn(struct director *d)
{
	struct result_copies_state *state = d->result_copies;

	if (!copy_records_may_stage(d))
		return;
	/* A routine audit does not restart a slow one, which would then never end. */
	if (d->now_us >= state->audit_us && !state->is_audit_wanted && awaits_audit(d))
		state->audit_us = d->now_us + AUDIT_PAUSE_US;
	if (d->now_us >= state->audit_us)
		begin_audit(d);
	if (d->now_us >= copy_records_sweep_due_us(d))
		(void)copy_records_sweep(d, drop_task);
	if (d->now_us < state->delayed_us)
		return;
	state->delayed_us = state->delayed.count == 0
				    ? UINT64_MAX
				    : d->now_us + RETRY_PAUSE_US +
					      state->delayed.count * RETRY_PAUSE_PER_COPY_US;
	if (has_audit_items(state))
		return;
	for (uint32_t i = 0; i < state->delayed.count; i++)
		if (i == 0 || !is_repetition(state->delayed.items[i], state->delayed.items[i - 1]))
			copy_stack_push(&state->audit, state->delayed.items[i]);
	state->delayed.count = 0;
}

/* New copies come first, but leave half of the tasks to an audit. */
static const struct copy_stack *next_stack(const struct result_copies_state *state)
{
	if (has_audit_items(state) && count_audit_tasks(state) < COPY_TASKS_MAX / 2)
		return &state->audit;
	if (state->fresh.count > 0)
		return &state->fresh;
	const struct copy_stack *held =
		copy_backlog_next(&state->backlog, state->tasks, state->task_count);

	return held ? held : &state->audit;
}

/* A task starts from the committed record, so its outcome would overwrite one that is staged. */
static bool can_start_task(const struct director *d)
{
	const struct result_copies_state *state = d->result_copies;
	const struct copy_stack *stack = next_stack(state);

	return state->task_count < COPY_TASKS_MAX && stack->count > 0 &&
	       !copy_records_are_staged(d, stack->items[stack->count - 1].job);
}

/* An idle worker stays while an input is copied, and after a failure until the next audit is done. */
static void keep_source(const struct director *d, struct worker_entry *worker, struct id job,
			enum copy_state state)
{
	const struct job_entry *entry = job_index_find(&d->jobs, job);
	const bool has_failed = state != COPY_PENDING && d->result_copies->audit_us != UINT64_MAX;
	const uint64_t from_us = has_failed ? d->result_copies->audit_us : d->now_us;

	if (!entry || !inputs_has_dependents(d, entry))
		return;
	worker->sole_results.needed_until_us =
		max_u64(worker->sole_results.needed_until_us, from_us + AUDIT_PAUSE_US);
	if (state != COPY_PENDING)
		worker->sole_results.uncopied_until_us = worker->sole_results.needed_until_us;
}

static bool may_be_queued(const struct result_copies_state *state, struct id worker)
{
	return state->fresh.count + state->audit.count > 0 ||
	       copy_backlog_find(&state->backlog, worker);
}

bool result_copies_may_read(const struct director *d, const struct worker_entry *worker)
{
	const struct result_copies_state *state = d->result_copies;

	for (uint32_t i = 0; i < state->task_count; i++)
		if (id_equal(state->tasks[i].copy.worker, worker->id))
			return true;
	return may_be_queued(state, worker->id);
}

bool result_copies_may_need(const struct director *d, const struct worker_entry *worker)
{
	return d->now_us < worker->sole_results.needed_until_us ||
	       may_be_queued(d->result_copies, worker->id);
}

struct copy_outcome result_copies_run_task(struct director *d, struct copy_task *task,
					   copy_lookup *lookup, void *context)
{
	const struct worker_entry *worker = worker_table_find(&d->workers, task->copy.worker);

	scheduler_records_enable(d);
	task->worker_removed = !worker || !worker->registered;
	task->is_scheduler_down =
		result_copy_is_pinned(&task->copy) && scheduler_records_any_down(d);
	copy_records_describe_usage(d, task);
	return lookup(context, task);
}

bool result_copies_is_on_director(const struct director *d, const struct result_copy *copy)
{
	return copy->blob.size > 0 &&
	       (!d->config.has_blob || d->config.has_blob(d->config.context, &copy->blob));
}

/* A leave may copy it as cache now, and each of the two tasks would restart the other's transfer. */
static bool is_for_released_output(const struct director *d, const struct copy_task *task)
{
	if (!attempt_is_output(task->copy.attempt))
		return false;
	const struct job_entry *entry = job_index_find(&d->jobs, task->copy.attempt.job);

	return !entry || !file_is_needed(d, entry, FILE_OUTPUT);
}

void result_copies_run_tasks(struct director *d, copy_lookup *lookup, void *context)
{
	struct result_copies_state *state = d->result_copies;

	for (uint32_t left = SWEEP_PER_TURN;
	     left > 0 && can_start_task(d) && copy_records_may_stage(d); left--)
		start_tasks(d, next_stack(state));
	for (uint32_t i = state->task_count; d->serving && i-- > 0;) {
		struct copy_task task = state->tasks[i];

		if (is_for_released_output(d, &task)) {
			state->tasks[i] = state->tasks[--state->task_count];
			continue;
		}
		struct worker_entry *worker = worker_table_find(&d->workers, task.copy.worker);
		const struct copy_outcome outcome =
			result_copies_run_task(d, &task, lookup, context);
		const bool is_routine_check = outcome.state == COPY_PENDING &&
					      !outcome.reads_worker && task.copy.needed &&
					      copy_state_is_stored(task.copy.state);

		if (worker && !copy_state_is_stored(outcome.state) && !is_routine_check &&
		    !attempt_is_output(task.copy.attempt))
			keep_source(d, worker, task.copy.attempt.job, outcome.state);
		if (outcome.state == COPY_PENDING)
			continue;
		state->tasks[i] = state->tasks[--state->task_count];
		if (task.copy.attempt.step & ATTEMPT_CHECKPOINT)
			finish_checkpoint_task(d, &task, &outcome);
		else
			finish_task(d, &task, &outcome);
	}
	state->running_count = d->serving ? state->task_count : 0;
}

uint64_t result_copies_deadline_us(const struct director *d)
{
	const struct result_copies_state *state = d->result_copies;

	/* The transfer of a dropped task ends only with a run that omits it. */
	if (state->running_count > (d->serving ? state->task_count : 0))
		return d->now_us;
	if (!copy_records_may_stage(d))
		return UINT64_MAX;
	if (can_start_task(d))
		return d->now_us;
	return min_u64(state->audit_us, min_u64(copy_records_sweep_due_us(d), state->delayed_us));
}

const struct director_module result_copies_module = {
	.state = MODULE_STATE(result_copies),
	.close = result_copies_fini,
	.start = result_copies_start,
	.turn = result_copies_turn,
	.deadline_us = result_copies_deadline_us,
};
