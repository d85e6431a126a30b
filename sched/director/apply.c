/* The director and the state: what it reads of the map, what it stages into batches, and what happens when they are
 * committed, applied or lost.
 *
 *   stage -> NOTIFY_COMMIT -> NOTIFY_APPLIED (the ledger takes it over) -> NOTIFY_COMMITTED ok: promises are kept
 *                                                                   -> anything else: as if it had not been staged;
 *                                                                      should it be applied after all, APPLIED tells */
#include <stdlib.h>
#include <string.h>

#include "core/base/must.h"
#include "sched/director/control/internal.h"

#define UPGRADE_WAIT_US UINT64_C(5000000)

static void txn_observe_stamp(struct director *d, uint64_t stamp_us)
{
	if (stamp_us > d->stamp_us)
		d->stamp_us = stamp_us;
}

/* Everything derived from the map, read anew. */
void apply_load_state(struct director *d, struct outbox *outbox)
{
	struct state_key first = {.data = "worker/", .len = 7};
	struct bytes key = state_key_bytes(&first), value, name;
	uint32_t unreadable = 0;

	for (uint32_t i = 0; i < d->workers.count; i++) {
		d->workers.entries[i]->registered = false; /* unless a row says so */
		d->workers.entries[i]->admin = (struct worker_admin_state){0};
	}
	while (kv_next(d->map, key, &key, &value) == OK &&
	       state_key_kind(key, &name) == STATE_WORKER)
		worker_registry_apply(d, name, value);
	group_records_load(d);
	failover_load(d);
	job_index_load(&d->jobs, d->map, &unreadable);
	d->said->class_number = 0; /* all classes are made anew */
	txn_observe_stamp(d, d->jobs.ended.newest ? d->jobs.ended.newest->ended_us : 0);
	txn_observe_stamp(d, d->jobs.active.newest ? d->jobs.active.newest->submitted_us : 0);
	for (uint32_t i = 0; i < d->workers.count; i++)
		txn_observe_stamp(d, d->workers.entries[i]->registered_us);
	if (unreadable && outbox)
		outbox_log(outbox, LOG_LEVEL_ERROR,
			   "job records could not be read and were left alone: count=%u",
			   unreadable);
}

void txn_reload_job(struct director *d, struct id id)
{
	struct state_key key = state_key_job(id);
	struct job_entry *entry = job_index_find(&d->jobs, id);
	struct bytes value;
	struct job job;

	if (entry && entry->pending_token)
		job_index_set_pending(&d->jobs, entry, 0);
	if (kv_get(d->map, state_key_bytes(&key), &value) == OK && job_decode(value, &job) == OK)
		job_index_update(&d->jobs, &job);
	else if (entry)
		job_index_remove(&d->jobs, entry);
}

uint64_t txn_stamp(struct director *d)
{
	d->stamp_us = d->wall_us > d->stamp_us ? d->wall_us : d->stamp_us + 1;
	return d->stamp_us;
}

enum err txn_read_job(const struct director *d, const struct job_entry *entry, struct job *out)
{
	struct state_key key = state_key_job(entry->id);
	struct bytes value;

	const struct pending_submit *pending =
		entry->parent ? entry->parent->pending_submit : entry->pending_submit;
	enum err err;

	if (pending)
		value = buffer_bytes(&pending->record);
	else if (kv_get(d->map, state_key_bytes(&key), &value) != OK)
		return ERR_NOT_FOUND;
	err = job_decode(value, out);
	if (err == OK && entry->parent && !parallel_select_step(out, entry->step))
		err = ERR_NOT_FOUND;
	return err;
}

struct parallel_buffers txn_step_buffers(struct director *d)
{
	return (struct parallel_buffers){.step_results = &d->stepped,
					 .parallel_steps = &d->strands};
}

