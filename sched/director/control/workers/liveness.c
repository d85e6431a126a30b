/* Worker liveness: link and membership events, missed lease requests, and lease expiry. */
#include "sched/director/control/workers/liveness.h"

#include <inttypes.h>
#include <stdio.h>

#include "sched/director/control/context.h"
#include "sched/director/control/jobs/job_attempts.h"
#include "sched/director/control/jobs/job_watch.h"
#include "sched/director/control/workers/announce.h"
#include "sched/director/control/workers/drains.h"
#include "sched/director/control/workers/leases.h"
#include "sched/director/control/workers/preassign.h"
#include "sched/director/control/workers/worker_admin.h"
#include "sched/director/control/workers/worker_registry.h"

/* When to revisit a lost worker's job that had an uncommitted change. Parallel steps are lost one
 * commit at a time, so for them that is the normal case. */
#define JOB_RECHECK_US  1000000u
#define STEP_RECHECK_US 10000u

static void expire_lease(struct director *d, struct worker_entry *worker)
{
	char name[NAME_MAX_LEN + 1], reason[JOB_REASON_MAX];
	uint64_t lost_before = d->stats.lost;
	uint64_t recheck_in_us = 0;

	snprintf(reason, sizeof(reason), "worker %.64s was lost: %s",
		 worker_entry_name(worker, name),
		 worker->powered_off ? "an admin reported it as powered off" : "its lease expired");
	for (struct job_entry *entry = worker_jobs_first(worker), *next; entry; entry = next) {
		const uint64_t expiry_us = leases_attempt_expiry_us(d, entry);

		next = worker_jobs_next(entry);
		if (d->now_us < expiry_us)
			leases_schedule_check(d, expiry_us);
		else if (job_entry_is_committed(entry))
			job_attempts_lose(d, entry, JOB_LOSS_WORKER, reason, worker->powered_off);
		else
			recheck_in_us = entry->parent ? STEP_RECHECK_US : JOB_RECHECK_US;
	}
	if (recheck_in_us)
		leases_schedule_check(d, d->now_us + recheck_in_us);
	if (d->stats.lost > lost_before)
		outbox_log(d->outbox, LOG_LEVEL_WARN,
			   "worker was lost, lease expired: id=%s name=%s jobs=%" PRIu64,
			   id_text(worker->id).s, name, d->stats.lost - lost_before);
}

static void disconnect(struct director *d, struct worker_entry *worker, const char *reason)
{
	char name[NAME_MAX_LEN + 1];

	if (!worker_entry_is_attached(worker))
		return;
	worker_entry_detach(worker);
	if (d->serving &&
	    worker_entry_job_count(worker) > 0) /* a firewall may keep it from dialling */
		announce_retry_later(d, worker);
	if (!worker_entry_is_live(worker))
		worker_admin_check_after_lease(d, worker);
	outbox_log(d->outbox, LOG_LEVEL_INFO,
		   "worker disconnected: id=%s name=%s jobs=%u why=\"%s\"", id_text(worker->id).s,
		   worker_entry_name(worker, name), worker_entry_job_count(worker), reason);
	for (const struct job_entry *entry = worker_jobs_first(worker); entry;
	     entry = worker_jobs_next(entry))
		job_watch_notify(d, entry);
}

/* Returns whether an attempt's own lease has expired, and otherwise schedules the next check. */
static bool check_own_leases(struct director *d, const struct worker_entry *worker)
{
	bool has_expired = false;

	for (const struct job_entry *entry = worker_jobs_first(worker); entry;
	     entry = worker_jobs_next(entry)) {
		if (!leases_is_own(entry))
			continue;
		const uint64_t expiry_us = leases_attempt_expiry_us(d, entry);

		if (d->now_us < expiry_us)
			leases_schedule_check(d, expiry_us);
		else
			has_expired = true;
	}
	return has_expired;
}

/* Disconnect silent workers, and expire pre-assignments and leases. Runs on the timer of
 * leases.h. */
