/* The director's entry points, and the dispatch of events. */
#include "sched/director/director.h"

#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>

#include "core/base/must.h"
#include "sched/director/apply.h"
#include "sched/director/commit.h"
#include "sched/director/control/access/key_rotation.h"
#include "sched/director/control/context.h"
#include "sched/director/control/jobs/event_log.h"
#include "sched/director/control/jobs/job_attempts.h"
#include "sched/director/control/jobs/job_watch.h"
#include "sched/director/control/jobs/timeout_changes.h"
#include "sched/director/control/results/output_moves.h"
#include "sched/director/control/results/result_copies.h"
#include "sched/director/control/results/result_moves.h"
#include "sched/director/control/results/result_retention.h"
#include "sched/director/control/results/spare_copies.h"
#include "sched/director/control/role/backup.h"
#include "sched/director/control/role/failover.h"
#include "sched/director/control/role/read_fence.h"
#include "sched/director/control/role/stamp_rewind.h"
#include "sched/director/control/role/standbys.h"
#include "sched/director/control/role/stored_policy.h"
#include "sched/director/control/role/wall_clock.h"
#include "sched/director/control/services/calendar_failures.h"
#include "sched/director/control/services/calendar_runner.h"
#include "sched/director/control/txn.h"
#include "sched/director/control/workers/attach.h"
#include "sched/director/control/workers/lease_extension.h"
#include "sched/director/control/workers/leases.h"
#include "sched/director/control/workers/liveness.h"
#include "sched/director/control/workers/reboots.h"
#include "sched/director/control/workers/reports.h"
#include "sched/director/control/workers/worker_admin.h"
#include "sched/director/leadership.h"
#include "sched/director/model/worker_group.h"
#include "sched/director/modules.h"
#include "sched/director/placement/demand.h"
#include "sched/director/rpc/dispatch.h"
#include "sched/shared/job/records/state_key.h"

#define LEASE_MS_DEFAULT             60000u
#define LONG_RUNNING_AFTER_S_DEFAULT 86400u

/* A field whose setting accepts 0 must not get a default here. */
static struct director_config with_defaults(struct director_config config)
{
	config.lease_ms = config.lease_ms ? config.lease_ms : LEASE_MS_DEFAULT;
	config.kill_after_ms = MIN(config.kill_after_ms, config.lease_ms / 2);
	config.jobs_max = config.jobs_max ? config.jobs_max : JOBS_MAX;
	config.state_max = config.state_max ? config.state_max : STATE_MAX / 10 * 9;
	config.history_max = config.history_max ? config.history_max : HISTORY_MAX;
	config.keys_max = config.keys_max ? config.keys_max : IDEMPOTENCY_KEYS_MAX;
	config.elements_max = config.elements_max ? config.elements_max : config.history_max;
	config.events_max = config.events_max ? config.events_max : JOB_EVENTS_MAX;
	config.history_keep_s = config.history_keep_s ? config.history_keep_s : HISTORY_RETENTION_S;
	config.output_keep_s = config.output_keep_s ? config.output_keep_s : TERM_S;
	if (config.long_running_after_s == 0)
		config.long_running_after_s = LONG_RUNNING_AFTER_S_DEFAULT;
	return config;
}

struct director *director_open(const struct director_config *config, const struct kv *map)
{
	struct director *d = must_calloc(1, sizeof(*d));

	must(!id_is_none(config->self));
	d->config = with_defaults(*config);
	d->has_output_keep_s = config->output_keep_s > 0;
	d->map = map;
	worker_table_init(&d->workers);
	d->workers.map = map;
	d->workers.schedulers_only = config->schedulers_only;
	job_index_init(&d->jobs, &d->workers);
	pending_batches_init(&d->batches);
	pending_submits_init(&d->pending_submits);
	next_runs_init(&d->next_runs);
	buffer_init(&d->scratch.record, JOB_RECORD_MAX);
	buffer_init(&d->scratch.env, FRAME_MAX);
	buffer_init(&d->scratch.merged_env, FRAME_MAX);
	buffer_init(&d->scratch.step_results, STEP_RESULTS_SIZE_MAX);
	buffer_init(&d->scratch.parallel_steps, PARALLEL_STEPS_SIZE_MAX);
	buffer_init(&d->scratch.body, FRAME_MAX);
	modules_open(d);
	modules_load(d);
	return d;
}

