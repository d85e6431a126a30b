/* Enforcement of workers' admin state: drain deadlines, the end of restart grace, and stale
 * jobs. */
#include "sched/director/control/workers/worker_admin.h"

#include "sched/director/control/context.h"
#include "sched/director/control/results/result_moves.h"
#include "sched/director/control/txn.h"
#include "sched/director/control/workers/announce.h"
#include "sched/director/control/workers/removals.h"
#include "sched/director/control/workers/scheduler_records.h"
#include "sched/director/control/workers/worker_command.h"
#include "sched/director/control/workers/worker_expiry.h"
#include "sched/director/control/workers/worker_registry.h"
#include "sched/shared/proto/results/result_moves.h"

/* Drain deadlines are wall-clock times, and that clock can jump: check at least this often. */
#define CLOCK_POLL_US UINT64_C(10000000)
/* Delay before revisiting a job that had an uncommitted change. */
#define UNCOMMITTED_RECHECK_US 100000u

struct worker_admin_timer {
	uint64_t check_us;
};

void worker_admin_check_now(struct director *d)
{
	d->worker_admin->check_us = d->now_us;
}

bool worker_admin_drain_expired(const struct director *d, const struct worker_entry *worker)
{
	return worker_entry_is_draining(worker) && worker->admin.drain_deadline_us &&
	       d->wall_us >= worker->admin.drain_deadline_us;
}

static void schedule_check(struct director *d, uint64_t delay_us)
{
	uint64_t at_us = d->now_us + (delay_us < CLOCK_POLL_US ? delay_us : CLOCK_POLL_US);

	if (at_us < d->worker_admin->check_us)
		d->worker_admin->check_us = at_us;
}

void worker_admin_check_after_lease(struct director *d, const struct worker_entry *worker)
{
	uint64_t expiry_us = worker_entry_lease_expiry_us(worker, d->config.lease_ms);

	schedule_check(d, expiry_us > d->now_us ? expiry_us - d->now_us : 0);
}

static void end_drained_attempts(struct director *d, const struct worker_entry *worker)
{
	/* A worker refuses to kill an attempt that it has forgotten, which would requeue the job. */
	if (!worker_entry_is_reconciled(worker))
		return;
	for (const struct job_entry *entry = worker_jobs_first(worker); entry;
	     entry = worker_jobs_next(entry))
		if (job_entry_is_committed(entry))
			worker_command_drain(d, entry);
		else
			schedule_check(d, UNCOMMITTED_RECHECK_US);
}

/* Remove an expired restart grace from the record, so that later directors detect a loss after a
 * normal lease. */
static void expire_restart_grace(struct director *d, struct worker_entry *worker)
{
	if (d->now_us < worker->grace_until_us) {
		schedule_check(d, worker->grace_until_us - d->now_us);
		return;
	}
	worker_registry_set_restart_grace(worker, 0);
	worker_registry_update(d, worker, ON_COMMIT_WORKER_UPDATED);
}

static uint64_t worker_admin_deadline_us(const struct director *d)
{
	return scheduler_records_await_check(d) ? d->now_us : d->worker_admin->check_us;
}

static void worker_admin_turn(struct director *d)
{
	if (d->now_us < worker_admin_deadline_us(d))
		return;
	d->worker_admin->check_us = UINT64_MAX;
	for (uint32_t i = 0; i < d->workers.count; i++) {
		struct worker_entry *worker = d->workers.entries[i];

		if (worker_admin_drain_expired(d, worker))
			end_drained_attempts(d, worker);
		else if (worker_entry_is_draining(worker) && worker->admin.drain_deadline_us)
			schedule_check(d, worker->admin.drain_deadline_us - d->wall_us);
		if (worker_entry_is_draining(worker) && worker_entry_is_attached(worker)) {
			result_moves_remind(d, worker);
			schedule_check(d, MOVE_REMINDER_US);
		}
		if (worker->admin.restart_grace_ms > 0 && worker->registered &&
		    worker->pending_writes == 0)
			expire_restart_grace(d, worker);
		removals_check_return(d, worker);
		const uint64_t delay_us = worker_expiry_check(d, worker);
		if (delay_us != UINT64_MAX)
			schedule_check(d, delay_us);
	}
	const uint64_t records_delay_us = scheduler_records_check(d);

	if (records_delay_us != UINT64_MAX)
		schedule_check(d, records_delay_us);
}

bool worker_admin_resolve_stale(struct director *d, struct worker_entry *worker)
{
	uint32_t stale_count = 0;

	for (struct job_entry *entry = worker_jobs_first(worker), *next;
	     entry && worker->stale_decision != STALE_JOBS_UNDECIDED; entry = next) {
		struct job job;

		next = worker_jobs_next(entry);
		const bool committed = job_entry_is_committed(entry);
		if (!job_entry_is_stale(entry) || (committed && txn_read_job(d, entry, &job) != OK))
			continue;
		stale_count++;
		/* Parallel steps change one per commit; the next attach continues here. */
		if (!committed)
			continue;
		if (worker->stale_decision == STALE_JOBS_RESTORE)
			job.assigned_us = txn_stamp(d);
		else
			job_fail(&job, "discarded by an operator after its worker was removed",
				 txn_stamp(d));
		(void)txn_stage_job(d, entry, &job);
	}
	if (stale_count == 0)
		worker_entry_decide_stale_jobs(worker, STALE_JOBS_UNDECIDED);
	else
		announce_require_reattach(d, worker);
	return stale_count > 0;
}

const struct director_module worker_admin_module = {
	.state = MODULE_STATE(worker_admin),
	.start = worker_admin_check_now,
	.turn = worker_admin_turn,
	.deadline_us = worker_admin_deadline_us,
};
