/* The start of a worker's session: registration and inventory reconciliation. */
#include "sched/director/control/workers/attach.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "core/base/text.h"
#include "sched/director/control/context.h"
#include "sched/director/control/jobs/job_attempts.h"
#include "sched/director/control/jobs/job_watch.h"
#include "sched/director/control/jobs/timeout_changes.h"
#include "sched/director/control/queue/given_back_checks.h"
#include "sched/director/control/results/result_copies.h"
#include "sched/director/control/results/result_quota.h"
#include "sched/director/control/role/failover.h"
#include "sched/director/control/role/stored_policy.h"
#include "sched/director/control/txn.h"
#include "sched/director/control/workers/announce.h"
#include "sched/director/control/workers/drains.h"
#include "sched/director/control/workers/failing_workers.h"
#include "sched/director/control/workers/leases.h"
#include "sched/director/control/workers/worker_admin.h"
#include "sched/director/control/workers/worker_command.h"
#include "sched/director/control/workers/worker_registry.h"
#include "sched/shared/state/schema_version.h"

/* Discard what an earlier epoch learned from attach requests. Another director may have served
 * since. */
static void attach_reset_sessions(struct director *d)
{
	for (uint32_t i = 0; i < d->workers.count; i++) {
		struct worker_entry *worker = d->workers.entries[i];

		worker_entry_detach(worker);
		worker_entry_set_keeper_problem(worker, NULL);
		worker->attach.machine_rebooted = false;
		/* It may have returned to another director. */
		worker_entry_set_powered_off(worker, false);
		worker_entry_forget_confirmed_boot(worker);
		worker_entry_decide_stale_jobs(worker, STALE_JOBS_UNDECIDED);
	}
	job_index_clear_acknowledged(&d->jobs);
}

/* An empty `reason` accepts the worker. */
static void send_response(struct director *d, const struct peer *peer, uint64_t serial,
			  const char *reason)
{
	const struct worker_entry *worker = worker_table_find(&d->workers, peer->id);
	struct attach_response response = {.fence = d->fence,
					   .accepted = reason[0] == '\0',
					   .registered = reason[0] == '\0',
					   .lease_ms = d->config.lease_ms,
					   .serial = serial};

	/* UPGRADE_FROM(0.6.0): its worker still tests these three flags. */
	response.moves_results = true;
	response.checks_results = true;
	response.knows_joins_drained = true;
	response.knows_data_loss = true;
	if (worker)
		response.lease_ms = leases_ordinary_ms(d, worker);
	if (response.accepted)
		response.policy = stored_policy_text(d);
	response.has_no_attempts = worker && worker->keeper_problem && !worker_jobs_first(worker);
	snprintf(response.reason, sizeof(response.reason), "%s", reason);
	if (response.accepted && worker && worker->config_mismatch)
		snprintf(response.config_diff, sizeof(response.config_diff), "%s",
			 worker->config_mismatch);
	outbox_frame(d->outbox, peer, PURPOSE_RPC, FRAME_ATTACH_RESPONSE, 0,
		     ENCODE_BODY(d, attach_response_encode, &response));
	if (response.accepted)
		result_copies_worker_attached(d);
}

/* --- Reconciliation --- */

static const struct held_attempt *find_in_inventory(const struct attach_request *attach,
						    struct attempt attempt)
{
	for (uint32_t i = 0; i < attach->held_count; i++)
		if (attempt_equal(attach->held[i].attempt, attempt))
			return &attach->held[i];
	return NULL;
}

