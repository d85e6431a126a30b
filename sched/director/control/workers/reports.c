/* Workers' reports about their attempts. */
#include "sched/director/control/workers/reports.h"

#include <stdio.h>
#include <stdlib.h>

#include "core/base/bytes_ops.h"
#include "core/base/must.h"
#include "sched/director/control/context.h"
#include "sched/director/control/jobs/accounting.h"
#include "sched/director/control/jobs/image_pin.h"
#include "sched/director/control/jobs/job_attempts.h"
#include "sched/director/control/jobs/job_watch.h"
#include "sched/director/control/jobs/steps.h"
#include "sched/director/control/queue/gangs.h"
#include "sched/director/control/queue/given_back.h"
#include "sched/director/control/queue/retry_waits.h"
#include "sched/director/control/results/checkpoints.h"
#include "sched/director/control/results/job_directories.h"
#include "sched/director/control/results/packing_pauses.h"
#include "sched/director/control/results/result_copies.h"
#include "sched/director/control/results/result_quota.h"
#include "sched/director/control/results/result_retention.h"
#include "sched/director/control/results/unread_output.h"
#include "sched/director/control/role/schema_upgrade.h"
#include "sched/director/control/workers/failing_workers.h"
#include "sched/director/control/workers/preassign.h"
#include "sched/director/control/workers/slot_limits.h"
#include "sched/director/control/workers/worker_admin.h"
#include "sched/director/control/workers/worker_command.h"
#include "sched/shared/proto/end_reason.h"

struct deferred_report {
	struct peer peer;
	struct id job; /* id_none once the report is recorded with an earlier one */
	struct buffer body;
};

struct reports_state {
	struct deferred_report deferred[DEFERRED_REPORTS_MAX]; /* in order of arrival */
	uint32_t deferred_count;
};

/* Leaves out what a job's record cannot hold at the state's level. */
static enum err decode_report(const struct director *d, struct bytes body,
			      struct attempt_report *out)
{
	const enum err err = attempt_report_decode(body, out);

	if (!schema_upgrade_reached(d, SCHEMA_OUTPUT_VERDICT))
		out->gaps = (struct output_gaps){0};
	if (err == OK && out->results_keep_s == KEEP_UNTIL_FETCHED &&
	    !schema_upgrade_reached(d, SCHEMA_TERMS))
		out->results_keep_s = TERM_S;
	if (err == OK && out->end_reason == END_REASON_SHORTAGE &&
	    !schema_upgrade_reached(d, SCHEMA_SHORTAGES))
		out->end_reason = END_REASON_OTHER;
	/* UPGRADE_FROM(0.6.0): it would take this reason for an error of the worker. */
	if (err == OK && out->end_reason == END_REASON_DATA_LOSS &&
	    !schema_upgrade_reached(d, SCHEMA_OUTPUT_VERDICT)) {
		out->end_reason = END_REASON_NONE;
		out->reason[0] = '\0';
	}
	return err;
}

static bool is_cancelled(const struct director *d, struct id job)
{
	const struct job_entry *entry = job_index_find(&d->jobs, job);

	return !entry || entry->state == JOB_CANCELLED || entry->state == JOB_ABORTED;
}

static void acknowledge(struct director *d, const struct peer *peer, struct attempt attempt,
			bool release_workdir)
{
	const struct job_entry *entry = job_index_find(&d->jobs, attempt.job);
	struct report_ack ack = {.fence = d->fence,
				 .attempt = attempt,
				 .release_workdir = release_workdir,
				 .keep_checkpoint = checkpoints_is_to_keep(d, attempt),
				 .is_job_cancelled = attempt.step == STEP_OF_QUESTION &&
						     is_cancelled(d, attempt.job),
				 .may_need_checkpoint = checkpoints_may_be_evicted(d, attempt),
				 .keep_output =
					 entry && file_is_needed(d, entry, FILE_MARKED_OUTPUT)};

	outbox_frame(d->outbox, peer, PURPOSE_RPC, FRAME_REPORT_ACK, 0,
		     ENCODE_BODY(d, report_ack_encode, &ack));
}