struct pending_batch *txn_stage_job(struct director *d, struct job_entry *entry,
				    const struct job *job)
{
	struct state_key key = state_key_job(job->id);
	struct pending_batch *batch = pending_batches_current(&d->batches);
	struct job parent;
	enum err err;

	must(d->serving);
	must(entry->pending_token == 0);
	must(id_equal(entry->id, job->id));
	if (entry->parent) { /* the job follows its step */
		entry = entry->parent;
		err = txn_read_job(d, entry, &parent);
		must(err == OK);
		parallel_merge_step(&parent, job, txn_stamp(d), txn_step_buffers(d));
		job = &parent;
	}
	buffer_clear(&d->record);
	err = job_encode(job, &d->record);
	must(err == OK);
	pending_batch_put(&d->batches, batch, state_key_bytes(&key), buffer_bytes(&d->record));
	pending_batch_add_job(batch, job->id);
	job_index_set_pending(&d->jobs, entry, batch->token);
	job_index_update(&d->jobs, job);
	return batch;
}

uint64_t job_watch_version(const struct director *d, const struct job_entry *entry,
			   const struct job *job)
{
	return job_cursor(job, job_entry_is_unknown(entry),
			  job->state == JOB_QUEUED && !failover_may_assign(d));
}

void job_watch_notify(struct director *d, const struct job_entry *entry, struct outbox *outbox)
{
	struct waiter *waiter;
	struct job job;

	entry = entry->parent ? entry->parent : entry;
	if (!waiters_has(&d->waiters, entry->id) || txn_read_job(d, entry, &job) != OK)
		return;
	while ((waiter = waiters_take_changed(&d->waiters, entry->id,
					      job_watch_version(d, entry, &job)))) {
		job_watch_send_status(d, entry, &waiter->reply, outbox);
		free(waiter);
	}
}

/* --- batches --- */

static void run_commit_action(struct director *d, const struct commit_action *action,
			      struct outbox *outbox)
{
	struct job_entry *entry = job_index_find_step(&d->jobs, action->attempt);

	switch (action->kind) {
	case ON_COMMIT_REPLY_SUBMITTED:
		rpc_submit_committed(d, action, outbox);
		break;
	case ON_COMMIT_REPLY_OK:
		reply_send(outbox, &action->reply, EXIT_OK, (struct bytes){0}, "");
		break;
	case ON_COMMIT_START_ATTEMPT:
		if (entry && attempt_equal(job_entry_attempt(entry), action->attempt))
			worker_command_start(d, entry, outbox);
		break;
	case ON_COMMIT_END_ATTEMPT:
		if (entry && attempt_equal(job_entry_attempt(entry), action->attempt))
			worker_command_cancel(d, entry, false, outbox);
		break;
	case ON_COMMIT_ACK_REPORT:
		reports_committed(d, action, outbox);
		break;
	case ON_COMMIT_ACK_ATTACH:
		worker_registry_batch_done(d, action->subject, true);
		attach_registration_committed(d, action, outbox);
		break;
	case ON_COMMIT_WORKER_UPDATED:
	case ON_COMMIT_GRANT_GRACE:
		rpc_workers_committed(d, action, outbox);
		break;
	case ON_COMMIT_START_DRILL:
		rpc_drill_committed(d, action, outbox);
		break;
	case ON_COMMIT_ROLE_RECORDED:
	case ON_COMMIT_HAND_OVER:
		failover_committed(d, action, outbox);
		break;
	}
}

static void complete_batch(struct director *d, struct pending_batch *batch, uint64_t position,
			   struct outbox *outbox)
{
	must(position <= d->position); /* the store tells APPLIED of our own batch first */
	for (uint32_t i = 0; i < batch->job_count; i++) {
		struct job_entry *entry = job_index_find(&d->jobs, batch->jobs[i]);

		if (!entry || entry->pending_token != batch->token)
			continue;
		job_index_set_pending(&d->jobs, entry, 0);
		steps_job_settled(d, entry);
	}
	for (uint32_t i = 0; i < batch->action_count; i++)
		run_commit_action(d, &batch->actions[i], outbox);
	for (uint32_t i = 0; i < batch->job_count; i++) {
		const struct job_entry *entry = job_index_find(&d->jobs, batch->jobs[i]);

		if (entry)
			job_watch_notify(d, entry, outbox);
	}
}