/* Check one attempt that is assigned to this worker against its inventory. */
static void reconcile_attempt(struct director *d, struct worker_entry *worker,
			      struct job_entry *entry, const struct attach_request *attach,
			      bool rebooted)
{
	const struct held_attempt *item = find_in_inventory(attach, job_entry_attempt(entry));
	bool same_agent = attach->boot == entry->worker_boot;
	/* Either a delayed request from a previous agent, or the data directory was restored and
	 * the boot counter went back. Only a lease request from that boot tells them apart. */
	bool from_earlier_boot =
		attach->boot < entry->worker_boot && attach->boot != worker->confirmed_boot;

	if (!job_entry_is_committed(entry)) {
		announce_require_reattach(d, worker);
	} else if (job_entry_is_given_back(entry)) {
		if (!item && attach->complete)
			given_back_checks_resume(d, entry);
		else if (item && item->state != HELD_ENDED)
			given_back_checks_give_up(d, entry);
	} else if (item) {
		delivery_acknowledge(entry);
		if ((entry->state == JOB_CANCELLING || entry->state == JOB_ABORTING) &&
		    item->state != HELD_ENDED)
			worker_command_cancel(d, entry);
		else if (worker_admin_drain_expired(d, worker) && item->state != HELD_ENDED)
			worker_command_drain(d, entry);
		else if (item->state != HELD_ENDED)
			timeout_changes_send(d, entry);
	} else if (!attach->complete && (!rebooted || same_agent)) {
		return; /* absence from an incomplete inventory proves nothing */
	} else if (from_earlier_boot) {
		if (worker_entry_is_reconciled(worker))
			worker_entry_move_session(worker, WORKER_SESSION_UNCONFIRMED);
	} else if (!job_entry_is_acknowledged(entry) && same_agent) {
		/* The agent never got the assignment, or took this inventory before the previous
		 * director's assignment arrived. Repeat the command that fits the job's state,
		 * with the same attempt number; the worker answers correctly in both cases. */
		worker_command_start(d, entry,
				     entry->delivery != DELIVERY_UNDELIVERED &&
					     entry->delivery != DELIVERY_PREASSIGNED);
		timeout_changes_send(d, entry);
		worker_command_cancel(d, entry);
	} else if (entry->delivery == DELIVERY_UNDELIVERED) {
		const struct attempt_report refusal = {.attempt = job_entry_attempt(entry),
						       .code = REFUSAL_WORKER_FAULT,
						       .end_reason = END_REASON_OTHER,
						       .reason = "its agent was restarting"};

		job_attempts_handle_refusal(d, entry, &refusal, &worker->peer);
	} else {
		job_attempts_lose_result(d, entry, rebooted ? JOB_LOSS_WORKER : JOB_LOSS_ATTEMPT,
					 attach->lost_reason);
	}
}

/* Kill attempts that are not assigned to this worker. Ended ones are acknowledged when the
 * worker reports them. */
static void kill_stray_attempts(struct director *d, struct worker_entry *worker,
				const struct attach_request *attach)
{
	for (uint32_t i = 0; i < attach->held_count; i++) {
		const struct held_attempt *item = &attach->held[i];
		const struct job_entry *entry = job_index_find_step(&d->jobs, item->attempt);

		if (item->state == HELD_ENDED ||
		    (entry && entry->worker == worker &&
		     attempt_equal(job_entry_attempt(entry), item->attempt)))
			continue;
		if (entry && !job_entry_is_committed(entry)) {
			announce_require_reattach(d, worker);
			continue;
		}
		worker_command_kill(d, worker, item->attempt, true, END_REASON_STRAY);
	}
}

static void reconcile_inventory(struct director *d, struct worker_entry *worker,
				const struct attach_request *attach, bool rebooted)
{
	(void)worker_admin_resolve_stale(d, worker); /* continue a restore or discard */
	for (struct job_entry *entry = worker_jobs_first(worker), *next; entry; entry = next) {
		next = worker_jobs_next(entry);
		reconcile_attempt(d, worker, entry, attach, rebooted);
	}
	kill_stray_attempts(d, worker, attach);
	for (const struct job_entry *entry = worker_jobs_first(worker); entry;
	     entry = worker_jobs_next(entry))
		job_watch_notify(d, entry);
}

/* --- Registration --- */

/* Later than the assignments from before the worker was removed, even if the clock was ahead then. */
static uint64_t registration_stamp(struct director *d, const struct worker_entry *worker)
{
	struct job job;

	for (const struct job_entry *entry = worker_jobs_first(worker); entry;
	     entry = worker_jobs_next(entry))
		if (txn_read_job(d, entry, &job) == OK)
			txn_observe_stamp(d, job.assigned_us);
	return txn_stamp(d);
}

/* With `respond`, the attach response waits for the commit. */
static void stage_registration(struct director *d, struct worker_entry *worker,
			       const struct peer *peer, bool respond)
{
	struct pending_batch *batch = pending_batches_current(&d->batches);

	if (worker->registered_us == 0)
		worker_registry_set_time(worker, registration_stamp(d, worker));
	worker_registry_stage(d, worker, batch);
	pending_batch_on_commit(batch,
				&(struct commit_action){.kind = respond ? ON_COMMIT_ACK_ATTACH
									: ON_COMMIT_WORKER_UPDATED,
							.subject = worker->id,
							.reply.peer = *peer});
}

