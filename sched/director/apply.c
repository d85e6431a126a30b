/* Keeps the director's model in step with the replicated state. */
#include "sched/director/apply.h"

#include <string.h>

#include "core/base/clock_step.h"
#include "sched/director/control/context.h"
#include "sched/director/control/jobs/admission.h"
#include "sched/director/control/jobs/job_watch.h"
#include "sched/director/control/limits/limit_records.h"
#include "sched/director/control/queue/given_back.h"
#include "sched/director/control/results/result_copies.h"
#include "sched/director/control/results/result_retention.h"
#include "sched/director/control/role/failover.h"
#include "sched/director/control/role/schema_upgrade.h"
#include "sched/director/control/role/stored_policy.h"
#include "sched/director/control/role/wall_clock.h"
#include "sched/director/control/services/calendar_records.h"
#include "sched/director/control/txn.h"
#include "sched/director/control/workers/announce.h"
#include "sched/director/control/workers/group_records.h"
#include "sched/director/control/workers/reboots.h"
#include "sched/director/control/workers/windows.h"
#include "sched/director/control/workers/worker_registry.h"
#include "sched/director/leadership.h"
#include "sched/director/model/audit.h"
#include "sched/director/modules.h"
#include "sched/shared/job/records/codec.h"
#include "sched/shared/job/records/state_key.h"

static void apply_schema_version(struct director *d, uint32_t version)
{
	char reason[200];

	if (schema_version_check(version, schema_upgrade_supported(d), reason) != OK) {
		leadership_exit(d, reason);
		return;
	}
	if (version > schema_upgrade_committed(d) && d->serving)
		outbox_log(d->outbox, LOG_LEVEL_INFO, "state schema upgraded: level=%u from=%u",
			   version, schema_upgrade_committed(d));
	schema_upgrade_set_committed(d, version);
}

static void exit_unknown_key(struct director *d, struct bytes key)
{
	char reason[200];

	schema_version_unknown_key_error(key, reason);
	leadership_exit(d, reason);
}

void apply_snapshot(struct director *d)
{
	struct bytes key;

	leadership_stop(d, "a snapshot replaced the state");
	modules_load(d);
	apply_schema_version(d, schema_version_read(d->map));
	if (!d->state_unsupported && state_key_find_unknown(d->map, &key))
		exit_unknown_key(d, key);
}

static void apply_job(struct director *d, struct bytes name, struct bytes record, bool deleted)
{
	struct job job;
	struct id id;

	memcpy(id.b, name.data, sizeof(id.b));
	struct job_entry *entry = job_index_find(&d->jobs, id);
	admission_drop_pending(d, id);
	if (deleted) {
		if (entry)
			job_index_remove(&d->jobs, entry);
		return;
	}
	if (entry && entry->stages_task_end)
		return; /* the index has it, and NOTIFY_COMMITTED follows */
	if (job_decode(record, &job) != OK || !id_equal(job.id, id)) {
		outbox_log(d->outbox, LOG_LEVEL_ERROR, "ignoring unreadable job record: id=%s",
			   id_text(id).s);
		if (entry)
			entry->is_unreadable = true;
		return;
	}
	job_stats_count(&d->job_stats, &job);
	entry = job_index_update(&d->jobs, &job);
	entry->is_unreadable = false;
	if (entry->pending_token)
		return; /* this director's own batch; NOTIFY_COMMITTED follows */
	job_watch_notify(d, entry);
	given_back_watch(d, entry);
	/* On the active director, this is a rolled-back batch that committed after all. Its
	 * commands were never sent, so reconcile with the workers' inventories. */
	for (; d->serving && entry; entry = entry->next_step)
		if (entry->worker && worker_entry_is_attached(entry->worker))
			announce_to_worker(d, entry->worker);
}

static void apply_certified_labels(struct director *d, struct bytes name)
{
	struct id id;

	memcpy(id.b, name.data, sizeof(id.b));
	struct worker_entry *worker = worker_table_find(&d->workers, id);

	if (worker)
		worker_table_load_certified(&d->workers, worker);
}