void director_close(struct director *d)
{
	if (!d)
		return;
	modules_close(d);
	window_table_clear(&d->window_table);
	pending_batches_fini(&d->batches);
	next_runs_fini(&d->next_runs);
	job_index_fini(&d->jobs);
	worker_table_fini(&d->workers);
	buffer_fini(&d->scratch.record);
	buffer_fini(&d->scratch.env);
	buffer_fini(&d->scratch.merged_env);
	buffer_fini(&d->scratch.step_results);
	buffer_fini(&d->scratch.parallel_steps);
	buffer_fini(&d->scratch.body);
	free(d);
}

/* --- Events --- */

static void handle_notification(struct director *d, const struct event *event)
{
	const struct notification *notification = &event->notification;

	switch (notification->kind) {
	case NOTIFY_LEADER:
		leadership_handle_change(d, notification);
		break;
	case NOTIFY_COMMITTED:
		commit_handle_result(d, notification);
		break;
	case NOTIFY_APPLIED:
		apply_batch(d, notification);
		break;
	case NOTIFY_RESTORED:
		apply_snapshot(d);
		break;
	case NOTIFY_FENCED:
		backup_fence_done(d, notification->batch.token, notification->batch.err);
		leases_fence_done(d, notification->batch.token, notification->batch.err);
		read_fence_done(d, notification->batch.token, notification->batch.err);
		break;
	case NOTIFY_MEMBER:
		liveness_handle_member(d, event);
		if (notification->member.info->roles & ROLE_SCHEDULER) {
			result_copies_audit_soon(d);
			spare_copies_recheck(d);
			worker_admin_check_now(d); /* a removed one may have returned */
		}
		break;
	case NOTIFY_GENERATION:
		failover_handle_generation(d, notification);
		break;
	case NOTIFY_FAULT:
		leadership_stop(d, "the store failed");
		break;
	case NOTIFY_STANDBYS:
		standbys_update(d, notification);
		break;
	case NOTIFY_STOP:
		failover_handle_shutdown(d, notification);
		break;
	case NOTIFY_CANDIDATE:
	case NOTIFY_JOINED:
	case NOTIFY_USER_EVENT:
	case NOTIFY_QUERY_RESPONSE:
	case NOTIFY_COMMIT:
	case NOTIFY_FENCE:
	case NOTIFY_TRANSFER_LEADER:
	case NOTIFY_RELEASE_VOTE:
	case NOTIFY_VOTE_RELEASED:
	case NOTIFY_STOPPED:
	case NOTIFY_MUTE:
	case NOTIFY_STALE_BOOT:
		break;
	}
}

static void handle_frame(struct director *d, const struct event *event)
{
	if (event->frame.type == FRAME_REQUEST)
		rpc_dispatch_request(d, event);
	else if (!d->serving)
		return; /* the worker will find the director with the highest epoch */
	else if (event->frame.type == FRAME_ATTACH)
		attach_handle_request(d, event);
	else if (event->frame.type == FRAME_REPORT)
		reports_handle(d, &event->frame.peer, event->frame.body);
	else if (event->frame.type == FRAME_MOVE_REQUEST)
		result_moves_handle_request(d, event);
	else if (event->frame.type == FRAME_RESULT_CHECKS)
		result_retention_handle_checks(d, event);
	else if (event->frame.type == FRAME_TIMEOUT_ANSWER)
		timeout_changes_handle_answer(d, event);
	else if (event->frame.type == FRAME_REBOOT_FAILED)
		reboots_handle_failure(d, event);
	else if (event->frame.type == FRAME_LEASE_REQUEST)
		leases_handle_request(d, event);
}

static void handle_link(struct director *d, const struct event *event)
{
	if (!event->link.up) {
		job_watch_link_down(d, event->link.peer.link);
		failover_link_down(d, event->link.peer.link);
	}
	liveness_handle_link(d, event);
}

/* An event may be timestamped slightly before the last turn; now_us must not go back. */
static void begin_call(struct director *d, uint64_t now_us, uint64_t wall_us, struct outbox *outbox)
{
	d->outbox = outbox;
	d->now_us = MAX(d->now_us, now_us);
	d->wall_us = wall_us;
	d->window_table.now_ms = (int64_t)(wall_us / 1000);
	job_stats_advance(&d->job_stats, &d->jobs, d->now_us, wall_us);
	fair_share_advance(&d->jobs.fair_queue.owners.share, d->now_us);
	wall_clock_update(d);
	stamp_rewind_try(d);
}