void attach_registration_committed(struct director *d, const struct commit_action *action)
{
	struct worker_entry *worker = worker_table_find(&d->workers, action->subject);
	char name[NAME_MAX_LEN + 1];

	if (!worker || !worker_entry_is_attached(worker) || !worker->registered ||
	    worker->peer.link != action->reply.peer.link)
		return; /* it disconnected or left in the meantime */
	send_response(d, &action->reply.peer, worker->attach_serial, "");
	if (worker_entry_is_accepted(worker))
		return; /* it repeated its request before the commit */
	outbox_log(d->outbox, LOG_LEVEL_INFO, "worker registered: id=%s name=%s slots=%u",
		   id_text(worker->id).s, worker_entry_name(worker, name), worker->slots);
	worker_entry_move_session(worker, WORKER_SESSION_RECONCILED);
	/* Attempts that it holds, or that are assigned to it, predate a removal or belong to another
	 * store. Now that it is registered, a second attach reconciles them. */
	if (worker->attached_with_attempts || worker_jobs_first(worker))
		announce_reattach(d, worker);
}

void attach_registration_failed(struct director *d, const struct commit_action *action)
{
	struct worker_entry *worker = worker_table_find(&d->workers, action->subject);

	if (worker)
		worker_entry_detach(worker);
}

/* A worker whose cluster-wide settings differ keeps its running jobs but gets no new ones. */
static void compare_settings(struct director *d, struct worker_entry *worker,
			     const struct attach_request *attach)
{
	char reason[CONFIG_DIFF_MAX], name[NAME_MAX_LEN + 1];
	char own[SHARED_SETTINGS_MAX];

	memcpy(own, d->config.compat_settings, sizeof(own));
	if (d->config.lacks_stored_policy)
		text_append(own, sizeof(own), " lease_s=%u", d->config.lease_ms / 1000);
	const bool differs = config_compat_differs(attach->shared_settings, own, reason);

	worker->attach.own_lease_ms = config_compat_lease_ms(attach->shared_settings);
	worker_table_set_config_mismatch(&d->workers, worker, reason);
	if (differs)
		outbox_log(d->outbox, LOG_LEVEL_WARN,
			   "worker is incompatible, it gets no new jobs: id=%s name=%s why=\"%s\"",
			   id_text(worker->id).s, worker_entry_name(worker, name), reason);
}

/* Returns NULL if the worker may attach, otherwise a static error message. */
static const char *check_attach(const struct director *d, const struct worker_entry *worker,
				const struct attach_request *attach)
{
	bool foreign = !id_is_none(attach->highest_fence.store) && !id_is_none(d->fence.store) &&
		       !id_equal(attach->highest_fence.store, d->fence.store);

	if (foreign && attach->held_count > 0 &&
	    !id_equal(attach->highest_fence.store, failover_generation_origin(d)->retired_store))
		return "the worker still has jobs from another store";
	if (!foreign && epoch_cmp(attach->highest_fence.epoch, d->fence.epoch) > 0)
		return "the worker has seen a newer director";
	if (attach->boot < worker->gossip_boot)
		return "the cluster knows a newer boot of this node; its data directory was copied "
		       "or restored";
	if (attach->lacks_keeper)
		return "the worker cannot ask its keeper";
	return worker->registered ? NULL : drains_check_registration(d, worker);
}

static void log_refusal(struct director *d, const struct worker_entry *worker, struct id node,
			const char *reason)
{
	char name[NAME_MAX_LEN + 1];

	outbox_log(d->outbox, LOG_LEVEL_WARN, "worker refused: id=%s name=%s why=\"%s\"",
		   id_text(node).s, worker ? worker_entry_name(worker, name) : "-", reason);
}

