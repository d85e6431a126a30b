/* The director and a job's life beyond one attempt: the next step, the next try, what waits for its time or for the one
 * worker that has its directory; and what a person wants of a job. */
#include <stdio.h>
#include <string.h>

#include "core/base/must.h"
#include "core/base/text.h"
#include "sched/director/control/internal.h"

/* A clock that is set back by less is not looked at. */
#define CLOCK_SLACK_US UINT64_C(1000000)
/* Nobody tells us that the clock was set: while jobs wait for it we look this often. */
#define CLOCK_POLL_US UINT64_C(1000000)
/* What was meant to begin so long ago is a mistake, and no submit that waited for a director. */
#define START_TIME_PAST_MAX_US (GENERATED_KEY_TTL_S * UINT64_C(1000000))

/* --- what is taken on --- */

const char *admission_check_spec(const struct director *d, const struct job_spec *spec,
				 uint8_t *code)
{
	*code = EXIT_USAGE;
	if (spec->not_before_us && spec->not_before_us + START_TIME_PAST_MAX_US < d->wall_us)
		return "the time at which it is to begin has passed";
	*code = EXIT_NO_DIRECTOR;
	if ((job_spec_has_extensions(spec) && d->level.committed < SCHEMA_STEPS) ||
	    (job_spec_has_parallel_steps(spec) && d->level.committed < SCHEMA_PARALLEL_STEPS) ||
	    ((spec->dependencies.len > 0 || spec->array.step > 0) &&
	     d->level.committed < SCHEMA_ARRAYS))
		return "not all nodes run a version that knows this kind of job: upgrade them, "
		       "then try again";
	return NULL;
}

/* --- from one attempt to the next --- */

/* The worker that has just ended an attempt may be given the next one of the same job, even while it takes no others. */
static bool may_continue(const struct director *d, const struct worker_entry *worker)
{
	return failover_may_assign(d) && worker && worker_entry_is_reconciled(worker) &&
	       !worker_admin_drain_expired(d, worker);
}

struct pending_batch *steps_finish_attempt(struct director *d, struct job_entry *entry,
					   struct job *job, const struct attempt_report *report)
{
	struct worker_entry *worker = entry->worker;
	bool continues = job_finish_attempt(job, report, txn_stamp(d), &d->stepped);
	struct pending_batch *batch;

	if (continues && !may_continue(d, worker)) {
		job_requeue(job, "its next step waits for the worker");
		continues = false;
	}
	if (continues)
		job->worker_boot = worker->boot;
	if (job->state == JOB_SCHEDULED) /* not by our stamps, which never go back */
		job->due_us = d->wall_us + job_retry_backoff_us(job);
	batch = txn_stage_job(d, entry, job);
	if (continues)
		pending_batch_on_commit(batch,
					&(struct commit_action){.kind = ON_COMMIT_START_ATTEMPT,
								.subject = job->id,
								.attempt = job_attempt(job)});
	return batch;
}

bool steps_workdir_is_obsolete(const struct director *d, struct attempt run, struct id node,
			       bool *known)
{
	const struct job_entry *entry = job_index_find(&d->jobs, run.job);
	struct job job;

	*known = !entry || job_entry_is_committed(entry);
	if (!entry || !*known || txn_read_job(d, entry, &job) != OK)
		return *known;
	return job.state == JOB_DONE || job.state == JOB_CANCELLED ||
	       !id_equal(job.workdir_worker, node) || job.workdir_attempt != run.number;
}

/* --- every turn --- */

static bool txn_has_capacity(const struct director *d)
{
	return d->batches.unsent_bytes < PENDING_BATCHES_MAX * BATCH_FLUSH_BYTES;
}

static void release_scheduled(struct director *d, struct job_entry *entry)
{
	struct pending_batch *batch;
	struct job job;
	enum err err = txn_read_job(d, entry, &job);

	must(err == OK); /* what waits was read from the map */
	job_mark_due(&job);
	batch = txn_stage_job(d, entry, &job);
	if (job_entry_root(entry)->pending_submit)
		admission_accept(d, job_entry_root(entry)->pending_submit, batch);
}