void reports_committed(struct director *d, const struct commit_action *action)
{
	const struct job_entry *entry = job_index_find(&d->jobs, action->attempt.job);

	acknowledge(d, &action->reply.peer, action->attempt,
		    entry && entry->has_workdir &&
			    (entry->state == JOB_DONE || entry->state == JOB_CANCELLED));
}

/* Read the whole job, if the entry is a task of a multi-node job. */
static bool read_gang(const struct director *d, const struct job_entry *entry, struct job *out)
{
	return entry && entry->parent && txn_read_job(d, entry->parent, out) == OK &&
	       job_spec_is_gang(&out->spec);
}

static void record_output(struct director *d, struct job *job, struct id worker,
			  const struct attempt_report *report)
{
	const uint64_t bytes = unread_output_record_report(d, job, worker, report);

	if (bytes > 0)
		result_quota_add_output(d, job, worker, bytes);
}

static void record_task_results(struct director *d, struct job_entry *root, struct job *job,
				const struct attempt_report *reports, const struct peer *peers,
				uint32_t count)
{
	for (uint32_t i = 0; i < count; i++) {
		result_retention_record_report(job, &reports[i]);
		job_directories_record_report(d, job, &reports[i]);
		result_quota_add_report(d, job, peers[i].id, &reports[i]);
		record_output(d, job, peers[i].id, &reports[i]);
	}
	struct pending_batch *batch = gangs_record_results(d, root, job, reports, count);

	for (uint32_t i = 0; i < count; i++)
		job_attempts_ack_on_commit(batch, reports[i].attempt, &peers[i]);
	d->stats.finished += count;
}

/* The other tasks of a multi-node job may have started their commands. A command can imitate this
 * report, so it is accounted like any failure, and keeps no other owner from the worker. */
static bool may_seek_room(const struct job *job, const struct attempt_report *report)
{
	return report->end_reason == END_REASON_NO_ROOM && job->state == JOB_EXECUTING &&
	       !job_spec_is_gang(&job->spec);
}

static void record_result(struct director *d, struct job_entry *entry,
			  const struct attempt_report *report, const struct peer *peer)
{
	struct pending_batch *batch;
	struct job job;

	if (gangs_result_is_independent(entry, report) && read_gang(d, entry, &job)) {
		record_task_results(d, entry->parent, &job, report, peer, 1);
		return;
	}
	if (txn_read_job(d, entry, &job) != OK)
		return;
	if (image_pin_intercept_report(d, entry, &job, report, peer))
		return;
	job.ran_alone = report->end_reason == END_REASON_SHORTAGE &&
			slot_limits_count_neighbours(entry) == 0;
	packing_pauses_observe_end(d, entry);
	job.failed_trial = failing_workers_observe(d, entry, &job, report);
	result_retention_record_report(&job, report);
	result_quota_add_report(d, &job, peer->id, report);
	record_output(d, &job, peer->id, report);
	retry_waits_observe_end(entry, may_seek_room(&job, report));
	if (may_seek_room(&job, report) && failing_workers_add_refuser(d, entry, &job)) {
		job_requeue(&job, report->reason);
		job_attempts_ack_on_commit(txn_stage_job(d, entry, &job), report->attempt, peer);
		return;
	}
	if (entry->parent && job_spec_is_gang(&job.spec))
		gangs_task_ended(d, entry);
	batch = entry->resolves_image ? image_pin_record(d, entry, &job, report)
				      : steps_finish_attempt(d, entry, &job, report);
	if (!batch)
		return;
	job_attempts_ack_on_commit(batch, report->attempt, peer);
	d->stats.finished++;
}

static bool is_drained(const struct attempt_report *report)
{
	return report->kind == REPORT_ENDED && end_reason_is_drained(report->end_reason);
}

static bool is_loss(const struct attempt_report *report)
{
	return report->kind == REPORT_ENDED &&
	       cause_of_failure(report->end_reason, report->code, report->signal) == ATTEMPT_LOST;
}

static const char *describe_drain(const struct job_entry *entry,
				  const struct attempt_report *report)
{
	if (report->end_reason == END_REASON_LEFT)
		return "left the cluster";
	return entry->is_always ? "went out of service" : "was drained and the deadline passed";
}