static void abort_commit_action(struct director *d, const struct commit_action *action,
				struct outbox *outbox)
{
	struct worker_entry *worker;

	switch (action->kind) {
	case ON_COMMIT_WORKER_UPDATED:
		worker_registry_batch_done(d, action->subject, false);
		if (action->reply.request_id == 0)
			break;
		/* fall through */
	case ON_COMMIT_REPLY_SUBMITTED:
	case ON_COMMIT_REPLY_OK:
	case ON_COMMIT_START_DRILL:
		reply_send(outbox, &action->reply, EXIT_NO_DIRECTOR, (struct bytes){0},
			   "the commit's outcome is not known: ask again");
		break;
	case ON_COMMIT_ACK_ATTACH:
		worker = worker_table_find(&d->workers, action->subject);
		if (worker)
			worker_entry_detach(worker);
		worker_registry_batch_done(d, action->subject, false);
		break;
	case ON_COMMIT_GRANT_GRACE:
		worker_registry_batch_done(d, action->subject, false);
		break;
	case ON_COMMIT_ROLE_RECORDED:
	case ON_COMMIT_HAND_OVER:
		failover_rolled_back(d, action);
		break;
	case ON_COMMIT_START_ATTEMPT:
	case ON_COMMIT_END_ATTEMPT:
	case ON_COMMIT_ACK_REPORT:
		break; /* workers repeat what is not acknowledged; orders are decided anew */
	}
}

/* What the batch would have changed is as the map has it. Should it be applied after all, APPLIED tells. */
void commit_roll_back(struct director *d, struct pending_batch *batch, struct outbox *outbox)
{
	for (uint32_t i = 0; i < batch->action_count; i++)
		abort_commit_action(d, &batch->actions[i], outbox);
	for (uint32_t i = 0; i < batch->job_count; i++) {
		struct job_entry *entry = job_index_find(&d->jobs, batch->jobs[i]);

		if (!entry || entry->pending_token != batch->token)
			continue;
		admission_drop_pending(d, entry->id);
		txn_reload_job(d, entry->id);
	}
	d->stats.rolled_back++;
}

void commit_handle_result(struct director *d, const struct notification *notification,
			  struct outbox *outbox)
{
	struct pending_batch *batch = pending_batches_take(&d->batches, notification->batch.token);

	if (!batch)
		return;
	if (notification->batch.err == OK) {
		complete_batch(d, batch, notification->batch.position, outbox);
	} else {
		next_runs_batch_failed(&d->next_runs, batch->token);
		commit_roll_back(d, batch, outbox);
		d->retry_us = d->now_us + DIRECTOR_RETRY_MS * 1000u;
		outbox_log(outbox, LOG_LEVEL_WARN,
			   "batch was not committed, deciding anew: why=\"%s\" jobs=%u",
			   err_text(notification->batch.err), batch->job_count);
	}
	retention_batch_done(d, batch->token);
	pending_batch_free(batch);
	reports_process_deferred(d, outbox);
	deferred_actions_run(d, outbox);
	if (d->again && d->serving)
		announce_reattach_flagged(d, outbox);
}

void schema_upgrade_turn(struct director *d)
{
	uint32_t target = schema_version_upgrade_target(&d->level);
	struct pending_batch *batch;
	enum err err;

	/* Who has not come by then and is older gets no work until it is upgraded. */
	if (target == 0 || !worker_table_supports_schema(&d->workers, target,
							 d->now_us < d->began_us + UPGRADE_WAIT_US))
		return;
	batch = pending_batches_current(&d->batches);
	buffer_clear(&d->record);
	err = schema_version_encode(target, &d->record);
	must(err == OK);
	pending_batch_put(&d->batches, batch, schema_version_key(), buffer_bytes(&d->record));
	d->level.upgrade_token = batch->token;
}

/* What this program can not read it does not act upon: the node ends, and is not to be started again as it is. */
static void exit_unsupported(struct director *d, const char *reason, struct outbox *outbox)
{
	outbox_log(outbox, LOG_LEVEL_ERROR, "%s", reason);
	leadership_stop(d, "the state is too new", outbox);
	d->too_old = true;
	outbox_exit(outbox, EXIT_CONFIG);
}

