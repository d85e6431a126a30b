/* State changes of a single attempt: assigned, refused or lost. */
#include "sched/director/control/jobs/job_attempts.h"

#include <stdio.h>
#include <string.h>
#include <sys/param.h>

#include "core/base/must.h"
#include "core/base/text.h"
#include "sched/director/control/context.h"
#include "sched/director/control/jobs/accounting.h"
#include "sched/director/control/jobs/admission.h"
#include "sched/director/control/jobs/fences.h"
#include "sched/director/control/queue/given_back.h"
#include "sched/director/control/results/checkpoint_loss.h"
#include "sched/director/control/role/failover.h"
#include "sched/director/control/txn.h"
#include "sched/director/control/workers/failing_workers.h"
#include "sched/director/control/workers/leases.h"
#include "sched/director/control/workers/preassign.h"
#include "sched/director/control/workers/task_environment.h"
#include "sched/director/placement/fit.h"
#include "sched/director/placement/placement.h"
#include "sched/shared/job/arrays/row_files.h"
#include "sched/shared/job/gang.h"
#include "sched/shared/job/records/codec.h"
#include "sched/shared/proto/files/blob_parts.h"
#include "sched/shared/proto/messages/hook_order.h"

#define SUSPECT_UPLOADS_MAX 8u
#define TASK_REASON_MAX     110u /* what a multi-node job keeps of its task's reason */
#define HERE_REFUSAL_US     (UINT64_C(5) * 60 * 1000000)
#define HERE_CHECK_US       (HERE_REFUSAL_US / 5)

struct job_attempts_state {
	uint64_t backoff_check_us; /* earliest end of a worker's back-off; 0 if none */
	uint64_t here_check_us;    /* when refusals of `--here` are aged; 0 if none is recent */
	/* For director_take_suspect_upload(). Further ones have to be reported again. */
	struct blob_id suspect_uploads[SUSPECT_UPLOADS_MAX];
	uint32_t suspect_count;
};

/* Reset the timers when this node starts serving. */
static void job_attempts_reset(struct director *d)
{
	d->job_attempts->backoff_check_us = d->job_attempts->here_check_us = 0;
}

/* A restored job may have had further attempts after the backup. A worker that remembers one would
 * take a new attempt with the same number for a duplicate, so each generation has its own range. */
static void skip_forgotten_attempts(struct director *d, struct job *job)
{
	enum { ATTEMPTS_PER_GENERATION = 1000 };
	uint64_t submitted_us = job->submitted_us;

	if (failover_generation_origin(d)->restored_us == 0)
		return;
	if (job_is_element(job)) { /* it may have existed before, under the same id */
		struct job array;

		if (job_record_read(d->map, job->array_id, &array))
			submitted_us = array.submitted_us;
	}
	if (submitted_us < failover_generation_origin(d)->restored_us)
		job_skip_attempts(job, (uint32_t)(d->fence.epoch.generation - 1) *
					       ATTEMPTS_PER_GENERATION);
}

static void retry_here_site(const struct job_entry *entry, struct id worker)
{
	if (entry->flow)
		here_site_forget_if_old(entry->flow->job_class->site, worker);
}

struct pending_batch *job_attempts_assign(struct director *d, struct job_entry *entry,
					  struct worker_entry *worker, struct job *job)
{
	struct resource_set named;
	const struct job_size size = job_size_of(&job->spec, &named);

	retry_here_site(entry, worker->id);
	skip_forgotten_attempts(d, job);
	task_ports_skip_taken(d, worker, job);
	job_assign(job, worker->id, worker->boot, txn_stamp(d));
	job->devices = allocations_pick_devices(&worker->allocations, &worker->capacity, &size);
	if (job_size_exceeds(&size, &worker->capacity))
		job_explain(job, "runs alone on a worker that is too small: %.80s",
			    fit_too_small_reason(worker, &size).s);
	if (job->spec.always) {
		job->always.fence = fences_take(d);
		job->always.room = worker->id;
	}
	struct pending_batch *batch = txn_stage_job(d, entry, job);