/* It would wait for longer than it was meant to. */
static bool retry_delay_is_inflated(const struct director *d, const struct job_entry *entry)
{
	struct job job;

	return entry->is_retry && txn_read_job(d, entry, &job) == OK &&
	       job.due_us > d->wall_us + job_retry_backoff_us(&job) + CLOCK_SLACK_US;
}

void steps_job_settled(struct director *d, const struct job_entry *entry)
{
	dependency_index_mark_dirty(&d->jobs.dependencies, entry->id);
	if (entry->ended)
		dependency_index_job_ended(&d->jobs.dependencies, entry->id);
	if (job_index_as_array(&d->jobs, entry))
		array_index_mark_dirty(&d->jobs.arrays, job_index_as_array(&d->jobs, entry));
	for (entry = entry->next_step ? entry->next_step : entry; entry; entry = entry->next_step)
		if (entry->state == JOB_SCHEDULED && retry_delay_is_inflated(d, entry))
			d->ahead_us = UINT64_MAX; /* it was set back while this was on its way */
}

/* The clock was set back, or ours is behind that of the director before: who waits for the next try of a step goes on at
 * once, for one a little early harms nobody. */
static void check_clock_jump(struct director *d)
{
	uint64_t offset_us = d->wall_us > d->now_us ? d->wall_us - d->now_us : 0;
	bool jumped_back = offset_us + CLOCK_SLACK_US < d->ahead_us;

	d->ahead_us = offset_us;
	for (uint32_t i = d->jobs.timers.count; jumped_back && i > 0; i--) {
		struct job_entry *entry = job_entry_from_timer(d->jobs.timers.nodes[i]);

		if (retry_delay_is_inflated(d, entry)) {
			release_scheduled(d, entry);
			i = d->jobs.timers.count + 1; /* the heap has moved */
		}
	}
}

static bool worker_is_lost(const struct director *d, const struct worker_entry *worker)
{
	return worker_admin_drain_expired(d, worker) ||
	       (!worker->attached &&
		d->now_us >= worker_entry_lease_expiry_us(worker, d->config.lease_ms));
}

/* Whoever waits for a worker that is lost: `on_lost` decides. */
static void lose_pinned_jobs(struct director *d, struct worker_entry *worker)
{
	char name[NAME_MAX_LEN + 1], reason[JOB_REASON_MAX];
	struct queue_node *next;

	snprintf(reason, sizeof(reason), "worker %.64s was lost, and its directory with it",
		 worker_entry_name(worker, name));
	for (struct queue_node *node = worker_entry_first_pinned(worker); node; node = next) {
		struct job_entry *entry = (struct job_entry *)node;
		struct job job;

		next = job_queue_next(worker->pinned_jobs, node);
		while (next && ((struct job_entry *)next)->parent == entry->parent && entry->parent)
			next = job_queue_next(worker->pinned_jobs, next); /* they go as one */
		if (entry->on_lost == ON_LOST_HOLD || txn_read_job(d, entry, &job) != OK)
			continue;
		job_mark_lost(&job, JOB_LOSS_WORKER, reason, txn_stamp(d), &d->stepped);
		(void)txn_stage_job(d, entry, &job);
	}
}

const char *pinned_reason(const struct director *d, const struct job_entry *entry,
			  char out[REASON_TEXT_MAX])
{
	const struct worker_entry *worker = worker_table_find(&d->workers, entry->worker_id);
	const char *obstacle =
		worker ? worker_entry_reject_reason(&d->workers, worker) : "not known";
	char name[NAME_MAX_LEN + 1];

	snprintf(out, REASON_TEXT_MAX, "worker %s, which has its directory, is %s",
		 worker ? worker_entry_name(worker, name) : "",
		 obstacle ? obstacle : "free: its turn comes next");
	return out;
}

/* The limits of groups hold for who comes back, too. */
static bool groups_have_capacity(const struct director *d, const struct queue_node *node)
{
	return !worker_group_is_full(((const struct job_entry *)node)->flow->job_class->group) &&
	       !worker_group_is_full(d->workers.groups[0]);
}

