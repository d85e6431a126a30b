/* The start and the end of a multi-node job's tasks. */
#include "sched/director/control/queue/gangs.h"

#include "sched/director/control/arrays/arrays.h"
#include "sched/director/control/context.h"
#include "sched/director/control/jobs/accounting.h"
#include "sched/director/control/jobs/job_attempts.h"
#include "sched/director/control/txn.h"
#include "sched/director/control/workers/failing_workers.h"
#include "sched/shared/job/gang.h"

#define GANG_WAIT_US UINT64_C(1000000)

struct gangs_state {
	/* Not after the first gang_wait_us of any worker; 0 if there is none. */
	uint64_t wait_end_us;
};

/* Divide the devices of a worker's tasks among them. */
static void place_tasks(const struct worker_entry *worker, const struct job_size *size,
			struct parallel_step *tasks)
{
	struct resource_set named;
	const struct job_size node_size = job_size_per_node(size, &named);
	struct device_masks left =
		allocations_pick_devices(&worker->allocations, &worker->capacity, &node_size);

	for (uint32_t i = 0; i < size->tasks_per_node; i++) {
		tasks[i] =
			(struct parallel_step){.worker = worker->id, .worker_boot = worker->boot};
		for (uint32_t k = 0; size->named && k < size->named->count; k++) {
			tasks[i].devices.masks[k] =
				device_mask_lowest(left.masks[k], size->named->items[k].count);
			left.masks[k] &= ~tasks[i].devices.masks[k];
		}
	}
}

struct pending_batch *gangs_assign(struct director *d, struct job_entry *entry, struct job *job,
				   struct worker_entry *const *workers)
{
	struct resource_set named;
	const struct job_size size = job_size_of_whole(&job->spec, &named);
	struct parallel_step tasks[STEPS_MAX];

	for (uint32_t i = 0; i < size.nodes; i++)
		place_tasks(workers[i], &size, &tasks[(size_t)i * size.tasks_per_node]);
	if (job_is_array(job))
		return arrays_start_element(d, entry, (struct element_place){.tasks = tasks}, job);
	return job_attempts_assign_gang(d, entry, job, tasks);
}

static void end_wait(struct worker_entry *worker)
{
	if (worker)
		worker->gang_wait_us = 0;
}

static uint32_t count_assigned_tasks(const struct job_entry *entry)
{
	uint32_t count = 0;

	for (const struct job_entry *task = entry->next_step; task; task = task->next_step)
		count += task->worker != NULL;
	return count;
}

static void end_waits(struct director *d, const struct job_entry *entry)
{
	for (const struct job_entry *task = entry->next_step; task; task = task->next_step)
		end_wait(worker_table_find(&d->workers, task->worker_id));
}

static void begin_wait(struct director *d, const struct job_entry *task)
{
	if (d->jobs.fair_queue.count == 0 || task->worker->gang_wait_us ||
	    task->flow->job_class->size.preemptible)
		return;
	task->worker->gang_wait_us = d->now_us + GANG_WAIT_US;
	if (!d->gangs->wait_end_us)
		d->gangs->wait_end_us = task->worker->gang_wait_us;
}

void gangs_task_ended(struct director *d, const struct job_entry *task)
{
	if (count_assigned_tasks(task->parent) == 1)
		end_waits(d, task->parent);
	else
		begin_wait(d, task);
}

static bool is_success(const struct attempt_report *report)
{
	return report->code == 0 && report->signal == 0;
}

bool gangs_result_is_independent(const struct job_entry *task, const struct attempt_report *report)
{
	const bool is_stopped = task->state == JOB_ABORTING || task->state == JOB_CANCELLING;

	if (task->resolves_image)
		return false;
	/* A failure that came before the order to stop can still fail the job. */
	return is_success(report) || (is_stopped && !job_entry_command_has_ended(task));
}

/* Tasks often succeed one by one. If each such change decoded and indexed all of them, a job would cost
 * the square of their number. */
static struct pending_batch *stage_results(struct director *d, struct job_entry *entry,
					   struct job *job, const struct attempt_report *reports,
					   uint32_t count, bool ends_attempt)
{
	if (count == 1 && is_success(reports) && job->state == JOB_EXECUTING && !ends_attempt) {
		const struct parallel_step task =
			gang_record_success(job, reports, txn_stamp(d), txn_step_buffers(d));

		return txn_stage_task_end(d, entry, job, &task);
	}
	gang_finish_tasks(job, reports, count, txn_stamp(d), txn_step_buffers(d));
	return txn_stage_job(d, entry, job);
}

struct pending_batch *gangs_record_results(struct director *d, struct job_entry *entry,
					   struct job *job, const struct attempt_report *reports,
					   uint32_t count)
{
	const bool ends_attempt = count == count_assigned_tasks(entry);

	if (ends_attempt && entry->state == JOB_EXECUTING)
		failing_workers_observe_gang_success(d, entry);
	if (ends_attempt)
		end_waits(d, entry);
	else
		for (uint32_t i = 0; i < count; i++)
			begin_wait(d, job_index_find_step(&d->jobs, reports[i].attempt));
	accounting_set_reports(d, reports, count);
	struct pending_batch *batch = stage_results(d, entry, job, reports, count, ends_attempt);

	accounting_set_reports(d, NULL, 0);
	return batch;
}

static void gangs_turn(struct director *d)
{
	if (!d->gangs->wait_end_us || d->now_us < d->gangs->wait_end_us)
		return;
	d->gangs->wait_end_us = 0;
	for (uint32_t i = 0; i < d->workers.count; i++) {
		const uint64_t end_us = d->workers.entries[i]->gang_wait_us;

		if (end_us <= d->now_us)
			end_wait(d->workers.entries[i]);
		else if (!d->gangs->wait_end_us || end_us < d->gangs->wait_end_us)
			d->gangs->wait_end_us = end_us;
	}
}

static uint64_t gangs_deadline_us(const struct director *d)
{
	return d->gangs->wait_end_us ? d->gangs->wait_end_us : UINT64_MAX;
}

const struct director_module gangs_module = {
	.state = MODULE_STATE(gangs),
	.turn = gangs_turn,
	.deadline_us = gangs_deadline_us,
};
