/* Reading job records, and staging writes to the replicated state. */
#include "sched/director/control/txn.h"

#include <stdio.h>
#include <sys/param.h>

#include "core/base/must.h"
#include "sched/director/control/change_keys.h"
#include "sched/director/control/context.h"
#include "sched/director/control/jobs/accounting.h"
#include "sched/director/control/jobs/job_events.h"
#include "sched/director/control/results/output_terms.h"
#include "sched/director/control/results/result_terms.h"
#include "sched/director/model/audit.h"
#include "sched/shared/job/gang.h"
#include "sched/shared/job/records/codec.h"
#include "sched/shared/job/records/state_key.h"

#define BATCH_LINGER_US 10000u

struct txn_state {
	uint64_t applied_position; /* log position of the last applied batch */
	uint64_t last_sent_us;     /* when the last batch was proposed */
	uint64_t retry_us;         /* end of the back-off after a failed commit; 0 if none */
	bool last_commit_failed;

	uint64_t audit_evicted_us;    /* stamp of the last audit record staged for deletion */
	uint64_t audit_counted_us;    /* stamp of the last audit record in audit_count */
	uint64_t audit_last_position; /* highest that is staged or known to be in the map */
	uint64_t audit_once_us;       /* time of the record that txn_audit_once() has staged */
	uint32_t audit_count;         /* up to AUDIT_MAX */
};

/* Reset the back-off when this node starts serving. */
static void txn_start(struct director *d)
{
	d->txn->audit_counted_us = 0;
	d->txn->audit_count = 0;
	d->txn->audit_last_position = 0;
	d->txn->audit_once_us = 0;
	d->txn->retry_us = 0;
	d->txn->audit_evicted_us = 0;
}

void txn_set_applied_position(struct director *d, uint64_t position)
{
	d->txn->applied_position = position;
}

enum err txn_read_job(const struct director *d, const struct job_entry *entry, struct job *out)
{
	struct bytes value;

	const struct pending_submit *pending =
		entry->parent ? entry->parent->pending_submit : entry->pending_submit;

	if (pending)
		value = buffer_bytes(&pending->record);
	else if (!state_find(d->map, state_key_job(entry->id), &value))
		return ERR_NOT_FOUND;
	const struct job_entry *whole = entry->parent ? entry->parent : entry;
	enum err err =
		whole->is_unreadable ? job_decode(value, out) : job_decode_trusted(value, out);

	if (err == OK && entry->parent && !parallel_select_step(out, entry->step))
		err = ERR_NOT_FOUND;
	return err;
}

struct parallel_buffers txn_step_buffers(struct director *d)
{
	return (struct parallel_buffers){.step_results = &d->scratch.step_results,
					 .parallel_steps = &d->scratch.parallel_steps};
}

/* A confirmation or deletion of an array's results covers the elements up to the array's end. So
 * that must follow theirs and an earlier release, even after a rewind. */
static uint64_t earliest_array_end_us(const struct array_state *array)
{
	uint64_t end_us = MAX(array->results.confirmed_us, array->results.deleted_us) + 1;
	const struct job_entry *element;

	for (enum element_outcome kind = 0; kind < ELEMENT_OUTCOME_COUNT; kind++)
		TAILQ_FOREACH (element, &array->ended[kind].entries, link)
			end_us = MAX(end_us, element->ended_us);
	return end_us;
}

/* An array's retry, and the release of its results, cover the elements that ended before. Returns
 * `job`, or `copy` if a stamp from before a rewind would put those in the wrong order. */
static const struct job *keep_retry_order(const struct director *d, const struct job_entry *entry,
					  const struct job *job, struct job *copy)
{
	const struct array_state *array = job_index_parent_array(&d->jobs, entry);

	if (array && !entry->ended && job_state_is_ended(job->state)) {
		const uint64_t retried_us = job->state == JOB_DONE ? 0 : array->progress.retried_us;
		const uint64_t released_us =
			MAX(array->results.confirmed_us, array->results.deleted_us);

		if (job->ended_us >= retried_us && job->ended_us > released_us)
			return job;
		*copy = *job;
		copy->ended_us = MAX(retried_us, released_us + 1);
		return copy;
	}
	array = job_index_as_array(&d->jobs, entry);
	if (array && job_state_is_ended(job->state) && job->ended_us != entry->ended_us &&
	    job->spec.exec_options.files.download.len > 0) {
		*copy = *job;
		copy->ended_us = MAX(job->ended_us, earliest_array_end_us(array));
		return copy;
	}
	if (!array || job->progress.retried_us == array->progress.retried_us)
		return job;
	*copy = *job;
	copy->progress.retried_us = MAX(job->progress.retried_us, array->progress.retried_us + 1);
	TAILQ_FOREACH (entry, &array->ended[ELEMENT_FAILED].entries, link)
		copy->progress.retried_us = MAX(copy->progress.retried_us, entry->ended_us + 1);
	return copy;
}