/* The deadline of a drain or a leave ended the attempt. If it had started, on_lost applies. Otherwise the job is
 * always requeued. */
static void record_drained(struct director *d, struct job_entry *entry,
			   const struct attempt_report *report, const struct peer *peer)
{
	char reason[JOB_REASON_MAX], name[NAME_MAX_LEN + 1];
	bool started = report->end_reason != END_REASON_DRAINED_UNSTARTED;
	struct job job;

	snprintf(reason, sizeof(reason), "worker %.64s %s", worker_entry_name(entry->worker, name),
		 describe_drain(entry, report));
	if (txn_read_job(d, entry, &job) != OK)
		return;
	result_retention_record_report(&job, report);
	result_quota_add_report(d, &job, peer->id, report);
	record_output(d, &job, peer->id, report);
	if (started) {
		job_attempts_count_loss(d, &job, ATTEMPT_DRAINED);
		job_mark_drained(&job, report, reason, txn_stamp(d), &d->scratch.step_results);
		job_directories_record_report(d, &job, report);
	} else {
		job_requeue(&job, reason);
	}
	d->stats.lost += started;
	job_attempts_ack_on_commit(txn_stage_job(d, entry, &job), report->attempt, peer);
}

/* A restarted agent may not know when the attempt started. Unless this director has heard it
 * before, the assignment's time stands in until the attempt ends. */
static void record_start(struct job_entry *entry, const struct attempt_report *report)
{
	if (report->started_wall_us != 0)
		entry->started_us = report->started_wall_us;
	else if (entry->started_us == 0)
		entry->started_us = entry->assigned_us;
}

/* A drain changes no job's state until the stopped task has reported. */
static bool drain_stops_other_task(const struct director *d, const struct job_entry *entry)
{
	if (!entry->parent)
		return false;
	for (const struct job_entry *task = entry->parent->next_step; task; task = task->next_step)
		if (task != entry && task->worker && !job_entry_command_has_ended(task) &&
		    worker_admin_drain_expired(d, task->worker))
			return true;
	return false;
}

/* Once a stop has been ordered, it may be what has ended the command. */
static void record_command_end(const struct director *d, struct job_entry *entry)
{
	if ((entry->state == JOB_EXECUTING || entry->state == JOB_STOPPING) &&
	    entry->ending == ENDING_NONE && !drain_stops_other_task(d, entry))
		ending_move(entry, ENDING_COMMAND_ENDED);
}

/* Send pre-assigned jobs into the slots that are now free. */
static void start_preassigned(struct director *d, struct worker_entry *worker)
{
	struct job_entry *entry;

	while ((entry = preassign_next(d, worker))) {
		worker_command_start(d, entry, false);
		if (job_entry_is_preassigned(entry))
			return;             /* it could not be sent */
		job_watch_notify(d, entry); /* it appeared queued until now */
	}
}

static void use_freed_slot(struct director *d, struct worker_entry *worker,
			   const struct attempt_report *report)
{
	preassign_record_duration(worker, report->ended_wall_us - report->started_wall_us);
	start_preassigned(d, worker);
}

static bool is_current_attempt(const struct job_entry *entry, const struct attempt_report *report)
{
	return entry && entry->worker && id_equal(entry->worker->id, report->node) &&
	       attempt_equal(job_entry_attempt(entry), report->attempt) &&
	       !job_entry_is_given_back(entry);
}