void director_step(struct director *d, const struct event *event, struct outbox *outbox)
{
	begin_call(d, event->now_us, event->wall_us, outbox);
	if (d->state_unsupported)
		return;
	if (event->kind == EVENT_NOTIFICATION)
		handle_notification(d, event);
	else if (event->kind == EVENT_LINK)
		handle_link(d, event);
	else if (event->kind == EVENT_FRAME)
		handle_frame(d, event);
	else if (event->kind == EVENT_READ)
		calendar_runner_handle_zone_file(d, event);
}

/* --- Turns --- */

void director_copy_results(struct director *d, uint64_t now_us, uint64_t wall_us,
			   copy_lookup *lookup, void *context, struct outbox *outbox)
{
	begin_call(d, now_us, wall_us, outbox);
	spare_copies_run_tasks(d, lookup, context);
	result_copies_run_tasks(d, lookup, context);
	output_moves_run_tasks(d, lookup, context);
}

bool director_prepare_outage(struct director *d, uint64_t now_us, uint64_t wall_us,
			     struct outbox *outbox)
{
	begin_call(d, now_us, wall_us, outbox);
	if (!d->serving)
		return false;
	failover_cancel_final_transfer(d);
	return lease_extension_announce_outage(d);
}

void director_reload_policy(struct director *d, uint64_t now_us, uint64_t wall_us,
			    struct outbox *outbox)
{
	begin_call(d, now_us, wall_us, outbox);
	stored_policy_refresh(d);
}

void director_turn(struct director *d, uint64_t now_us, uint64_t wall_us, struct outbox *outbox)
{
	begin_call(d, now_us, wall_us, outbox);
	modules_turn(d);
}

uint64_t director_deadline_us(const struct director *d)
{
	return modules_deadline_us(d);
}

struct director_stats director_stats(const struct director *d)
{
	struct director_stats stats = d->stats;

	stats.preassigned = worker_table_count_preassigned(&d->workers);
	stats.queued = d->jobs.queued_count + stats.preassigned;
	stats.active = d->jobs.active.count + d->jobs.arrays.active_count;
	stats.running = d->workers.groups[0]->active_jobs - stats.preassigned;
	stats.ended = d->jobs.ended.count;
	stats.last_change_us = txn_last_stamp(d);
	stats.serving = d->serving;
	return stats;
}

struct director_worker_counts director_count_workers(const struct director *d)
{
	struct director_worker_counts counts = {0};

	for (uint32_t i = 0; d->serving && i < d->workers.count; i++) {
		const struct worker_entry *worker = d->workers.entries[i];

		if (!worker_entry_is_listed(worker))
			continue;
		if (worker_entry_has_left(worker))
			counts.left++;
		else
			counts.by_status[worker_entry_status(&d->workers, worker)]++;
		if (worker_entry_is_schedulable(&d->workers, worker))
			counts.slots += worker->slots;
	}
	return counts;
}

const struct worker_table *director_workers(const struct director *d)
{
	return &d->workers;
}

const struct worker_table *director_demand(struct director *d)
{
	demand_update(&d->jobs);
	return &d->workers;
}

bool director_next_calendar_entry(const struct director *d, struct director_calendar_entry *entry)
{
	const struct state_key after = state_key_named(STATE_CALENDAR, entry->name);
	struct bytes key, value, name;

	if (kv_next(d->map, state_key_bytes(&after), &key, &value) != OK ||
	    state_key_kind(key, &name) != STATE_CALENDAR || name.len >= sizeof(entry->name))
		return false;
	snprintf(entry->name, sizeof(entry->name), "%.*s", BYTES_ARG(name));
	entry->has_failed = calendar_failures_has(d, entry->name);
	return true;
}

bool director_take_suspect_upload(struct director *d, struct blob_id *out)
{
	return job_attempts_take_suspect_upload(d, out);
}

void director_confirm_bundle(struct director *d, struct id node, uint64_t digest)
{
	key_rotation_confirm(d, node, digest);
}
