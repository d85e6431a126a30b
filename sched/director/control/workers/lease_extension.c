/* Lease extensions for a planned outage of the schedulers. */
#include "sched/director/control/workers/lease_extension.h"

#include "core/base/minmax.h"
#include "sched/director/control/context.h"
#include "sched/director/control/workers/announce.h"
#include "sched/director/control/workers/worker_registry.h"

/* From the last announcement until the stopping node has certainly exited. */
#define ANNOUNCEMENT_US UINT64_C(5000000)

/* A check visits every worker, so it waits for the confirmations of others. */
#define RECHECK_US UINT64_C(1000000)

/* The longest extensions of an attempt's own lease. With the default lease, the first leaves the next agent
 * 10 s to renew it before SIGTERM. */
#define OWN_RESTART_MS 12000u
#define OWN_OUTAGE_MS  90000u

struct lease_extension_state {
	uint64_t announced_until_us; /* an outage is expected before then */
	uint64_t last_serial;
	uint64_t check_us; /* when an extension or the announcement may be over */
};

static void schedule_check(struct director *d, uint64_t at_us)
{
	d->lease_extension->check_us = min_u64(d->lease_extension->check_us, at_us);
}

void lease_extension_start(struct director *d)
{
	d->lease_extension->announced_until_us = 0;
	d->lease_extension->check_us = d->now_us;
	for (uint32_t i = 0; i < d->workers.count; i++) {
		struct worker_entry *worker = d->workers.entries[i];

		worker->extension = (struct worker_extension){0};
		if (worker->extension_ms > 0)
			worker->extension.until_us = lease_end_us(d->now_us, worker->extension_ms);
	}
}

bool lease_extension_outage_is_announced(const struct director *d)
{
	return d->now_us < d->lease_extension->announced_until_us;
}

static bool is_enabled(const struct director *d)
{
	return d->config.planned_outage_grace_ms > d->config.lease_ms;
}

static void stage_extension(struct director *d, struct worker_entry *worker, uint32_t length_ms)
{
	if (worker->extension_ms < length_ms)
		worker->extension_ms = length_ms;
	worker->extension.phase = EXTENSION_STAGED;
	worker_registry_update(d, worker, ON_COMMIT_EXTEND_LEASE);
}

static bool has_own_lease(const struct worker_entry *worker)
{
	for (const struct job_entry *entry = worker_jobs_first(worker); entry;
	     entry = worker_jobs_next(entry))
		if (entry->lease_ms > 0)
			return true;
	return false;
}

uint32_t lease_extension_own_ms(const struct worker_entry *worker)
{
	return (uint32_t)min_u64(worker->extension_ms,
				 worker->extends_own_for_outage ? OWN_OUTAGE_MS : OWN_RESTART_MS);
}

/* Returns whether the worker needs nothing more. */
static bool extend(struct director *d, struct worker_entry *worker)
{
	const enum extension_phase phase = worker->extension.phase;
	const bool own_is_short = !worker->extends_own_for_outage && has_own_lease(worker);

	if (worker_entry_job_count(worker) == 0 || !worker->registered ||
	    (phase == EXTENSION_GRANTED && !own_is_short))
		return true;
	if (!worker_entry_is_attached(worker))
		return !worker_entry_is_live(worker);
	/* The commit of an earlier write would let a grant go out before this one has committed. */
	if ((phase == EXTENSION_NONE || own_is_short) && worker->pending_writes == 0) {
		worker->extends_own_for_outage |= own_is_short;
		stage_extension(d, worker, d->config.planned_outage_grace_ms);
	}
	return false;
}

bool lease_extension_announce_outage(struct director *d)
{
	const bool is_new = !lease_extension_outage_is_announced(d);
	uint32_t waiting = 0, away = 0;

	if (!is_enabled(d))
		return true;
	d->lease_extension->announced_until_us = d->now_us + ANNOUNCEMENT_US;
	schedule_check(d, d->lease_extension->announced_until_us);
	for (uint32_t i = 0; i < d->workers.count; i++) {
		struct worker_entry *worker = d->workers.entries[i];

		/* An earlier extension does not cover the attempts that started since. */
		if (is_new && worker->extension.phase != EXTENSION_STAGED)
			worker->extension.phase = EXTENSION_NONE;
		waiting += !extend(d, worker);
		away += !worker_entry_is_attached(worker) && worker_entry_job_count(worker) > 0 &&
			!worker_entry_is_live(worker) && worker->extension.until_us <= d->now_us;
	}
	if (is_new && away > 0)
		outbox_log(
			d->outbox, LOG_LEVEL_WARN,
			"jobs on stopped or unreachable nodes get no longer lease for this outage: "
			"workers=%u",
			away);
	if (is_new && waiting > 0)
		outbox_log(d->outbox, LOG_LEVEL_INFO,
			   "extending leases for a planned outage: workers=%u for_s=%u", waiting,
			   d->config.planned_outage_grace_ms / 1000);
	return waiting == 0;
}