/* `entry` is the job's own. `only_ended` may be NULL. */
static struct pending_batch *stage_record(struct director *d, struct job_entry *entry,
					  const struct job *job,
					  const struct parallel_step *only_ended)
{
	struct pending_batch *batch;
	struct job adjusted, with_term, with_output_term, accounted, announced;

	must(d->serving);
	must(entry->pending_token == 0);
	must(id_equal(entry->id, job->id));
	job = keep_retry_order(d, entry, job, &adjusted);
	job = result_terms_observe(d, entry, job, &with_term);
	job = output_terms_observe(d, entry, job, &with_output_term);
	job = accounting_observe(d, entry, job, only_ended, &accounted);
	job = job_events_observe(d, entry, job, &announced);
	buffer_clear(&d->scratch.record);
	must_ok(job_encode(job, &d->scratch.record));
	batch = pending_batches_with_space(&d->batches, d->scratch.record.len);
	stage_put(d, batch, state_key_job(job->id), buffer_bytes(&d->scratch.record));
	pending_batch_add_job(batch, job->id);
	accounting_stage(d, batch);
	job_events_stage(d, batch, job);
	if (only_ended) {
		job_index_stage_task_end(&d->jobs, entry, job, only_ended, batch->token);
		return batch;
	}
	job_index_set_pending(&d->jobs, entry, batch->token);
	job_index_update(&d->jobs, job);
	return batch;
}

struct pending_batch *txn_stage_job(struct director *d, struct job_entry *entry,
				    const struct job *job)
{
	struct job parent;

	if (!entry->parent)
		return stage_record(d, entry, job, NULL);
	/* A parallel step is stored inside its job's record. */
	entry = entry->parent;
	must(id_equal(entry->id, job->id));
	must_ok(txn_read_job(d, entry, &parent));
	(job_spec_is_gang(&job->spec) ? gang_merge_task : parallel_merge_step)(
		&parent, job, txn_stamp(d), txn_step_buffers(d));
	const bool aborts_tasks = job_spec_is_gang(&job->spec) && entry->state == JOB_EXECUTING;
	struct pending_batch *batch = stage_record(d, entry, &parent, NULL);

	if (aborts_tasks)
		txn_end_attempts_on_commit(batch, entry);
	return batch;
}

struct pending_batch *txn_stage_task_end(struct director *d, struct job_entry *entry,
					 const struct job *job,
					 const struct parallel_step *only_ended)
{
	return stage_record(d, entry, job, only_ended);
}

void txn_end_attempts_on_commit(struct pending_batch *batch, const struct job_entry *entry)
{
	for (entry = entry->next_step ? entry->next_step : entry; entry; entry = entry->next_step)
		if (entry->state == JOB_ABORTING || entry->state == JOB_CANCELLING)
			pending_batch_on_commit(
				batch,
				&(struct commit_action){.kind = ON_COMMIT_END_ATTEMPT,
							.attempt = job_entry_attempt(entry)});
}

void txn_reload_job(struct director *d, struct id id)
{
	struct job_entry *entry = job_index_find(&d->jobs, id);
	struct job job;

	if (entry && entry->pending_token)
		job_index_set_pending(&d->jobs, entry, 0);
	if (job_record_read(d->map, id, &job))
		job_index_update(&d->jobs, &job);
	else if (entry)
		job_index_remove(&d->jobs, entry);
}

/* A full log stays full, so a record is counted only once, unless it lies in the future and new
 * ones come before it. */
static bool is_audit_log_full(struct director *d)
{
	struct bytes value;

	if (d->txn->audit_count < AUDIT_MAX && d->txn->audit_counted_us >= txn_last_stamp(d)) {
		d->txn->audit_count = 0;
		d->txn->audit_counted_us = 0;
	}
	for (; d->txn->audit_count < AUDIT_MAX; d->txn->audit_count++)
		if (!state_log_next(d->map, STATE_AUDIT, &d->txn->audit_counted_us, &value))
			return false;
	return true;
}

/* The map does not show uncommitted evictions, so continue after the last one. */
static void evict_audit_record(struct director *d, struct pending_batch *batch)
{
	struct bytes value;

	if (!is_audit_log_full(d))
		return;
	if (!state_log_next(d->map, STATE_AUDIT, &d->txn->audit_evicted_us, &value)) {
		d->txn->audit_evicted_us =
			0; /* records from after a rewind come before the last one */
		return;
	}
	stage_delete(d, batch, audit_key(d->txn->audit_evicted_us));
}

static void stage_audit_record(struct director *d, struct pending_batch *batch,
			       struct audit_record *record, uint64_t time_us)
{
	const uint64_t last = audit_last_position(d->map, d->txn->audit_last_position);
	const uint64_t position = audit_place(record, time_us, last);

	d->txn->audit_last_position = MAX(last, position);
	stage_put(d, batch, audit_key(position), ENCODE_RECORD(d, audit_record_encode, record));
	evict_audit_record(d, batch);
}

void txn_audit(struct director *d, struct pending_batch *batch, const struct reply_target *request,
	       const char *action, const char *text)
{
	struct audit_record record = {.uid = request->caller.uid,
				      .node = id_is_none(request->peer.id) ? d->config.self
									   : request->peer.id};

	memcpy(record.owner, request->caller.name, sizeof(record.owner));
	snprintf(record.action, sizeof(record.action), "%s", action);
	snprintf(record.text, sizeof(record.text), "%s", text);
	stage_audit_record(d, batch, &record, txn_time(d));
}