	if (job->spec.always)
		fences_stage(d, batch);
	preassign_mark_if_full(d, entry);
	failing_workers_assigned(d, entry);
	if (job_entry_root(entry)->pending_submit)
		admission_accept(d, job_entry_root(entry)->pending_submit, batch);
	pending_batch_on_commit(batch, &(struct commit_action){.kind = ON_COMMIT_START_ATTEMPT,
							       .attempt = job_attempt(job)});
	leases_extend_for(d, entry);
	must(entry->is_always || worker->used_slots <= worker->slots + PREASSIGNED_MAX ||
	     worker->used_slots <= MAX(worker->finishing_slots, 1));
	return batch;
}

struct pending_batch *job_attempts_assign_gang(struct director *d, struct job_entry *entry,
					       struct job *job, struct parallel_step *tasks)
{
	skip_forgotten_attempts(d, job);
	if (job->spec.exec_options.image.reference[0] || job->spec.exec_options.here.len > 0)
		job->spec.exec_options.image.awaits_pulls = true;
	for (uint32_t rank = 0; rank < job_spec_task_count(&job->spec); rank++)
		retry_here_site(entry, tasks[rank].worker);
	task_ports_skip_taken(d, worker_table_find(&d->workers, tasks[0].worker), job);
	gang_assign(job, tasks, txn_stamp(d), txn_step_buffers(d));
	struct pending_batch *batch = txn_stage_job(d, entry, job);

	if (entry->pending_submit)
		admission_accept(d, entry->pending_submit, batch);
	pending_batch_on_commit(batch, &(struct commit_action){.kind = ON_COMMIT_START_STEPS,
							       .attempt = job_attempt(job)});
	for (const struct job_entry *task = entry->next_step; task; task = task->next_step) {
		leases_extend_for(d, task);
		failing_workers_assigned(d, task);
	}
	return batch;
}

void job_attempts_ack_on_commit(struct pending_batch *batch, struct attempt attempt,
				const struct peer *peer)
{
	struct commit_action action = {
		.kind = ON_COMMIT_ACK_REPORT, .attempt = attempt, .reply.peer = *peer};

	pending_batch_on_commit(batch, &action);
}

void job_attempts_count_loss(const struct director *d, struct job *job, enum attempt_cause cause)
{
	if (cause_rule(cause)->counts_as_lost)
		job_count_loss(job, d->config.max_lost_attempts);
}

void job_attempts_lose(struct director *d, struct job_entry *entry, enum job_loss scope,
		       const char *reason, bool confirmed_gone)
{
	struct job job;

	must(job_entry_is_committed(entry));
	if (job_entry_is_given_back(entry))
		return; /* it has not started, and its wait has an end of its own */
	if ((entry->on_lost == ON_LOST_HOLD && !confirmed_gone) ||
	    txn_read_job(d, entry, &job) != OK)
		return;
	if (!job_entry_is_preassigned(entry)) /* else the worker never saw it */
		job_attempts_count_loss(d, &job, ATTEMPT_LOST);
	job_mark_lost(&job, scope, reason, txn_stamp(d), &d->scratch.step_results);
	d->stats.lost++;
	(void)txn_stage_job(d, entry, &job);
}

void job_attempts_lose_result(struct director *d, struct job_entry *entry, enum job_loss scope,
			      const char *cause)
{
	char reason[JOB_REASON_MAX];

	snprintf(reason, sizeof(reason), "the attempt was lost on its worker%s%.80s",
		 cause[0] ? ": " : "", cause);
	job_attempts_lose(d, entry, scope, reason, true);
}

static void schedule_backoff_end(struct director *d, const struct worker_entry *worker)
{
	if (worker->backoff.until_us > d->now_us &&
	    (!d->job_attempts->backoff_check_us ||
	     worker->backoff.until_us < d->job_attempts->backoff_check_us))
		d->job_attempts->backoff_check_us = worker->backoff.until_us;
}

static bool is_about_input(const struct attempt_report *report)
{
	return report->code == REFUSAL_NO_ROOM || report->code == REFUSAL_LOST_INPUT ||
	       report->code == REFUSAL_DAMAGED_FILES;
}

/* A pack may have been wrong since its upload. If each attempt went to another worker, none would
 * fetch it again and tell a scheduler, and the owner's next upload would leave it out. */
