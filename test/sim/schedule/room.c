/* Adds up what tasks take of workers and limits. */
#include "test/sim/schedule/room.h"

#include <sys/param.h>

/* What is in use of the limits that one job counts towards. */
struct limit_use {
	struct amounts owner;
	uint32_t all_tasks, group_tasks, array_tasks;
};

/* And of the workers. */
struct use {
	struct limit_use limits;
	struct amounts workers[WORKER_KINDS_MAX];
};

static void add(struct amounts *sum, struct amounts amounts, uint32_t times)
{
	for (enum amount i = 0; i < AMOUNT_COUNT; i++)
		sum->of[i] += times * amounts.of[i];
}

static bool is_within(struct amounts amounts, const struct amounts *capacity)
{
	for (enum amount i = 0; i < AMOUNT_COUNT; i++)
		if (amounts.of[i] > capacity->of[i])
			return false;
	return true;
}

static uint32_t tasks_per_node(const struct workload_job *job)
{
	return MAX(job->tasks_per_node, 1);
}

static struct amounts task_size(const struct workload_job *job)
{
	return (struct amounts){{1, job->cores, job->memory_gib, job->gpus}};
}

const struct amounts *room_capacity(const struct workload *workload, uint32_t worker)
{
	return &workload->kinds[worker < WORKER_KINDS_MAX ? worker : 0];
}

/* What a task keeps from others. An exclusive job has one task on a worker. */
static struct amounts taken(const struct workload *workload, const struct workload_job *job,
			    uint32_t worker)
{
	return job->exclusive ? *room_capacity(workload, worker) : task_size(job);
}

static void count_in_limits(struct limit_use *use, const struct workload_job *job,
			    const struct workload_job *other, struct amounts size, uint32_t tasks)
{
	size.of[SLOTS] = 1;
	if (other->owner == job->owner)
		add(&use->owner, size, tasks);
	use->all_tasks += tasks;
	use->group_tasks += other->group == job->group ? tasks : 0;
	use->array_tasks += other->array == job->array ? tasks : 0;
}

static bool is_over(uint32_t used, uint32_t limit)
{
	return limit && used > limit;
}

static const char *find_exceeded_limit(const struct workload *workload,
				       const struct workload_job *job, const struct limit_use *use)
{
	for (enum amount i = 0; i < AMOUNT_COUNT && job->owner < LIMITED_OWNERS_MAX; i++)
		if (is_over(use->owner.of[i], workload->limits[job->owner].of[i]))
			return "exceeds its owner's limit";
	if (is_over(use->all_tasks, workload->groups[0].max_active) ||
	    is_over(use->group_tasks, workload->groups[job->group].max_active))
		return "exceeds a group's max_active";
	if (is_over(use->array_tasks, job->max_parallel * job->nodes * tasks_per_node(job)))
		return "exceeds its array's max_parallel";
	return NULL;
}

const char *room_find_excess(const struct workload *workload, const struct tasks *running,
			     const struct task *task)
{
	const struct workload_job *job = task->job;
	struct amounts on_worker = taken(workload, job, task->worker);
	struct limit_use use = {0};

	if (workload->workers <= WORKER_KINDS_MAX &&
	    !(room_eligible(workload, job) & 1u << task->worker))
		return "may not run there";
	if ((uint32_t)__builtin_popcountll(task->gpu_devices) != job->gpus)
		return "gets the wrong number of GPUs";
	count_in_limits(&use, job, job, on_worker, 1);
	for (uint32_t i = 0; i < running->count; i++) {
		const struct task *other = &running->items[i];
		const struct amounts size = taken(workload, other->job, other->worker);

		count_in_limits(&use, job, other->job, size, 1);
		if (other->worker != task->worker)
			continue;
		if (other->gpu_devices & task->gpu_devices)
			return "gets a GPU that is in use";
		add(&on_worker, size, 1);
	}
	if (!is_within(on_worker, room_capacity(workload, task->worker)))
		return "exceeds the worker";
	return find_exceeded_limit(workload, job, &use);
}

