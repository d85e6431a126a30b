/* The wait of a task that was given back. */
#include "sched/director/control/queue/given_back.h"

#include <stdio.h>

#include "core/base/minmax.h"
#include "sched/director/control/context.h"
#include "sched/director/control/txn.h"

#define CHECK_US UINT64_C(200000)

struct given_back_state {
	uint64_t check_us; /* 0 if no task waits */
};

void given_back_check_within(struct director *d, uint64_t delay_us)
{
	const uint64_t at_us = d->now_us + delay_us;

	if (d->given_back->check_us == 0 || at_us < d->given_back->check_us)
		d->given_back->check_us = at_us;
}

void given_back_check_soon(struct director *d)
{
	given_back_check_within(d, CHECK_US);
}

static const struct job_entry *first_waiting_task(const struct job_entry *root)
{
	const struct job_entry *task = root->next_step;

	while (task && !job_entry_is_given_back(task))
		task = task->next_step;
	return task;
}

static void given_back_start(struct director *d)
{
	d->given_back->check_us = 0;
	for (uint32_t i = 0; i < d->workers.count; i++)
		for (const struct job_entry *entry = worker_jobs_first(d->workers.entries[i]);
		     entry; entry = worker_jobs_next(entry))
			if (job_entry_is_given_back(entry))
				given_back_check_soon(d);
}

void given_back_watch(struct director *d, const struct job_entry *root)
{
	if (root && first_waiting_task(root))
		given_back_check_soon(d);
}

uint64_t given_back_max_wait_us(const struct director *d)
{
	return max_u64(d->config.restart_grace_ms, d->config.lease_ms) * 1000;
}

static bool should_wait(const struct job_entry *entry, const struct job *task, int32_t code)
{
	const struct worker_entry *worker = entry->worker;

	if (worker->boot != entry->worker_boot) /* it has restarted */
		return code == REFUSAL_WORKER_FAULT || code == REFUSAL_UNSTARTED;
	const bool is_stopping = worker->restarting || (worker->slots == 0 && !worker->unhealthy);
	const bool may_await_repair =
		!job_restarts_when_lost(task) && !gang_task_was_given_back(task);

	return code == REFUSAL_WORKER_FAULT && (is_stopping || may_await_repair);
}

struct pending_batch *given_back_begin_wait(struct director *d, struct job_entry *entry,
					    const struct job *task, int32_t code,
					    const char *reason)
{
	struct job job;

	if (!entry->parent || !job_spec_is_gang(&task->spec) || task->state != JOB_EXECUTING)
		return NULL;
	/* Such tasks wait for each other, so the job can start again at no cost. */
	if (entry->resolves_image || gang_script_awaits_tasks(task))
		return NULL;
	if (!should_wait(entry, task, code))
		return NULL;
	if (txn_read_job(d, entry->parent, &job) != OK)
		return NULL;
	gang_give_back_task(&job, entry->step, d->wall_us + given_back_max_wait_us(d), reason,
			    txn_step_buffers(d));
	outbox_log(d->outbox, LOG_LEVEL_INFO,
		   "task waits for its worker: job=%s attempt=%u task=%u why=\"%s\"",
		   id_text(entry->id).s, entry->attempt, entry->step, reason);
	given_back_check_soon(d);
	return txn_stage_job(d, entry->parent, &job);
}

bool given_back_was_resumed(const struct director *d, const struct job_entry *entry)
{
	struct job task;

	return entry->parent && txn_read_job(d, entry, &task) == OK &&
	       gang_task_was_given_back(&task);
}

bool given_back_wait_reason(const struct director *d, const struct job_entry *root, char *out,
			    size_t size)
{
	const struct job_entry *task = first_waiting_task(root);
	char name[NAME_MAX_LEN + 1];
	struct job job;

	if (!task || txn_read_job(d, root, &job) != OK)
		return false;
	snprintf(out, size, "task %u has not started, and waits for %s: %s", task->step,
		 worker_entry_name(task->worker, name), job.reason);
	return true;
}

uint64_t given_back_deadline_us(const struct director *d)
{
	return d->given_back->check_us ? d->given_back->check_us : UINT64_MAX;
}

bool given_back_take_due_check(struct director *d)
{
	if (d->now_us < given_back_deadline_us(d))
		return false;
	d->given_back->check_us = 0;
	return true;
}

const struct director_module given_back_module = {
	.state = MODULE_STATE(given_back),
	.start = given_back_start,
};