static void suspect_upload(struct job_attempts_state *state, struct blob_id upload)
{
	if (blob_parts_have_heads(&upload) && state->suspect_count < SUSPECT_UPLOADS_MAX)
		state->suspect_uploads[state->suspect_count++] = upload;
}

/* The refusal does not say which file the worker could not get. */
static bool lacks_checkpoint(const struct job *job, const struct attempt_report *report)
{
	return checkpoint_is_relayed(&job->checkpoint) &&
	       (report->code == REFUSAL_UNSTARTED || report->code == REFUSAL_LOST_INPUT);
}

static bool is_failed_prolog(const struct attempt_report *report)
{
	return report->code == REFUSAL_WORKER_FAULT &&
	       report->end_reason == END_REASON_PROLOG_FAILED;
}

/* What makes the worker's backoff grow, or "". After a failed prolog the owner's jobs avoid the worker
 * instead, except those whose working directory it has. */
static const char *shortage_of(const struct job *job, const struct attempt_report *report)
{
	if (is_failed_prolog(report) && !job_workdir_exists(job))
		return "";
	return report->code == REFUSAL_WORKER_FAULT ? report->reason : "";
}

/* A failed prolog can end a multi-node job, so that reason names the worker to repair. */
static void describe_refusal(const struct job_entry *entry, const struct attempt_report *report,
			     bool was_lost, char reason[JOB_REASON_MAX])
{
	if (!was_lost && entry->worker && is_failed_prolog(report)) {
		snprintf(reason, JOB_REASON_MAX, "the prolog failed on %s", entry->worker->name);
		text_append(reason, JOB_REASON_MAX, "%s", report->reason + strlen(PROLOG_NAME));
		return;
	}
	snprintf(reason, JOB_REASON_MAX, "%s: %.100s",
		 was_lost ? "the attempt was lost" : "a worker refused it",
		 report->reason[0] ? report->reason : "no reason");
}

static void back_off(const struct director *d, struct job *job, const char *reason)
{
	job_start_again(job, 0, reason);
	if (job->state == JOB_SCHEDULED)
		job->due_us = d->wall_us + job_start_delay_us(job);
}

static const struct job_flow *flow_of(struct job_entry *entry, const struct job *job)
{
	return job_spec_is_gang(&job->spec) ? job_entry_root(entry)->flow : entry->flow;
}

/* Returns whether another worker may yet run the job. What was learnt before the job's submission never
 * ends it, because its user may have repaired that. */
static bool note_not_here(struct director *d, struct job_entry *entry, const struct job *job)
{
	const struct job_flow *flow = flow_of(entry, job);
	const struct job_entry *array =
		job_is_element(job) ? job_index_find(&d->jobs, job->array_id) : NULL;
	struct here_site *site = flow->job_class->site;

	if (!site || !entry->worker)
		return false;
	here_site_add_refusal(site, entry->worker, txn_stamp(d));
	if (!d->job_attempts->here_check_us)
		d->job_attempts->here_check_us = d->now_us + HERE_CHECK_US;
	if (!placement_has_untried_workers(&d->workers, flow))
		here_site_forget_before(site, array ? array->submitted_us : job->submitted_us);
	fair_queue_reconsider(&d->jobs.fair_queue);
	if (!job_spec_is_gang(&job->spec) && job_workdir_exists(job) &&
	    !job_step_has_own_placement(job, job->step))
		return false; /* its earlier steps tie it to this worker */
	const bool has_alternative = placement_has_untried_workers(&d->workers, flow);

	if (!has_alternative && job->spec.always) /* after its delay, it tries them all again */
		here_site_forget_before(site, UINT64_MAX);
	return has_alternative;
}

static void pass_on(struct job *job, const char *reason)
{
	job_requeue(job, reason);
	if (!job->is_step_view)
		job->end_reason = END_REASON_NOT_HERE;
}

/* Without its worker, so that nobody asks that for the job's output. */
static void fail_unstarted(struct director *d, struct job *job, const char *reason)
{
	if (job->state == JOB_EXECUTING && !job->is_step_view)
		job_requeue(job, reason);
	job_fail(job, reason, txn_stamp(d));
}