void apply_schema_version(struct director *d, uint32_t version, struct outbox *outbox)
{
	char reason[200];

	if (schema_version_check(version, d->level.supported, reason) != OK) {
		exit_unsupported(d, reason, outbox);
		return;
	}
	if (version > d->level.committed && d->serving)
		outbox_log(outbox, LOG_LEVEL_INFO, "state raised: level=%u from=%u", version,
			   d->level.committed);
	d->level.committed = version;
	d->workers.schema_version = version;
}

/* A kind of row that this program does not know. */
static void exit_unknown_key(struct director *d, struct bytes key, struct outbox *outbox)
{
	char reason[200];

	schema_version_unknown_key_error(key, reason);
	exit_unsupported(d, reason, outbox);
}

void check_state_supported(struct director *d, struct outbox *outbox)
{
	struct bytes key;

	apply_schema_version(d, schema_version_read(d->map), outbox);
	if (!d->too_old && state_key_find_unknown(d->map, &key))
		exit_unknown_key(d, key, outbox);
}

static void apply_job(struct director *d, struct bytes name, struct bytes record, bool deleted,
		      struct outbox *outbox)
{
	struct job_entry *entry;
	struct job job;
	struct id id;

	memcpy(id.b, name.data, sizeof(id.b));
	entry = job_index_find(&d->jobs, id);
	admission_drop_pending(d, id);
	if (deleted) {
		if (entry)
			job_index_remove(&d->jobs, entry);
		return;
	}
	if (job_decode(record, &job) != OK || !id_equal(job.id, id)) {
		outbox_log(outbox, LOG_LEVEL_ERROR,
			   "job record could not be read and was left alone: id=%s", id_text(id).s);
		return;
	}
	entry = job_index_update(&d->jobs, &job);
	if (entry->pending_token)
		return; /* our own batch: COMMITTED comes next */
	job_watch_notify(d, entry, outbox);
	/* One whose outcome we were told is unknown: its worker's inventory says what is to be done about it. */
	for (; d->serving && entry; entry = entry->next_step)
		if (entry->worker && entry->worker->attached)
			announce_to_worker(d, entry->worker, outbox);
}

void apply_batch(struct director *d, const struct notification *notification, struct outbox *outbox)
{
	const struct bytes none = {0};
	struct batch_reader reader;
	struct bytes key, value, name;
	bool deleted;

	d->position = notification->batch.position;
	if (batch_reader_init(notification->batch.batch, &reader) != OK)
		return;
	txn_observe_stamp(d, reader.timestamp_us);
	while (!d->too_old && batch_reader_next(&reader, &key, &value, &deleted) == OK) {
		enum state_kind kind = state_key_kind(key, &name);

		switch (kind) {
		case STATE_JOB:
			apply_job(d, name, value, deleted, outbox);
			break;
		case STATE_WORKER:
			worker_registry_apply(d, name, deleted ? none : value);
			break;
		case STATE_ROUND_ROBIN:
		case STATE_GROUP_ROUND_ROBIN:
		case STATE_GROUP:
			group_records_apply(d, kind, name, deleted ? none : value);
			break;
		case STATE_SCHEMA_VERSION:
			apply_schema_version(
				d, deleted ? SCHEMA_INITIAL : schema_version_decode(value), outbox);
			break;
		case STATE_ROLE:
		case STATE_HELD:
			failover_apply_record(d, kind, deleted ? none : value);
			break;
		case STATE_CALENDAR:
		case STATE_FIRED:
			calendar_records_apply(d, kind, name, deleted ? none : value, outbox);
			break;
		case STATE_OTHER:
			if (!deleted)
				exit_unknown_key(d, key, outbox);
			break;
		case STATE_IDEMPOTENCY:
		case STATE_AUDIT:
		case STATE_SERVICE:
		case STATE_KIND_COUNT:
			break;
		}
	}
}