/* The audit log is bounded, so a caller could push an action out of it. The journal keeps it. */
static void log_remote_action(struct bytes value, struct outbox *outbox)
{
	struct audit_record record;

	if (audit_record_decode(value, &record) == OK && record.owner[0])
		outbox_log(outbox, LOG_LEVEL_INFO, "audit: principal=%s what=\"%s\" text=\"%s\"",
			   record.owner, record.action, record.text);
}

void apply_batch(struct director *d, const struct notification *notification)
{
	const struct bytes none = {0};
	struct batch_reader reader;
	struct bytes key, value, name;
	bool deleted;

	txn_set_applied_position(d, notification->batch.position);
	if (batch_reader_init(notification->batch.batch, &reader) != OK)
		return;
	/* A standby follows the director's rewind, so that it keeps the same queue order. */
	if (!d->serving && reader.timestamp_us + CLOCK_STEP_MIN_US < txn_last_stamp(d))
		txn_rewind_stamp(d, reader.timestamp_us);
	if (!d->serving)
		wall_clock_compare(d, reader.timestamp_us);
	txn_observe_stamp(d, reader.timestamp_us);
	job_stats_begin_batch(&d->job_stats, reader.timestamp_us);
	while (!d->state_unsupported && batch_reader_next(&reader, &key, &value, &deleted) == OK) {
		enum state_kind kind = state_key_kind(key, &name);

		switch (kind) {
		case STATE_JOB:
			apply_job(d, name, value, deleted);
			break;
		case STATE_WORKER:
			worker_registry_apply(d, name, deleted ? none : value);
			reboots_wake(d);
			break;
		case STATE_CERTIFIED:
			apply_certified_labels(d, name);
			break;
		case STATE_ROUND_ROBIN:
		case STATE_GROUP_ROUND_ROBIN:
		case STATE_GROUP:
			group_records_apply(d, kind, name, deleted ? none : value);
			break;
		case STATE_WINDOW:
			windows_apply(d, name, deleted ? none : value);
			break;
		case STATE_LIMIT:
			limit_records_apply(d, name);
			break;
		case STATE_IDENTITY:
			limit_records_apply_identity(d, name);
			/* A link may make a job that of a worker's own user. */
			fair_queue_reconsider(&d->jobs.fair_queue);
			break;
		case STATE_SCHEMA_VERSION:
			apply_schema_version(d, deleted ? SCHEMA_INITIAL
							: schema_version_decode(value));
			break;
		case STATE_POLICY:
			stored_policy_refresh(d);
			break;
		case STATE_ROLE:
		case STATE_HELD:
			failover_apply_record(d, kind, deleted ? none : value);
			break;
		case STATE_CALENDAR:
		case STATE_FIRED:
			calendar_records_apply(d, kind, name, deleted ? none : value);
			break;
		case STATE_RESULT_COPY:
			if (deleted)
				break;
			result_copies_apply(d, value);
			result_retention_copy_applied(d, value);
			break;
		case STATE_OTHER:
			if (!deleted)
				exit_unknown_key(d, key);
			break;
		case STATE_AUDIT:
			if (!deleted && d->serving)
				log_remote_action(value, d->outbox);
			break;
		case STATE_IDEMPOTENCY:
		case STATE_SERVICE:
		case STATE_MANUAL_RUN:
		case STATE_USER:
		case STATE_TOKEN:
		case STATE_INVITE:
		case STATE_USAGE:
		case STATE_SHARE:
		case STATE_PAUSE:
		case STATE_LINES:
		case STATE_NUMBERS:
		case STATE_GRACE:
		case STATE_SERVED:
		case STATE_RUNNING_TIME:
		case STATE_FENCE:
		case STATE_EVENT:
		case STATE_EVENT_HEAD:
		case STATE_CALENDAR_FAILED:
		case STATE_SERVICE_STREAK:
		case STATE_REMOVAL:
		case STATE_SCHEDULER:
		case STATE_DRAIN:
		case STATE_TRUST:
		case STATE_KIND_COUNT:
			break;
		}
	}
	job_stats_end_batch(&d->job_stats, reader.timestamp_us);
}