/* Handle a report about the entry's current attempt, from the worker it is assigned to. */
static void handle_current_attempt(struct director *d, struct job_entry *entry,
				   const struct attempt_report *report, const struct peer *peer)
{
	struct worker_entry *worker = entry->worker;

	if (report->kind == REPORT_REFUSED && peer->link != worker->peer.link &&
	    given_back_was_resumed(d, entry))
		return; /* it may be a delayed copy of the first refusal; a new one is repeated */
	if (report->kind != REPORT_REFUSED)
		delivery_acknowledge(entry);
	else if (job_entry_is_acknowledged(entry))
		delivery_move(entry, DELIVERY_UNCONFIRMED);
	if (job_entry_is_stale(entry))
		return; /* the worker resends it until an operator restores or discards the job */
	if (report->end_reason == END_REASON_SHORTAGE && !entry->has_vacated)
		slot_limits_observe_shortage(d, entry);
	if (checkpoints_delay_report(d, entry, report)) {
		entry->save_failure = report->save_failure & 3u;
		result_copies_queue_checkpoint(d, entry, entry->attempt);
		job_index_vacate(&d->jobs, entry);
		start_preassigned(d, worker);
		return;
	}
	if (is_drained(report) && (entry->state == JOB_EXECUTING || entry->state == JOB_STOPPING))
		record_drained(d, entry, report, peer);
	else if (is_loss(report) && report->end_reason == END_REASON_NO_RESULT)
		job_attempts_lose_result(d, entry, JOB_LOSS_ATTEMPT, report->reason);
	else if (is_loss(report))
		job_attempts_lose(d, entry, JOB_LOSS_ATTEMPT, report->reason, true);
	else if (report->kind == REPORT_ENDED)
		record_result(d, entry, report, peer);
	else if (report->kind == REPORT_REFUSED)
		job_attempts_handle_refusal(d, entry, report, peer);
	if (report->kind == REPORT_ENDED)
		use_freed_slot(d, worker, report);
}

/* The worker would resend the report only after two seconds. Parallel steps often end together. A
 * refusal is not spooled, so if the agent exits first, an attempt that never ran counts as lost. */
static bool is_worth_deferring(const struct job_entry *entry, const struct attempt_report *report)
{
	return report->kind == REPORT_REFUSED || (entry->parent && report->kind == REPORT_ENDED);
}

/* Copy a report until the pending batch for its job completes. If the queue is full the report is
 * dropped. */
static void defer_report(struct director *d, const struct peer *peer, struct id job,
			 struct bytes body)
{
	struct deferred_report *deferred = &d->reports->deferred[d->reports->deferred_count];

	if (d->reports->deferred_count == DEFERRED_REPORTS_MAX)
		return;
	d->reports->deferred_count++;
	deferred->peer = *peer;
	deferred->job = job;
	buffer_init(&deferred->body, FRAME_MAX);
	buffer_must_append(&deferred->body, body); /* it arrived in a frame */
}

void reports_handle(struct director *d, const struct peer *peer, struct bytes body)
{
	struct attempt_report report;

	if (decode_report(d, body, &report) != OK || !id_equal(report.node, peer->id))
		return;
	struct worker_entry *worker = worker_table_find(&d->workers, report.node);
	if (worker)
		worker_entry_record_contact(worker, d->now_us);
	if (worker && report.kind == REPORT_ENDED)
		worker_entry_forget_stuck_count(worker); /* until its next lease request */
	if (report.kind == REPORT_IDLE_WORKDIR && report.attempt.step == STEP_OF_QUESTION) {
		acknowledge(d, peer, report.attempt, false);
		return;
	}
	if (report.kind == REPORT_IDLE_WORKDIR) {
		bool known, release_workdir = steps_workdir_is_obsolete(d, report.attempt,
									report.node, &known);

		if (known)
			acknowledge(d, peer, report.attempt, release_workdir);
		return;
	}
	struct job_entry *entry = job_index_find_step(&d->jobs, report.attempt);
	const bool is_current = is_current_attempt(entry, &report);

	/* A start is not resent, so it counts even while a change to the job is being committed. */
	if (is_current && report.kind == REPORT_STARTED && job_state_is_assigned(entry->state))
		record_start(entry, &report);
	if (is_current && report.command_ended)
		record_command_end(d, entry);
	if (entry && !job_entry_is_committed(entry) && is_worth_deferring(entry, &report))
		defer_report(d, peer, entry->id, body);
	if (entry &&
	    (!job_entry_is_committed(entry) || d->batches.unsent_bytes > PENDING_BYTES_MAX))
		return; /* the worker resends it */
	if (worker && report.kind == REPORT_STARTED)
		worker_entry_reset_backoff_length(worker);
	if (is_current) {
		accounting_set_reports(d, &report, 1);
		handle_current_attempt(d, entry, &report, peer);
		accounting_set_reports(d, NULL, 0);
		return;
	}
	if (report.kind != REPORT_ENDED && report.kind != REPORT_REFUSED)
		return;
	/* The result is already recorded, or the attempt was given up. */
	acknowledge(d, peer, report.attempt, false);
}

