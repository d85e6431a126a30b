/* Granting leases to workers. */
#include "sched/director/control/workers/leases.h"
#include "sched/director/control/workers/lease_history.h"

#include "core/base/minmax.h"
#include "core/base/must.h"
#include "sched/director/control/context.h"
#include "sched/director/control/queue/given_back.h"
#include "sched/director/control/results/result_copies.h"
#include "sched/director/control/role/failover.h"
#include "sched/director/control/role/read_fence.h"
#include "sched/director/control/workers/announce.h"
#include "sched/director/control/workers/lease_extension.h"
#include "sched/director/control/workers/outage_grace.h"
#include "sched/director/control/workers/worker_registry.h"
#include "sched/director/model/worker_group.h"

struct leases_state {
	uint64_t load_until_us; /* a client wants the workers' load until then */
	/* No lease, contact deadline or pre-assignment expires before this time. */
	uint64_t check_us;
};

static void leases_init(struct director *d)
{
	d->leases->check_us = UINT64_MAX;
}

/* Restart all leases when this node starts serving: its predecessor may have just granted them. */
static void leases_start(struct director *d)
{
	for (uint32_t i = 0; i < d->workers.count; i++) {
		worker_entry_renew_lease(d->workers.entries[i], d->now_us);
		worker_entry_renew_grace(d->workers.entries[i], d->now_us);
		d->workers.entries[i]->own_leases.granted_us = d->now_us;
	}
	outage_grace_start(d);
	lease_extension_start(d);
	d->leases->check_us = d->now_us;
}

uint32_t leases_ordinary_ms(const struct director *d, const struct worker_entry *worker)
{
	if (!d->config.lacks_stored_policy || worker->attach.own_lease_ms == 0)
		return d->config.lease_ms;
	/* Invariant 3 of role/stored_policy.h. */
	return (uint32_t)min_u64(d->config.lease_ms, worker->attach.own_lease_ms);
}

void leases_schedule_check(struct director *d, uint64_t at_us)
{
	d->leases->check_us = min_u64(d->leases->check_us, at_us);
}

bool leases_take_due_check(struct director *d)
{
	if (d->now_us < d->leases->check_us)
		return false;
	d->leases->check_us = UINT64_MAX;
	return true;
}

uint64_t leases_deadline_us(const struct director *d)
{
	return d->leases->check_us;
}

void leases_extend(struct director *d, struct worker_entry *worker)
{
	worker_entry_renew_lease(worker, d->now_us);
	leases_schedule_check(d, worker_entry_lease_expiry_us(worker, d->config.lease_ms));
}

/* Its worker renews that lease only from its assignment until its processes have exited. */
bool leases_is_own(const struct job_entry *entry)
{
	return entry->lease_ms > 0 && !job_entry_is_preassigned(entry) &&
	       !job_entry_is_given_back(entry) && !entry->has_vacated;
}

static void schedule_own_expiry(struct director *d, const struct job_entry *entry)
{
	if (entry->lease_ms > 0)
		leases_schedule_check(d, lease_end_us(d->now_us, entry->lease_ms));
}

void leases_extend_for(struct director *d, const struct job_entry *entry)
{
	leases_extend(d, entry->worker);
	if (entry->lease_ms > 0)
		entry->worker->own_leases.assigned_us = d->now_us;
	schedule_own_expiry(d, entry);
}

/* Only a grant starts such a lease, and no extension was granted later than the last. An attempt that has not
 * started also gets the time to ask for one. */
static uint64_t own_expiry_us(const struct job_entry *entry)
{
	const uint64_t start_us =
		max_u64(entry->worker->own_leases.granted_us,
			entry->started_us == 0 ? entry->worker->own_leases.assigned_us : 0);
	const uint64_t extended_us =
		min_u64(entry->worker->extension.until_us,
			lease_end_us(start_us, lease_extension_own_ms(entry->worker)));

	return max_u64(lease_end_us(start_us, entry->lease_ms), extended_us);
}