/* Writes their names, or their number if the names would take more than `room` bytes. */
static void list_refusers(const struct director *d, const struct here_site *site, size_t room,
			  char out[JOB_REASON_MAX])
{
	char name[NAME_MAX_LEN + 1];

	out[0] = '\0';
	for (uint32_t i = 0; i < site->count && strlen(out) <= room; i++) {
		const struct worker_entry *worker =
			worker_table_find(&d->workers, site->refusals[i].worker);

		text_append(out, JOB_REASON_MAX, "%s%s", i > 0 ? ", " : "",
			    worker ? worker_entry_name(worker, name) : "a removed worker");
	}
	if (strlen(out) > room)
		snprintf(out, JOB_REASON_MAX, "%u workers", site->count);
}

/* There is room for only one worker's cause. */
static void describe_not_here(const struct director *d, struct job_entry *entry,
			      const struct job *job, bool has_alternative, const char *cause,
			      char reason[JOB_REASON_MAX])
{
	static const char refused[] = " refused --here";
	const struct here_site *site = flow_of(entry, job)->job_class->site;
	char detail[JOB_REASON_MAX], name[NAME_MAX_LEN + 1] = "";

	snprintf(detail, sizeof(detail), ": on %.20s, %.76s",
		 entry->worker ? worker_entry_name(entry->worker, name) : name, cause);
	if (has_alternative) {
		snprintf(reason, JOB_REASON_MAX, "it tries another worker");
	} else if (site && site->count > 1) {
		const size_t taken = strlen(refused) + strlen(detail);

		list_refusers(d, site, TASK_REASON_MAX - MIN(taken, TASK_REASON_MAX), reason);
		text_append(reason, JOB_REASON_MAX, "%s", refused);
	} else {
		snprintf(reason, JOB_REASON_MAX, "%s for --here",
			 job_spec_is_gang(&job->spec) ? "too few workers" : "no worker");
	}
	text_append(reason, JOB_REASON_MAX, "%s", detail);
}

/* It counts against neither the job nor the worker. */
static void handle_not_here(struct director *d, struct job_entry *entry, struct job *job,
			    const struct attempt_report *report)
{
	const bool has_alternative = note_not_here(d, entry, job);
	char reason[JOB_REASON_MAX];

	describe_not_here(d, entry, job, has_alternative, report->reason, reason);
	job->was_given_back = has_alternative || job->state != JOB_EXECUTING;
	if (job->state == JOB_CANCELLING || job->state == JOB_ABORTING)
		job_mark_lost(job, JOB_LOSS_ATTEMPT, reason, txn_stamp(d),
			      &d->scratch.step_results);
	else if (has_alternative)
		pass_on(job, reason);
	else if (job->spec.always)
		back_off(d, job, reason);
	else
		fail_unstarted(d, job, reason);
}