/* Jobs that go on where their directory is: they come before all others there. */
static void assign_pinned_jobs(struct director *d)
{
	struct worker_entry **at = &d->workers.pinned, *worker;

	while ((worker = *at)) {
		struct queue_node *first;

		while ((first = worker_entry_first_pinned(worker)) && failover_may_assign(d) &&
		       groups_have_capacity(d, first) &&
		       worker_entry_can_run_pinned(&d->workers, worker) &&
		       !worker_admin_drain_expired(d, worker) && txn_has_capacity(d)) {
			struct job_entry *entry = (struct job_entry *)first;
			struct job job;
			enum err err = txn_read_job(d, entry, &job);

			must(err == OK);
			(void)attempts_assign(d, entry, worker, &job);
		}
		if (first && worker_is_lost(d, worker))
			lose_pinned_jobs(d, worker);
		if (worker_entry_first_pinned(worker)) {
			at = &worker->pinned_next;
			continue;
		}
		*at = worker->pinned_next;
		worker->in_pinned_list = false;
	}
}

void steps_turn(struct director *d)
{
	struct timer_node *timer;

	check_clock_jump(d);
	while ((timer = timer_heap_first(&d->jobs.timers)) && timer->due_us <= d->wall_us &&
	       txn_has_capacity(d))
		release_scheduled(d, job_entry_from_timer(timer));
	assign_pinned_jobs(d);
}

uint64_t steps_deadline_us(const struct director *d)
{
	const struct timer_node *timer = timer_heap_first(&d->jobs.timers);
	uint64_t deadline_us = UINT64_MAX;

	if (timer)
		deadline_us = d->now_us + (timer->due_us <= d->wall_us ? 0
					   : timer->due_us - d->wall_us > CLOCK_POLL_US
						   ? CLOCK_POLL_US
						   : timer->due_us - d->wall_us);
	for (const struct worker_entry *worker = d->workers.pinned; worker;
	     worker = worker->pinned_next) {
		uint64_t expiry_us = worker_entry_lease_expiry_us(worker, d->config.lease_ms);

		if (worker_entry_first_pinned(worker) && !worker->attached &&
		    expiry_us > d->now_us && expiry_us < deadline_us)
			deadline_us = expiry_us;
	}
	return deadline_us;
}

/* --- what a person wants --- */

/* By its name, or its number from 1; none: the current one. The number of steps when there is none of that name. */
static uint32_t find_step(const struct job *job, const char *name)
{
	uint32_t count = job_spec_step_count(&job->spec), number;

	if (!name[0])
		return job->step;
	for (uint32_t i = 0; i < count; i++) {
		struct job_step step = job_spec_step(&job->spec, i);

		if (strcmp(step.name, name) == 0)
			return i;
	}
	return text_to_u32(name, &number) == OK && number > 0 && number <= count ? number - 1
										 : count;
}

static const char *skip_step(struct director *d, struct job *job, const char *name)
{
	uint32_t step = find_step(job, name);

	if (step == job_spec_step_count(&job->spec))
		return "the job has no such step: see `witan job show`";
	if (job->parallel_steps.len == 0)
		return job_skip(job, step, txn_stamp(d), &d->stepped);
	if (!name[0])
		return "several of its steps are under way: say which";
	return parallel_skip_step(job, step, txn_stamp(d), txn_step_buffers(d));
}

/* Where its steps share a directory it would wait in vain. */
static bool workdir_is_lost(const struct director *d, const struct job *job)
{
	const struct worker_entry *worker = worker_table_find(&d->workers, job->workdir_worker);

	if (id_is_none(job->workdir_worker) || job->spec.on_lost == ON_LOST_HOLD)
		return job_workdir_is_lost(job);
	return !worker || worker_is_lost(d, worker);
}

void steps_retry_job(struct director *d, struct job *job)
{
	if (workdir_is_lost(d, job))
		job_reset_steps(job, &d->stepped);
	if (job->parallel_steps.len > 0)
		parallel_apply_action(job, JOB_ACTION_RETRY, txn_stamp(d), txn_step_buffers(d));
	else
		job_retry(job);
	if (job_is_array(job))
		job->progress.retried_us = txn_stamp(d);
}