/* --- Deferred reports --- */

/* Results of different tasks of one job. The reports borrow from the deferred ones. */
struct task_results {
	struct attempt_report reports[STEPS_MAX];
	struct peer peers[STEPS_MAX];
	uint32_t count;
	bool has_rank[STEPS_MAX];
};

/* The entry of the report's step, if handle_current_attempt() would record an independent result. */
static struct job_entry *find_independent_task(const struct director *d,
					       const struct attempt_report *report)
{
	struct job_entry *entry = job_index_find_step(&d->jobs, report->attempt);

	if (!is_current_attempt(entry, report) || !job_entry_is_committed(entry) ||
	    job_entry_is_stale(entry))
		return NULL;
	if (report->kind != REPORT_ENDED || is_drained(report) || is_loss(report))
		return NULL;
	if (!gangs_result_is_independent(entry, report) ||
	    checkpoints_delay_report(d, entry, report))
		return NULL;
	return entry;
}

/* Take the independent results of the first report's job. */
static void collect_results(struct director *d, struct deferred_report *deferred, uint32_t count,
			    struct task_results *out)
{
	const struct id job = deferred[0].job;

	for (uint32_t i = 0; i < count; i++) {
		struct attempt_report report;

		if (!id_equal(deferred[i].job, job))
			continue;
		must_ok(decode_report(d, buffer_bytes(&deferred[i].body), &report));
		struct job_entry *task = find_independent_task(d, &report);

		if (!task || out->has_rank[task->step])
			continue;
		delivery_acknowledge(task);
		out->has_rank[task->step] = true;
		out->peers[out->count] = deferred[i].peer;
		out->reports[out->count++] = report;
		deferred[i].job = id_none;
	}
}

/* If the first report is an independent result of a gang's task, record it with all others of that
 * gang. A change for each would cost the square of the number of tasks. */
static void record_results_together(struct director *d, struct deferred_report *deferred,
				    uint32_t count)
{
	struct attempt_report first;
	struct job job;

	must_ok(decode_report(d, buffer_bytes(&deferred[0].body), &first));
	const struct job_entry *task = find_independent_task(d, &first);

	if (d->batches.unsent_bytes > PENDING_BYTES_MAX || !read_gang(d, task, &job))
		return;
	struct task_results *results = must_calloc(1, sizeof(*results));

	collect_results(d, deferred, count, results);
	record_task_results(d, task->parent, &job, results->reports, results->peers,
			    results->count);
	for (uint32_t i = 0; i < results->count; i++)
		use_freed_slot(d, worker_table_find(&d->workers, results->reports[i].node),
			       &results->reports[i]);
	free(results);
}

void reports_process_deferred(struct director *d)
{
	const uint32_t count = d->reports->deferred_count;

	d->reports->deferred_count = 0; /* one that is deferred again takes a place already read */
	for (uint32_t i = 0; i < count; i++) {
		if (!id_is_none(d->reports->deferred[i].job))
			record_results_together(d, &d->reports->deferred[i], count - i);
		struct deferred_report deferred = d->reports->deferred[i];

		if (!id_is_none(deferred.job))
			reports_handle(d, &deferred.peer, buffer_bytes(&deferred.body));
		buffer_fini(&deferred.body);
	}
}

static void reports_drop_deferred(struct director *d)
{
	while (d->reports->deferred_count > 0)
		buffer_fini(&d->reports->deferred[--d->reports->deferred_count].body);
}

bool reports_are_deferred(const struct director *d)
{
	return d->reports->deferred_count > 0;
}

const struct director_module reports_module = {
	.state = MODULE_STATE(reports),
	.close = reports_drop_deferred,
	.stop = reports_drop_deferred,
};