void job_attempts_handle_refusal(struct director *d, struct job_entry *entry,
				 const struct attempt_report *report, const struct peer *peer)
{
	const bool was_lost = report->code == CODE_LOST || accounting_was_forgotten(entry, report);
	char reason[JOB_REASON_MAX];
	struct job job;

	if (txn_read_job(d, entry, &job) != OK)
		return;
	if (report->code == REFUSAL_NOT_HERE) {
		handle_not_here(d, entry, &job, report);
		job_attempts_ack_on_commit(txn_stage_job(d, entry, &job), report->attempt, peer);
		return;
	}
	/* One owner's input must not keep the other owners from the worker. */
	if (entry->worker && !is_about_input(report) && !lacks_checkpoint(&job, report)) {
		worker_entry_start_backoff(entry->worker, shortage_of(&job, report), d->now_us);
		schedule_backoff_end(d, entry->worker);
	}
	if (entry->worker && is_failed_prolog(report)) {
		worker_entry_add_refused_owner(entry->worker, entry->flow->submitter->owner->key);
		d->workers.version++;
	}
	if (report->code == REFUSAL_DAMAGED_FILES)
		suspect_upload(d->job_attempts, row_files_stored_upload(&job.spec));
	describe_refusal(entry, report, was_lost, reason);
	struct pending_batch *wait = given_back_begin_wait(d, entry, &job, report->code, reason);

	if (wait) {
		job_attempts_ack_on_commit(wait, report->attempt, peer);
		return;
	}
	/* A task that is being stopped may never have reached its worker. */
	job.was_given_back =
		!was_lost && (report->code == REFUSAL_WORKER_FAULT || job.state != JOB_EXECUTING);
	/* A new fetch repairs an accident. If the damage returns, the worker may be at fault. */
	if (report->code == REFUSAL_DAMAGED_FILES && job.rejections > 0)
		(void)failing_workers_observe_input_refusal(d, entry, &job);
	if (was_lost)
		job_attempts_count_loss(d, &job, ATTEMPT_LOST);
	else if (report->code == REFUSAL_NO_ROOM)
		job.rejections += !failing_workers_observe_input_refusal(d, entry, &job);
	else
		job.rejections += report->code != REFUSAL_WORKER_FAULT;
	if (!was_lost && lacks_checkpoint(&job, report) &&
	    checkpoint_loss_handle_refusal(d, entry, &job)) {
		job_attempts_ack_on_commit(txn_stage_job(d, entry, &job), report->attempt, peer);
		return;
	}
	if (was_lost || job.state == JOB_CANCELLING || job.state == JOB_ABORTING)
		job_mark_lost(&job,
			      report->code == REFUSAL_NO_WORKDIR ? JOB_LOSS_WORKER
								 : JOB_LOSS_ATTEMPT,
			      reason, txn_stamp(d), &d->scratch.step_results);
	else if (job.rejections >= JOB_REFUSALS_MAX && job.spec.always)
		back_off(d, &job, reason);
	else if (job.rejections >= JOB_REFUSALS_MAX)
		job_fail(&job, reason, txn_stamp(d));
	else if (report->code == REFUSAL_NO_WORKDIR)
		job_mark_lost(&job, JOB_LOSS_WORKER, reason, txn_stamp(d),
			      &d->scratch.step_results);
	else
		job_requeue(&job, reason);
	struct pending_batch *batch = txn_stage_job(d, entry, &job);
	job_attempts_ack_on_commit(batch, report->attempt, peer);
}

static uint64_t due_us(uint64_t check_us)
{
	return check_us ? check_us : UINT64_MAX;
}

static uint64_t job_attempts_deadline_us(const struct director *d)
{
	return MIN(due_us(d->job_attempts->backoff_check_us),
		   due_us(d->job_attempts->here_check_us));
}

/* A worker may have been repaired during a long sweep, or while a job waits for another. */
static void age_here_refusals(struct director *d)
{
	struct fair_queue *queue = &d->jobs.fair_queue;

	if (d->now_us < due_us(d->job_attempts->here_check_us))
		return;
	d->job_attempts->here_check_us = 0;
	if (!here_sites_age(&queue->sites, d->wall_us - MIN(d->wall_us, HERE_REFUSAL_US)))
		return;
	d->job_attempts->here_check_us = d->now_us + HERE_CHECK_US;
	fair_queue_reconsider(queue);
}

/* Make workers whose back-off has ended available again. */
static void expire_backoff(struct director *d)
{
	if (d->now_us < due_us(d->job_attempts->backoff_check_us))
		return;
	d->job_attempts->backoff_check_us = 0;
	for (uint32_t i = 0; i < d->workers.count; i++) {
		struct worker_entry *worker = d->workers.entries[i];

		if (!worker->backoff.is_active)
			continue;
		if (d->now_us >= worker->backoff.until_us)
			worker_entry_end_backoff(worker);
		else
			schedule_backoff_end(d, worker);
	}
}

static void job_attempts_turn(struct director *d)
{
	expire_backoff(d);
	age_here_refusals(d);
}

bool job_attempts_take_suspect_upload(struct director *d, struct blob_id *out)
{
	struct job_attempts_state *state = d->job_attempts;

	if (state->suspect_count == 0)
		return false;
	*out = state->suspect_uploads[--state->suspect_count];
	return true;
}

const struct director_module job_attempts_module = {
	.state = MODULE_STATE(job_attempts),
	.start = job_attempts_reset,
	.turn = job_attempts_turn,
	.deadline_us = job_attempts_deadline_us,
};