/* A sentence when it can not be. */
static const char *apply_action(struct director *d, struct job *job,
				const struct job_action_request *args)
{
	if (args->action == JOB_ACTION_SKIP)
		return skip_step(d, job, args->step);
	if (args->action == JOB_ACTION_RETRY) {
		steps_retry_job(d, job);
		return NULL;
	}
	if (job->parallel_steps.len > 0) {
		parallel_apply_action(job, args->action, txn_stamp(d), txn_step_buffers(d));
		return NULL;
	}
	switch (args->action) {
	case JOB_ACTION_STOP:
		job_stop(job);
		break;
	case JOB_ACTION_ABORT:
		job_abort(job);
		break;
	case JOB_ACTION_RESUME:
		job_resume(job);
		break;
	case JOB_ACTION_ARCHIVE:
		job_archive(job);
		break;
	case JOB_ACTION_RETRY:
	case JOB_ACTION_SKIP:
	case JOB_ACTION_CANCEL:
	case JOB_ACTION_COUNT:
		must(false); /* done elsewhere */
	}
	return NULL;
}

void attempts_cancel_on_commit(struct pending_batch *batch, const struct job_entry *entry)
{
	for (entry = entry->next_step ? entry->next_step : entry; entry; entry = entry->next_step)
		if (entry->state == JOB_ABORTING || entry->state == JOB_CANCELLING)
			pending_batch_on_commit(
				batch,
				&(struct commit_action){.kind = ON_COMMIT_END_ATTEMPT,
							.subject = entry->id,
							.attempt = job_entry_attempt(entry)});
}

void run_action(struct director *d, struct job_entry *entry, const struct job_action_request *args,
		const struct reply_target *reply, struct outbox *outbox)
{
	struct pending_batch *batch;
	char text[REASON_TEXT_MAX];
	const char *reason, *unreachable, *array_refusal;
	struct job job;

	must(job_entry_is_committed(entry));
	if (txn_read_job(d, entry, &job) != OK) {
		reply_refuse(d, reply, EXIT_ERROR, "the job is no longer known", outbox);
		return;
	}
	reason = job_action_check(args->action, job.state);
	unreachable = reason && reason[0] ? NULL : wait_reason_unreachable(d, entry, text);
	reason = unreachable ? unreachable : reason; /* who knows whether it is so already */
	array_refusal = check_array_action(d, entry, &job, args->action);
	reason = array_refusal ? array_refusal : reason;
	if (reason && !reason[0]) {
		reply_send(outbox, reply, EXIT_OK, (struct bytes){0}, "");
		return;
	}
	reason = reason ? reason : check_element_action(d, entry, args->action);
	if (!reason)
		reason = apply_action(d, &job, args);
	if (reason) {
		reply_refuse(d, reply, EXIT_ERROR, reason, outbox);
		return;
	}
	batch = txn_stage_job(d, entry, &job);
	pending_batch_on_commit(batch, &(struct commit_action){.kind = ON_COMMIT_REPLY_OK,
							       .subject = job.id,
							       .reply = *reply});
	attempts_cancel_on_commit(batch, entry);
}

void rpc_handle_job_action(struct director *d, const struct rpc_request *request,
			   const struct reply_target *reply, struct outbox *outbox)
{
	struct job_action_request args;
	struct job_entry *entry;

	if (job_action_request_decode(request->arguments, &args) != OK ||
	    args.action == JOB_ACTION_CANCEL) {
		reply_refuse(d, reply, EXIT_USAGE, "the question can not be read", outbox);
		return;
	}
	if (d->level.committed < SCHEMA_STEPS) {
		reply_refuse(
			d, reply, EXIT_NO_DIRECTOR,
			"not all nodes run a version that knows this: upgrade them, then try again",
			outbox);
		return;
	}
	entry = job_lookup(d, args.prefix, reply, outbox);
	if (entry && job_entry_is_committed(entry))
		run_action(d, entry, &args, reply, outbox);
	else if (entry)
		deferred_actions_add(d, entry, &args, reply, outbox);
}
