/* The end of a task's wait: it is sent again, or its refusal takes effect. */
#include "sched/director/control/queue/given_back_checks.h"

#include <stdio.h>

#include "sched/director/control/context.h"
#include "sched/director/control/txn.h"
#include "sched/director/control/workers/announce.h"
#include "sched/director/control/workers/worker_admin.h"

#define COMMIT_CHECK_US UINT64_C(10000) /* the tasks of a job change one commit at a time */

static bool takes_tasks(const struct worker_entry *worker)
{
	return worker_entry_is_accepted(worker) && !worker_entry_must_reattach(worker) &&
	       worker->slots > 0 && !worker->unhealthy && !worker->restarting &&
	       !worker->backoff.is_active;
}

static bool is_whole_job_given_back(const struct job_entry *root)
{
	for (const struct job_entry *task = root->next_step; task; task = task->next_step)
		if (!job_entry_is_given_back(task))
			return false;
	return true;
}

/* Whether the task cannot start on its worker any more. */
static bool is_called_off(const struct director *d, const struct job_entry *entry)
{
	const struct worker_entry *worker = entry->worker;

	return entry->state != JOB_EXECUTING || job_entry_is_stale(entry) || !worker->registered ||
	       worker->powered_off || worker_admin_drain_expired(d, worker);
}

void given_back_checks_resume(struct director *d, struct job_entry *entry)
{
	const struct commit_action start = {.kind = ON_COMMIT_START_ATTEMPT,
					    .attempt = job_entry_attempt(entry)};
	struct job job;

	if (!takes_tasks(entry->worker) || is_called_off(d, entry) ||
	    txn_read_job(d, entry->parent, &job) != OK)
		return;
	gang_resume_task(&job, entry->step, entry->worker->boot, txn_step_buffers(d));
	pending_batch_on_commit(txn_stage_job(d, entry->parent, &job), &start);
}

/* Let the refusal take effect. */
static void end_wait(struct director *d, struct job_entry *entry, struct job *task)
{
	char reason[JOB_REASON_MAX];

	snprintf(reason, sizeof(reason), "%s",
		 task->reason[0] ? task->reason : "a worker refused it");
	task->was_given_back = true;
	if (task->state == JOB_EXECUTING)
		job_requeue(task, reason);
	else
		job_mark_lost(task, JOB_LOSS_ATTEMPT, reason, txn_stamp(d),
			      &d->scratch.step_results);
	(void)txn_stage_job(d, entry, task);
}

void given_back_checks_give_up(struct director *d, struct job_entry *entry)
{
	struct job task;

	if (txn_read_job(d, entry, &task) == OK)
		end_wait(d, entry, &task);
}

/* A deadline that is too far ahead is from before the clock was set back. */
static bool is_overdue(const struct director *d, const struct job *task)
{
	return d->wall_us >= task->due_us ||
	       task->due_us - d->wall_us > 2 * given_back_max_wait_us(d);
}

static void check_task(struct director *d, struct job_entry *entry)
{
	struct job task;

	if (!job_entry_is_committed(entry)) {
		given_back_check_within(d, COMMIT_CHECK_US);
		return;
	}
	given_back_check_soon(d);
	if (txn_read_job(d, entry, &task) != OK)
		return;
	if (is_called_off(d, entry) || is_overdue(d, &task) ||
	    is_whole_job_given_back(entry->parent)) {
		end_wait(d, entry, &task);
		given_back_check_within(d, COMMIT_CHECK_US);
	} else if (takes_tasks(entry->worker)) {
		announce_reattach(d, entry->worker);
	}
}

static void given_back_checks_turn(struct director *d)
{
	if (!given_back_take_due_check(d))
		return;
	for (uint32_t i = 0; i < d->workers.count; i++) {
		struct job_entry *entry = worker_jobs_first(d->workers.entries[i]), *next;

		for (; entry; entry = next) {
			next = worker_jobs_next(entry);
			if (job_entry_is_given_back(entry))
				check_task(d, entry);
		}
	}
}

const struct director_module given_back_checks_module = {
	.turn = given_back_checks_turn,
	.deadline_us = given_back_deadline_us,
};