uint32_t room_eligible(const struct workload *workload, const struct workload_job *job)
{
	struct amounts size = {{0}};
	uint32_t eligible = 0;

	if (job->missing_rack)
		return 0;
	add(&size, task_size(job), tasks_per_node(job));
	for (uint32_t i = 0; i < workload->workers; i++)
		if (is_within(size, &workload->kinds[i]))
			eligible |= 1u << i;
	if (job->group)
		eligible &= workload->groups[job->group].members;
	return eligible & ~job->excluded;
}

bool room_is_pinned(const struct workload *workload, const struct workload_job *job)
{
	return (uint32_t)__builtin_popcount(room_eligible(workload, job)) <= job->nodes;
}

uint64_t room_limits(const struct workload *workload, const struct workload_job *job)
{
	const uint64_t first_group = 1u << WORKER_KINDS_MAX;
	const uint64_t first_owner = first_group << WORKLOAD_GROUPS_MAX;
	uint64_t needs = 0;

	if (workload->groups[0].max_active)
		needs |= first_group;
	if (workload->groups[job->group].max_active)
		needs |= first_group << job->group;
	if (job->owner < LIMITED_OWNERS_MAX && amounts_any(workload->limits[job->owner]))
		needs |= first_owner << job->owner;
	return needs;
}

uint64_t room_needs(const struct workload *workload, const struct workload_job *job)
{
	return room_eligible(workload, job) | room_limits(workload, job);
}

static void count_task(struct use *use, const struct workload *workload,
		       const struct workload_job *job, const struct task *task)
{
	const struct amounts size = taken(workload, task->job, task->worker);

	count_in_limits(&use->limits, job, task->job, size, 1);
	add(&use->workers[task->worker], size, 1);
}

/* An exclusive job counts against the limits as the largest worker that it could get. */
static bool fits(const struct workload *workload, const struct workload_job *job, struct use *use)
{
	const uint32_t eligible = room_eligible(workload, job);
	struct amounts largest = {{0}};
	uint32_t nodes = 0;

	for (uint32_t i = 0; i < workload->workers; i++) {
		const struct amounts size = taken(workload, job, i);

		if (!(eligible & 1u << i))
			continue;
		add(&use->workers[i], size, tasks_per_node(job));
		nodes += is_within(use->workers[i], &workload->kinds[i]);
		for (enum amount k = 0; k < AMOUNT_COUNT; k++)
			largest.of[k] = MAX(largest.of[k], size.of[k]);
	}
	count_in_limits(&use->limits, job, job, largest, job->nodes * tasks_per_node(job));
	return nodes >= job->nodes && !find_exceeded_limit(workload, job, &use->limits);
}

bool room_fits_alone(const struct workload *workload, const struct workload_job *job)
{
	return fits(workload, job, &(struct use){0});
}

static uint64_t latest_end_us(const struct task *task)
{
	return task->job->limit_us ? task->job->start_us + task->job->limit_us : NEVER;
}

bool room_fits_at(const struct workload *workload, const struct tasks *running,
		  const struct workload_job *job, uint64_t time_us)
{
	struct use use = {0};

	for (uint32_t i = 0; i < running->count; i++)
		if (!running->items[i].job->preemptible &&
		    latest_end_us(&running->items[i]) > time_us)
			count_task(&use, workload, job, &running->items[i]);
	return fits(workload, job, &use);
}

uint64_t room_earliest_us(const struct workload *workload, const struct tasks *running,
			  const struct workload_job *job, uint64_t now_us)
{
	uint64_t earliest_us = NEVER;

	if (room_fits_at(workload, running, job, now_us))
		return now_us;
	for (uint32_t i = 0; i < running->count; i++) {
		const uint64_t end_us = latest_end_us(&running->items[i]);

		if (end_us < earliest_us && room_fits_at(workload, running, job, end_us))
			earliest_us = end_us;
	}
	return earliest_us;
}

bool room_fits_eventually(const struct workload *workload, const struct tasks *running,
			  const struct workload_job *job)
{
	struct use use = {0};

	for (uint32_t i = 0; i < running->count; i++)
		if (!running->items[i].job->preemptible && running->items[i].job->run_us == NEVER)
			count_task(&use, workload, job, &running->items[i]);
	return fits(workload, job, &use);
}
