/* The director's state: the shared model, and a pointer to each module's private state (module.h).
 *
 * The model is updated by the modules that make decisions. */
#pragma once

#include <stdint.h>

#include "core/base/must.h"
#include "sched/director/control/module.h"
#include "sched/director/director.h"
#include "sched/director/model/job_index.h"
#include "sched/director/model/job_stats.h"
#include "sched/director/model/pending_batch.h"
#include "sched/director/model/pending_submit.h"
#include "sched/director/model/usage_ledger.h"
#include "sched/director/model/window_table.h"
#include "sched/director/model/worker_table.h"
#include "sched/director/placement/planner.h"
#include "sched/shared/calendar/next_runs.h"
#include "sched/shared/job/records/state_key.h"
#include "sched/shared/proto/messages/worker_protocol.h"
#include "sched/shared/state/kv.h"

struct director {
	struct director_config config;
	bool has_output_keep_s; /* otherwise config.output_keep_s is the default */
	const struct kv *map;   /* the replicated state as applied; owned by the store */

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
	struct planner planner;
	struct window_table window_table;
	struct usage_ledger usage;
	struct next_runs next_runs; /* calendar entries; empty unless serving */

	/* The modules' state, which modules.c allocates. */
	struct access_records_state *access_records;
	struct accounting_state *accounting;
	struct admission_state *admission;
	struct announce_state *announce;
	struct array_readers_state *array_readers;
	struct assign_state *assign;
	struct backup_state *backup;
	struct calendar_runner_state *calendar_runner;
	struct copy_records_state *copy_records;
	struct deferred_actions *deferred_actions;
	struct drains_state *drains;
	struct event_log_state *event_log;
	struct failing_workers_state *failing_workers;
	struct failover_state *failover;
	struct gangs_state *gangs;
	struct given_back_state *given_back;
	struct inputs_state *inputs;
	struct job_attempts_state *job_attempts;
	struct job_events_state *job_events;
	struct job_numbers_state *job_numbers;
	struct job_timers_state *job_timers;
	struct always_jobs_state *always_jobs;
	struct fences_state *fences;
	struct job_watch_state *job_watch;
	struct key_rotation_state *key_rotation;
	struct launch_tickets_state *launch_tickets;
	struct lease_extension_state *lease_extension;
	struct lease_history_state *lease_history;
	struct leases_state *leases;
	struct limit_records_state *limit_records;
	struct line_records_state *line_records;
	struct outage_grace_state *outage_grace;
	struct output_moves_state *output_moves;
	struct read_fence_state *read_fence;
	struct reboots_state *reboots;
	struct reply_lists *reply_lists;
	struct reports_state *reports;
	struct reservations_state *reservations;
	struct result_copies_state *result_copies;
	struct packing_pauses_state *packing_pauses;
	struct result_quota_state *result_quota;
	struct result_retention_state *result_retention;
	struct retention_state *retention;
	struct running_time_state *running_time;
	struct scheduler_records_state *scheduler_records;
	struct schema_upgrade_state *schema_upgrade;
	struct share_records_state *share_records;
	struct shortage_waits_state *shortage_waits;
	struct slot_limits_state *slot_limits;
	struct spare_copies_state *spare_copies;
	struct stamp_rewind_state *stamp_rewind;
	struct stamps_state *stamps;
	struct standbys_state *standbys;
	struct stored_policy_state *stored_policy;
	struct timeout_changes *timeout_changes;
	struct txn_state *txn;
	struct wait_reason_cache *wait_reason_cache;
	struct wall_clock_state *wall_clock;
	struct windows_state *windows;
	struct worker_admin_timer *worker_admin;
	struct worker_expiry_state *worker_expiry;

	/* Reusable encoding buffers. The contents last until the buffer's next use. */
	struct {
		struct buffer record;          /* a value for the store */
		struct buffer body;            /* a frame or a batch */
		struct buffer env, merged_env; /* borrowed by the assignment being sent */
		struct buffer step_results;    /* borrowed by the job being changed */
		struct buffer parallel_steps;  /* likewise */
	} scratch;

	/* Counters only; director_stats() computes the gauges. */
	struct director_stats stats;
	struct job_stats job_stats;
	uint64_t searched_count; /* jobs, elements and workers that requests have examined */
	uint64_t element_cost;   /* see arrays/element_cost.h */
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