static uint64_t single_expiry_us(const struct director *d, const struct job_entry *entry)
{
	const struct worker_entry *worker = entry->worker;
	const uint64_t expiry_us = worker_entry_lease_expiry_us(worker, d->config.lease_ms);

	if (worker->powered_off || entry->on_lost == ON_LOST_HOLD)
		return expiry_us;
	if (leases_is_own(entry))
		return own_expiry_us(entry);
	const uint64_t grace_end_us =
		lease_end_us(worker->lease_start_us, outage_grace_granted_ms(d, entry));

	return max_u64(expiry_us, max_u64(grace_end_us, worker->extension.until_us));
}

/* Losing a parallel step with its worker also discards the work of the steps that share its
 * directory, so it is awaited for as long as they are. */
uint64_t leases_attempt_expiry_us(const struct director *d, const struct job_entry *entry)
{
	uint64_t expiry_us = single_expiry_us(d, entry);

	if (!entry->parent || !entry->parent->has_workdir)
		return expiry_us;
	for (const struct job_entry *step = entry->parent->next_step; step; step = step->next_step)
		if (step->worker == entry->worker)
			expiry_us = max_u64(expiry_us, single_expiry_us(d, step));
	return expiry_us;
}

uint64_t leases_last_expiry_us(const struct director *d, const struct worker_entry *worker)
{
	uint64_t expiry_us = 0;

	for (const struct job_entry *entry = worker_jobs_first(worker); entry;
	     entry = worker_jobs_next(entry))
		expiry_us = max_u64(expiry_us, single_expiry_us(d, entry));
	return expiry_us;
}

/* The number of an attempt that the worker may not have yet can be used again, and `node restore`
 * changes the stamp that a stale attempt's grace depends on. */
static bool may_have_terms(const struct job_entry *entry)
{
	return !job_entry_is_preassigned(entry) && !job_entry_is_stale(entry) &&
	       (job_entry_is_acknowledged(entry) || job_entry_is_committed(entry));
}

static struct lease_terms build_terms(struct director *d, struct worker_entry *worker,
				      struct buffer *graces)
{
	const struct grace_terms grace_terms = outage_grace_grant(d, worker);
	struct lease_terms terms = {0};

	lease_extension_grant(d, worker, &terms);
	for (const struct job_entry *entry = worker_jobs_first(worker); entry;
	     entry = worker_jobs_next(entry)) {
		const struct attempt_grace grace = {
			.attempt = job_entry_attempt(entry),
			.grace_ms = outage_grace_under_ms(d, grace_terms, entry)};

		schedule_own_expiry(d, entry);
		if (!may_have_terms(entry) || (grace.grace_ms == 0 && terms.extension_ms == 0))
			continue;
		if (attempt_graces_append(graces, &grace) != OK)
			break; /* no worker holds more */
	}
	terms.graces = buffer_bytes(graces);
	return terms;
}

static void send_grant(struct director *d, struct worker_entry *worker, struct lease_grant *lease)
{
	AUTO_BUFFER graces = BUFFER_INIT(ATTEMPT_GRACES_BYTES);

	lease->wall_us = d->wall_us;
	lease->terms = build_terms(d, worker, &graces);
	lease->may_leave = worker_entry_job_count(worker) == 0 &&
			   id_is_none(worker->holds[0].job) && id_is_none(worker->holds[1].job) &&
			   !worker_entry_is_disabled(worker) && !worker_entry_is_draining(worker) &&
			   !reboot_state_takes_no_jobs(worker->reboot.state) &&
			   !result_copies_may_need(d, worker) && failover_may_assign(d);
	outbox_frame(d->outbox, &worker->peer, PURPOSE_RPC, FRAME_LEASE_GRANT, 0,
		     ENCODE_BODY(d, lease_grant_encode, lease));
	lease_history_note_grant(d, worker);
	worker->own_leases.granted_us = d->now_us;
	leases_extend(d, worker);
}

/* An agent that is about to restart gets a longer lease. It is committed first, so that later
 * directors honour it. The action's request_id carries `sent_us`. Returns false if a normal
 * lease should be granted instead. */