void txn_audit_once(struct director *d, struct audit_record *record, uint64_t time_us)
{
	if (d->txn->audit_once_us == time_us || audit_may_have_recorded(d->map, time_us))
		return;
	d->txn->audit_once_us = time_us;
	stage_audit_record(d, pending_batches_current(&d->batches), record, time_us);
}

bool txn_has_capacity(const struct director *d)
{
	return d->batches.unsent_bytes < PENDING_BATCHES_MAX * BATCH_FLUSH_BYTES;
}

/* Group commit: while a batch is in flight, collect changes for the next, because a few large
 * batches cost far less than many small ones. The delay is bounded so that a slow disk or
 * distant voters do not make a client wait for two commits in a row. */
static bool is_lingering(const struct director *d)
{
	return d->batches.in_flight > 0 && d->now_us < d->txn->last_sent_us + BATCH_LINGER_US;
}

bool txn_is_blocked(const struct director *d)
{
	return d->txn->retry_us || d->batches.in_flight >= PENDING_BATCHES_MAX;
}

bool txn_may_flush(const struct director *d)
{
	return !txn_is_blocked(d) && !is_lingering(d);
}

/* Propose the unsent batches to the store, as far as the window allows. */
static void txn_flush(struct director *d)
{
	struct pending_batch *batch;

	while ((batch = pending_batches_next_unsent(&d->batches))) {
		struct notification notification = {
			.kind = NOTIFY_COMMIT,
			.batch = {.token = batch->token, .epoch = d->fence.epoch}};

		change_keys_stage(d, batch);
		usage_ledger_write_journal(&d->usage, &d->batches, batch);
		buffer_clear(&d->scratch.body);
		must_ok(batch_encode(&batch->batch, txn_last_stamp(d), &d->scratch.body));
		notification.batch.batch = buffer_bytes(&d->scratch.body);
		outbox_notify(d->outbox, &notification);
		pending_batches_mark_sent(&d->batches, batch);
		d->txn->last_sent_us = d->now_us;
	}
}

void txn_back_off(struct director *d)
{
	d->txn->retry_us = d->now_us + DIRECTOR_RETRY_MS * 1000u;
	d->txn->audit_once_us = 0;
	d->txn->audit_evicted_us = 0;
}

bool txn_expire_backoff(struct director *d)
{
	if (!d->txn->retry_us || d->now_us < d->txn->retry_us)
		return false;
	d->txn->retry_us = 0;
	return true;
}

uint64_t txn_deadline_us(const struct director *d)
{
	uint64_t deadline_us =
		is_lingering(d) ? d->txn->last_sent_us + BATCH_LINGER_US : UINT64_MAX;

	return d->txn->retry_us && d->txn->retry_us < deadline_us ? d->txn->retry_us : deadline_us;
}

uint64_t txn_applied_position(const struct director *d)
{
	return d->txn->applied_position;
}

bool txn_is_uncommitted(const struct director *d, uint64_t batch_token)
{
	const struct pending_batch *oldest = TAILQ_FIRST(&d->batches.list);

	return oldest && oldest->token <= batch_token;
}

bool txn_last_commit_failed(const struct director *d)
{
	return d->txn->last_commit_failed;
}

bool txn_is_backing_off(const struct director *d)
{
	return d->txn->retry_us > d->now_us;
}

void txn_note_outcome(struct director *d, bool is_committed)
{
	d->txn->last_commit_failed = !is_committed;
}

/* The store and the node's lifecycle take their turns after the director, and their notifications
 * may stage changes. */
static uint64_t txn_flush_deadline_us(const struct director *d)
{
	return d->batches.unsent_bytes > 0 ? d->now_us : UINT64_MAX;
}

/* Needs the workers. Unreadable records are logged, except in director_open(). */
static void txn_load_jobs(struct director *d)
{
	uint32_t unreadable = 0;

	job_index_load(&d->jobs, d->map, &unreadable);
	if (unreadable && d->outbox)
		outbox_log(d->outbox, LOG_LEVEL_ERROR, "ignoring unreadable job records: count=%u",
			   unreadable);

	/* The map has no batch timestamps, so resume after those in the newest records. */
	const struct job_entry *last_ended = job_list_last(&d->jobs.ended);
	const struct job_entry *last_active = job_list_last(&d->jobs.active);

	txn_observe_stamp(d, last_ended ? last_ended->ended_us : 0);
	txn_observe_stamp(d, last_active ? last_active->submitted_us : 0);
	for (uint32_t i = 0; i < d->workers.count; i++)
		txn_observe_stamp(d, d->workers.entries[i]->registered_us);
}

const struct director_module txn_module = {
	.state = MODULE_STATE(txn),
	.load = txn_load_jobs,
	.start = txn_start,
	.turn = txn_flush,
	.deadline_us = txn_flush_deadline_us,
};