/* Its attempts stay assigned until their leases expire, as if the worker were unreachable. */
static void refuse_old_worker(struct director *d, struct worker_entry *worker,
			      const struct peer *peer, uint64_t serial)
{
	char reason[sizeof((struct attach_response){0}.reason)];

	snprintf(reason, sizeof(reason), "the node's witan is older than %s, and must be upgraded",
		 schema_version_release(SCHEMA_OLDEST));
	send_response(d, peer, serial, reason);
	if (!worker->attach.was_refused_as_old)
		log_refusal(d, worker, worker->id, reason);
	worker->attach.was_refused_as_old = true;
}

void attach_handle_request(struct director *d, const struct event *event)
{
	const struct peer *peer = &event->frame.peer;
	char name[NAME_MAX_LEN + 1];
	bool rebooted, registered, unchanged, resized;
	struct attach_request attach;
	const char *reason;

	if (attach_request_decode(event->frame.body, &attach) != OK ||
	    !id_equal(attach.node, peer->id))
		return;
	struct worker_entry *worker = worker_table_add(&d->workers, attach.node);
	if (worker && worker->boot == attach.boot && attach.serial < worker->attach_serial)
		return; /* a later request overtook this one on another link */
	if (worker && !worker->has_node_info && !worker->registered) {
		char given_name[NAME_MAX_LEN + 1];

		memcpy(given_name, attach.name, sizeof(given_name));
		text_sanitize(given_name, false);
		worker_entry_set_name(worker, given_name);
	}
	if (worker && attach.schema_version < SCHEMA_OLDEST) {
		refuse_old_worker(d, worker, peer, attach.serial);
		return;
	}
	reason = worker ? check_attach(d, worker, &attach) : "there are too many workers";
	if (worker && attach.lacks_keeper)
		/* Its attempts stay assigned until their leases expire, as if the worker were unreachable. */
		worker_entry_set_keeper_problem(worker, attach.self_test.detail);
	if (reason) {
		send_response(d, peer, attach.serial, reason);
		/* The worker retries every second, so log each reason once. */
		if (!worker || worker->attach.error != reason)
			log_refusal(d, worker, attach.node, reason);
		if (worker)
			worker->attach.error = reason;
		return;
	}
	worker->attach.error = NULL;
	worker->attach.was_refused_as_old = false;
	registered = worker->registered;
	unchanged = worker_entry_is_accepted(worker) && worker->boot == attach.boot &&
		    worker->slots == attach.slots;
	rebooted = registered && memcmp(worker->machine_boot, attach.machine_boot, 16) != 0;
	resized = !resources_equal(&worker->capacity, &attach.capacity);
	job_index_resize_worker(&d->jobs, worker, &attach.capacity);
	if (!worker_entry_is_attached(worker) || worker->capabilities != attach.capabilities)
		d->workers.version++;
	if (worker->attach_serial > 0 && (worker->boot != attach.boot || worker->unhealthy))
		failing_workers_try_again(d, worker);
	worker_entry_attach(worker, &attach, peer, d->now_us);
	worker_table_set_own_jobs_only(&d->workers, worker, &attach.own_jobs_only);
	if (registered)
		drains_check_rename(d, worker);
	else
		drains_inherit(d, worker, attach.joins_drained);
	result_quota_set_room(d, worker, &attach.result_room);
	if (worker->absence.since_us || worker_entry_is_draining(worker))
		worker_admin_check_now(d);
	compare_settings(d, worker, &attach);
	leases_schedule_check(d, worker_entry_contact_deadline_us(worker, d->config.lease_ms));
	worker_registry_set_machine_boot(worker, attach.machine_boot);
	if (!registered || rebooted || resized)
		stage_registration(d, worker, peer, !registered);
	if (!registered)
		return;
	worker_entry_move_session(worker, WORKER_SESSION_RECONCILED);
	send_response(d, peer, attach.serial, "");
	if (!unchanged)
		outbox_log(d->outbox, LOG_LEVEL_INFO,
			   "worker connected: id=%s name=%s slots=%u holds=%u",
			   id_text(worker->id).s, worker_entry_name(worker, name), worker->slots,
			   attach.held_count);
	worker_registry_update_role(d, worker);
	worker->attach.machine_rebooted |= rebooted;
	reconcile_inventory(d, worker, &attach, worker->attach.machine_rebooted);
	/* Remember the reboot until an inventory has been fully reconciled. */
	worker->attach.machine_rebooted &= !worker_entry_is_reconciled(worker);
}

const struct director_module attach_module = {
	.start = attach_reset_sessions,
};