static void liveness_turn(struct director *d)
{
	if (!leases_take_due_check(d))
		return;
	for (uint32_t i = 0; i < d->workers.count; i++) {
		struct worker_entry *worker = d->workers.entries[i];
		uint64_t expiry_us = worker_entry_lease_expiry_us(worker, d->config.lease_ms);
		uint64_t timeout_us = worker_entry_contact_deadline_us(worker, d->config.lease_ms);
		/* No further lease may be granted before the worker has learned of that loss. */
		const bool has_own_expiry = check_own_leases(d, worker);

		if (worker_entry_is_attached(worker) &&
		    (d->now_us >= timeout_us || has_own_expiry)) {
			outbox_close_link(d->outbox, &worker->peer, PURPOSE_RPC);
			worker_entry_forget_link(worker);
			disconnect(d, worker, "it stopped renewing its lease");
		}
		if (worker_entry_is_attached(worker))
			leases_schedule_check(d, timeout_us);
		preassign_expire(d, worker);
		worker_registry_update_role(d, worker);
		if (worker_entry_job_count(worker) > 0 &&
		    (d->now_us >= expiry_us || has_own_expiry))
			expire_lease(d, worker);
		else if (worker_entry_job_count(worker) > 0)
			leases_schedule_check(d, expiry_us);
	}
}

/* An announcement may have been lost with the link, so repeat it until the worker attaches or
 * its node fails. The first repeat is immediate. Later ones are delayed, because a failed dial
 * also ends up here. */
static void handle_link_down(struct director *d, struct worker_entry *worker,
			     const struct event *event)
{
	bool is_current_link =
		worker_entry_is_linked(worker) && worker->peer.link == event->link.peer.link;

	if (is_current_link)
		worker_entry_forget_link(worker);
	if (is_current_link && worker_entry_is_attached(worker)) {
		disconnect(d, worker,
			   event->link.broken ? "its connection broke" : "its connection ended");
	} else if (!d->serving || !announce_is_needed(worker)) {
		return;
	} else if (is_current_link) {
		announce_to_worker(d, worker);
	} else {
		announce_retry_later(d, worker);
	}
}

void liveness_handle_link(struct director *d, const struct event *event)
{
	const struct peer *peer = &event->link.peer;
	struct worker_entry *worker = worker_table_find(&d->workers, peer->id);

	if (!worker || event->link.purpose != PURPOSE_RPC)
		return;
	if (!event->link.up) {
		handle_link_down(d, worker, event);
	} else if (!worker_entry_is_attached(worker) && (worker->is_worker || worker->registered)) {
		worker_entry_set_peer(worker, peer);
		if (d->serving)
			announce_to_worker(d, worker);
	}
}

void liveness_handle_member(struct director *d, const struct event *event)
{
	const struct node_info *info = event->notification.member.info;
	struct worker_entry *worker;

	if (event->notification.member.view != VIEW_ALL)
		return;
	/* Track every node, since a scheduler may run a worker too. */
	worker = worker_table_add(&d->workers, info->id);
	if (!worker)
		return;
	bool was_alive = worker->has_node_info && worker->member_state == MEMBER_ALIVE;
	/* It never attached in this epoch, so disconnect() has not logged it. */
	if (d->serving && event->notification.member.state == MEMBER_DEAD &&
	    worker->member_state != MEMBER_DEAD && worker_entry_job_count(worker) > 0 &&
	    worker->last_contact_us < d->serving_since_us)
		outbox_log(d->outbox, LOG_LEVEL_INFO,
			   "worker disconnected: id=%s name=%s jobs=%u why=\"its node failed\"",
			   id_text(worker->id).s, info->name, worker_entry_job_count(worker));
	if (worker_entry_update_member(worker, event->notification.member.state, info)) {
		d->workers.version++;
		if (d->serving && worker_entry_is_accepted(worker))
			drains_check_rename(d, worker);
	}
	if (!worker_entry_is_live(worker))
		worker_admin_check_after_lease(d, worker);
	else if (worker->absence.since_us || worker_entry_is_draining(worker))
		worker_admin_check_now(d);
	if (d->serving && (worker->is_worker || worker->registered) &&
	    worker->member_state == MEMBER_ALIVE && !was_alive && !worker_entry_is_attached(worker))
		announce_to_worker(d, worker);
}

const struct director_module liveness_module = {
	.turn = liveness_turn,
	.deadline_us = leases_deadline_us,
};