static bool stage_restart_grace(struct director *d, struct worker_entry *worker, uint64_t sent_us)
{
	const bool is_extended = lease_extension_prepare_stop(d, worker);
	const bool has_grace = d->config.restart_grace_ms > d->config.lease_ms;

	if (!has_grace && !is_extended)
		return false;
	struct pending_batch *batch = pending_batches_current(&d->batches);
	worker_entry_mark_restarting(worker);
	/* The worker may still hold a longer grace from before a change of the policy. */
	if (has_grace && worker->admin.restart_grace_ms < d->config.restart_grace_ms)
		worker_registry_set_restart_grace(worker, d->config.restart_grace_ms);
	worker_registry_stage(d, worker, batch);
	pending_batch_on_commit(batch, &(struct commit_action){.kind = ON_COMMIT_GRANT_GRACE,
							       .subject = worker->id,
							       .reply = {.peer = worker->peer,
									 .request_id = sent_us}});
	return true;
}

void leases_handle_request(struct director *d, const struct event *event)
{
	struct lease_request request;

	if (lease_request_decode(event->frame.body, &request) != OK ||
	    !id_equal(request.node, event->frame.peer.id))
		return;
	struct worker_entry *worker = worker_table_find(&d->workers, request.node);
	if (!worker || !worker_entry_is_attached(worker) ||
	    worker->peer.link != event->frame.peer.link) {
		/* Only an attached worker is known to hold no attempt that was given up. One
		 * that uses a different link also attaches again, so that both sides agree on
		 * the link. */
		if (worker)
			announce_to_worker(d, worker);
		return;
	}
	worker_entry_record_contact(worker, d->now_us);
	worker_entry_set_samples(worker,
				 &(struct worker_samples){.load = request.load,
							  .cpu = request.cpu_sample,
							  .memory = request.memory_sample,
							  .stuck_count = request.stuck_count});
	/* The request proves that this boot is alive, so its next inventory can be trusted. */
	if (worker->session == WORKER_SESSION_UNCONFIRMED) {
		worker_entry_confirm_boot(worker);
		announce_reattach(d, worker);
		return;
	}
	lease_extension_confirm(d, worker, request.extension_serial);
	outage_grace_update(d, worker);
	if (worker_entry_must_reattach(worker) ||
	    (request.restarting && stage_restart_grace(d, worker, request.sent_us)))
		return;
	worker_table_request_lease(&d->workers, worker, request.sent_us);
	read_fence_request(d);
}

/* A worker needs three renewals to report its CPU use, so ask for more than a lease. */
void leases_request_load(struct director *d)
{
	d->leases->load_until_us = d->now_us + (d->config.lease_ms + 30000) * UINT64_C(1000);
}

void leases_fence_started(struct director *d, uint64_t token)
{
	worker_table_set_lease_fence(&d->workers, token);
}

void leases_fence_done(struct director *d, uint64_t token, enum err err)
{
	bool wants_load =
		worker_groups_need_load(&d->workers) || d->now_us < d->leases->load_until_us;
	struct worker_entry *worker;

	must(token != 0);
	while (d->serving && (worker = worker_table_pop_fenced(&d->workers, token))) {
		struct lease_grant lease = {.fence = d->fence,
					    .sent_us = worker->lease_requested_us,
					    .lease_ms = leases_ordinary_ms(d, worker),
					    .wants_load = wants_load};

		if (err != OK)
			continue; /* the worker retries */
		must(worker_entry_is_attached(worker));
		send_grant(d, worker, &lease);
	}
}

void leases_grant_restart_grace(struct director *d, const struct commit_action *action)
{
	struct worker_entry *worker = worker_table_find(&d->workers, action->subject);

	if (!worker || !worker_entry_is_attached(worker))
		return;
	/* The policy may have raised the grace since the worker's record was staged. */
	const uint64_t grace_ms =
		min_u64(d->config.restart_grace_ms, worker->admin.restart_grace_ms);
	const uint32_t lease_ms = leases_ordinary_ms(d, worker);
	struct lease_grant lease = {.fence = d->fence,
				    .sent_us = action->reply.request_id,
				    .lease_ms = (uint32_t)max_u64(grace_ms, lease_ms)};

	send_grant(d, worker, &lease);
	worker_entry_renew_grace(worker, d->now_us);
	leases_schedule_check(d, worker_entry_lease_expiry_us(worker, d->config.lease_ms));
}

const struct director_module leases_module = {
	.state = MODULE_STATE(leases),
	.open = leases_init,
	.start = leases_start,
};
