/* The director's state: the shared model and one member for each stateful module.
 *
 * Any module may read any member. A module's state is written only by the module it is named
 * after. The model is updated by the modules that make decisions. A file that includes this header
 * does not repeat those of the members' modules. */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "core/base/must.h"
#include "sched/calendar/next_runs.h"
#include "sched/director/control/access/access_records.h"
#include "sched/director/control/access/key_rotation.h"
#include "sched/director/control/arrays/line_records.h"
#include "sched/director/control/jobs/accounting.h"
#include "sched/director/control/jobs/admission.h"
#include "sched/director/control/jobs/deferred_actions.h"
#include "sched/director/control/jobs/event_log.h"
#include "sched/director/control/jobs/job_attempts.h"
#include "sched/director/control/jobs/job_events.h"
#include "sched/director/control/jobs/job_numbers.h"
#include "sched/director/control/jobs/job_timers.h"
#include "sched/director/control/jobs/job_watch.h"
#include "sched/director/control/jobs/retention.h"
#include "sched/director/control/jobs/timeout_changes.h"
#include "sched/director/control/limits/limit_records.h"
#include "sched/director/control/limits/share_records.h"
#include "sched/director/control/queue/assign.h"
#include "sched/director/control/queue/gangs.h"
#include "sched/director/control/queue/reservations.h"
#include "sched/director/control/queue/wait_reason.h"
#include "sched/director/control/results/inputs.h"
#include "sched/director/control/results/result_copies.h"
#include "sched/director/control/results/result_quota.h"
#include "sched/director/control/results/result_retention.h"
#include "sched/director/control/role/backup.h"
#include "sched/director/control/role/failover.h"
#include "sched/director/control/role/read_fence.h"
#include "sched/director/control/role/schema_upgrade.h"
#include "sched/director/control/role/standbys.h"
#include "sched/director/control/role/wall_clock.h"
#include "sched/director/control/services/calendar_runner.h"
#include "sched/director/control/txn.h"
#include "sched/director/control/workers/announce.h"
#include "sched/director/control/workers/failing_workers.h"
#include "sched/director/control/workers/launch_tickets.h"
#include "sched/director/control/workers/lease_extension.h"
#include "sched/director/control/workers/leases.h"
#include "sched/director/control/workers/outage_grace.h"
#include "sched/director/control/workers/reboots.h"
#include "sched/director/control/workers/reports.h"
#include "sched/director/control/workers/windows.h"
#include "sched/director/control/workers/worker_admin.h"
#include "sched/director/director.h"
#include "sched/director/model/job_index.h"
#include "sched/director/model/job_stats.h"
#include "sched/director/model/pending_batch.h"
#include "sched/director/model/pending_submit.h"
#include "sched/director/model/worker_table.h"
#include "sched/job/records/state_key.h"
#include "sched/proto/messages/worker_protocol.h"
#include "sched/state/kv.h"

struct director {
	struct director_config config;
	const struct kv *map; /* the replicated state as applied; owned by the store */

	/* Of the current step or turn. Written by director.c. */
	uint64_t now_us, wall_us;
	struct outbox *outbox; /* NULL during director_open() */

	/* Written by leadership.c. */
	bool serving;       /* this node is the active director */
	struct fence fence; /* store id and epoch, sent in every message to a worker */
	uint64_t serving_since_us;

	/* The state is too new for this program; all events are ignored. Written by apply.c. */
	bool state_unsupported;

	/* The shared model. */
	struct worker_table workers;
	struct job_index jobs;
	struct pending_batches batches;
	struct pending_submits pending_submits;
	struct next_runs next_runs; /* calendar entries; empty unless serving */

	/* Module state. */
	struct access_records_state access_records;
	struct accounting_state accounting;
	struct admission_state admission;
	struct announce_state announce;
	struct assign_state assign;
	struct reservations_state reservations;
	struct backup_state backup;
	struct job_attempts_state job_attempts;
	struct calendar_runner_state calendar_runner;
	struct deferred_actions deferred_actions;
	struct event_log_state event_log;
	struct failing_workers_state failing_workers;
	struct failover_state failover;
	struct gangs_state gangs;
	struct inputs_state inputs;
	struct job_events_state job_events;
	struct job_numbers_state job_numbers;
	struct job_timers_state job_timers;
	struct job_watch_state job_watch;
	struct key_rotation_state key_rotation;
	struct launch_tickets_state launch_tickets;
	struct lease_extension_state lease_extension;
	struct leases_state leases;
	struct limit_records_state limit_records;
	struct line_records_state line_records;
	struct outage_grace_state outage_grace;
	struct read_fence_state read_fence;
	struct reboots_state reboots;
	struct reports_state reports;
	struct result_copies_state result_copies;
	struct result_quota_state result_quota;
	struct result_retention_state result_retention;
	struct retention_state retention;
	struct schema_upgrade_state schema_upgrade;
	struct share_records_state share_records;
	struct standbys_state standbys;
	struct timeout_changes timeout_changes;
	struct txn_state txn;
	struct wait_reason_cache *wait_reason_cache; /* a pointer, so const queries can fill it */
	struct wall_clock_state wall_clock;
	struct windows_state windows;
	struct worker_admin_timer worker_admin;

	/* Reusable encoding buffers. The contents last until the buffer's next use. */
	struct {
		struct buffer record;         /* a value for the store */
		struct buffer body;           /* a frame or a batch */
		struct buffer command, env;   /* borrowed by the assignment being sent */
		struct buffer step_results;   /* borrowed by the job being changed */
		struct buffer parallel_steps; /* likewise */
	} scratch;

	/* Counters only; director_stats() computes the gauges. */
	struct director_stats stats;
	struct job_stats job_stats;
};

/* Encode a message that is known to fit, and yield its bytes. They borrow the scratch buffer. */
#define ENCODE_BODY(d, encode, message)   ENCODE_INTO(&(d)->scratch.body, encode, message)
#define ENCODE_RECORD(d, encode, message) ENCODE_INTO(&(d)->scratch.record, encode, message)
#define ENCODE_INTO(buffer, encode, message)                                                       \
	(buffer_clear(buffer), must_ok(encode(message, buffer)), buffer_bytes(buffer))

/* Write or delete a record in `batch`. */
static inline void stage_put(struct director *d, struct pending_batch *batch, struct state_key key,
			     struct bytes record)
{
	pending_batch_put(&d->batches, batch, state_key_bytes(&key), record);
}

static inline void stage_delete(struct director *d, struct pending_batch *batch,
				struct state_key key)
{
	pending_batch_delete(&d->batches, batch, state_key_bytes(&key));
}