/* 0 if the worker's attempts need none. */
static uint32_t length_for_stop_ms(const struct director *d, const struct worker_entry *worker)
{
	if (!worker->registered || worker_entry_job_count(worker) == 0)
		return 0;
	if (is_enabled(d) && worker->is_scheduler)
		return d->config.planned_outage_grace_ms;
	return has_own_lease(worker) ? (uint32_t)min_u64(d->config.restart_grace_ms, OWN_RESTART_MS)
				     : 0;
}

bool lease_extension_prepare_stop(struct director *d, struct worker_entry *worker)
{
	const uint32_t length_ms = length_for_stop_ms(d, worker);

	if (length_ms == 0)
		return false;
	if (!worker->restarting) { /* else it has asked before */
		stage_extension(d, worker, length_ms);
		schedule_check(d, d->now_us + RECHECK_US);
	}
	return true;
}

static void begin_change(struct director *d, struct worker_entry *worker,
			 enum extension_phase phase)
{
	worker->extension.phase = phase;
	worker->extension.serial = ++d->lease_extension->last_serial;
}

void lease_extension_write_done(struct director *d, struct id worker_id, bool committed)
{
	struct worker_entry *worker = worker_table_find(&d->workers, worker_id);

	if (!worker)
		return;
	if (!committed || !worker->registered) {
		worker->extension.phase = EXTENSION_NONE;
		return;
	}
	begin_change(d, worker, EXTENSION_GRANTING);
	const bool grant_follows = worker->restarting && worker->pending_writes > 0;

	if (worker_entry_is_attached(worker) && !grant_follows)
		announce_reattach(d, worker);
}

/* A new director does not know whether its predecessor heard an announcement a moment ago. */
static bool outage_may_follow(const struct director *d)
{
	return lease_extension_outage_is_announced(d) ||
	       d->now_us < d->serving_since_us + ANNOUNCEMENT_US;
}

void lease_extension_grant(struct director *d, struct worker_entry *worker,
			   struct lease_terms *terms)
{
	struct worker_extension *extension = &worker->extension;
	const bool is_extended =
		extension->phase == EXTENSION_GRANTING || extension->phase == EXTENSION_GRANTED;

	if ((lease_extension_outage_is_announced(d) || worker->restarting) && is_extended) {
		terms->extension_serial = extension->serial;
		terms->extension_ms = worker->extension_ms;
		terms->own_extension_ms = lease_extension_own_ms(worker);
		extension->until_us = lease_end_us(d->now_us, worker->extension_ms);
		return;
	}
	if (outage_may_follow(d) || extension->phase == EXTENSION_STAGED ||
	    d->now_us >= extension->until_us)
		return;
	if (extension->phase != EXTENSION_ENDING)
		begin_change(d, worker, EXTENSION_ENDING);
	terms->extension_serial = extension->serial;
}

void lease_extension_confirm(struct director *d, struct worker_entry *worker, uint64_t serial)
{
	struct worker_extension *extension = &worker->extension;

	if (serial != extension->serial)
		return;
	if (extension->phase == EXTENSION_GRANTING) {
		extension->phase = EXTENSION_GRANTED;
	} else if (extension->phase == EXTENSION_ENDING) {
		*extension = (struct worker_extension){0};
		schedule_check(d, d->now_us + RECHECK_US);
	}
}

static void clear_if_over(struct director *d, struct worker_entry *worker)
{
	if (worker_entry_job_count(worker) > 0 && d->now_us < worker->extension.until_us) {
		schedule_check(d, worker->extension.until_us);
		return;
	}
	schedule_check(d, d->now_us + RECHECK_US); /* a write may be rolled back */
	if (worker->pending_writes > 0)
		return;
	worker->extension = (struct worker_extension){0};
	worker->extension_ms = 0;
	worker->extends_own_for_outage = false;
	worker_registry_update(d, worker, ON_COMMIT_WORKER_UPDATED);
}

/* Clear the records of the workers whose extensions are over. */
static void lease_extension_turn(struct director *d)
{
	if (d->now_us < d->lease_extension->check_us)
		return;
	d->lease_extension->check_us = UINT64_MAX;
	if (lease_extension_outage_is_announced(d)) {
		schedule_check(d, d->lease_extension->announced_until_us);
		return;
	}
	for (uint32_t i = 0; i < d->workers.count; i++) {
		struct worker_entry *worker = d->workers.entries[i];

		if (worker->registered && worker->extension_ms > 0)
			clear_if_over(d, worker);
		else if (worker->pending_writes > 0) /* a rollback may restore the extension */
			schedule_check(d, d->now_us + RECHECK_US);
	}
}

static uint64_t lease_extension_deadline_us(const struct director *d)
{
	return d->lease_extension->check_us;
}

const struct director_module lease_extension_module = {
	.state = MODULE_STATE(lease_extension),
	.turn = lease_extension_turn,
	.deadline_us = lease_extension_deadline_us,
};
