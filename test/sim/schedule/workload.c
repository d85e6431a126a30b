/* Edits and prints workloads. */
#include "test/sim/schedule/workload.h"

#include <stdio.h>
#include <sys/param.h>

#include "core/base/grow.h"

struct workload workload_uniform(uint32_t workers, uint32_t cores)
{
	struct workload workload = {.workers = workers, .exit_us = SECOND_US};

	for (uint32_t i = 0; i < WORKER_KINDS_MAX; i++)
		workload.kinds[i] = (struct amounts){{[SLOTS] = cores, [CORES] = cores}};
	return workload;
}

void workload_add(struct workload *workload, struct workload_job job)
{
	uint32_t at = workload->count;

	while (at > 0 && workload->jobs[at - 1].submit_us > job.submit_us)
		at--;
	job.start_us = NEVER;
	GROW(workload->jobs, workload->capacity, workload->count + 1, 64);
	INSERT_AT(workload->jobs, workload->count, at, job);
}

struct workload workload_copy(const struct workload *workload)
{
	struct workload copy = *workload;

	copy.jobs = grow_resize(NULL, workload->capacity, sizeof(*copy.jobs));
	memcpy(copy.jobs, workload->jobs, workload->count * sizeof(*copy.jobs));
	return copy;
}

void workload_remove(struct workload *workload, uint32_t first, uint32_t count)
{
	workload->count -= count;
	memmove(&workload->jobs[first], &workload->jobs[first + count],
		(workload->count - first) * sizeof(*workload->jobs));
}

uint32_t workload_array_size(const struct workload *workload, uint32_t first)
{
	const uint32_t array = workload->jobs[first].array;
	uint32_t end = first + 1;

	while (array && end < workload->count && workload->jobs[end].array == array)
		end++;
	return end - first;
}

bool workload_jobs_are_alike(const struct workload_job *a, const struct workload_job *b)
{
	return a->owner == b->owner && a->priority == b->priority && a->limit_us == b->limit_us &&
	       a->nodes == b->nodes && a->tasks_per_node == b->tasks_per_node &&
	       a->cores == b->cores && a->memory_gib == b->memory_gib && a->gpus == b->gpus &&
	       a->steps == b->steps && a->group == b->group && a->excluded == b->excluded &&
	       a->exclusive == b->exclusive && a->preemptible == b->preemptible &&
	       a->missing_rack == b->missing_rack;
}

static void print_number(const char *name, uint32_t value)
{
	if (value)
		printf(" %s=%u", name, value);
}

static void print_time(const char *name, uint64_t time_us)
{
	if (time_us == NEVER)
		printf(" %s=never", name);
	else if (time_us)
		printf(" %s=%.9gs", name, seconds(time_us));
}

static void print_workers(const char *name, uint32_t workers)
{
	if (workers)
		printf(" %s=", name);
	for (; workers; workers &= workers - 1)
		printf("w%d%s", __builtin_ctz(workers), workers & (workers - 1) ? "," : "");
}

static void print_amounts(const char *prefix, uint32_t index, struct amounts amounts)
{
	static const char *const names[] = {"slots", "cores", "memory_gib", "gpus"};

	if (!amounts_any(amounts))
		return;
	printf("%s%u:", prefix, index);
	for (enum amount i = 0; i < AMOUNT_COUNT; i++)
		print_number(names[i], amounts.of[i]);
	printf("\n");
}

static void print_job(uint32_t index, const struct workload_job *job)
{
	printf("job %u:", index);
	print_time("submit", job->submit_us);
	print_time("run", job->run_us);
	print_time("timeout", job->limit_us);
	print_number("owner", job->owner);
	print_number("priority", job->priority);
	print_number("nodes", job->nodes > 1 ? job->nodes : 0);
	print_number("tasks_per_node", job->tasks_per_node);
	print_number("cores", job->cores);
	print_number("memory_gib", job->memory_gib);
	print_number("gpus", job->gpus);
	print_number("steps", job->steps);
	print_number("group", job->group);
	print_workers("excluded", job->excluded);
	print_number("array", job->array);
	print_number("max_parallel", job->max_parallel);
	print_number("exclusive", job->exclusive);
	print_number("preemptible", job->preemptible);
	print_number("exec", job->is_exec);
	if (job->start_us != NEVER) {
		printf(" -> starts at %.9gs", seconds(job->start_us));
		print_workers("workers", job->workers);
	}
	printf("\n");
}

void workload_print(const struct workload *workload)
{
	printf("cluster: workers=%u", workload->workers);
	print_number("fair_share", workload->fair_share);
	print_number("batched", workload->is_batched);
	print_number("long_running_after_s", workload->long_running_after_s);
	print_time("failover_interval", workload->failover_interval_us);
	print_time("exit", workload->exit_us);
	print_time("until", workload->until_us);
	printf("\n");
	for (uint32_t i = 0; i < MIN(workload->workers, WORKER_KINDS_MAX); i++)
		print_amounts("w", i, workload->kinds[i]);
	for (uint32_t i = 0; i < WORKLOAD_GROUPS_MAX; i++) {
		const struct workload_group *group = &workload->groups[i];

		if (!group->members && !group->max_active)
			continue;
		printf("group %u: %s", i, group_policy_names[group->policy]);
		print_workers("members", group->members);
		print_number("max_active", group->max_active);
		printf("\n");
	}
	for (uint32_t i = 0; i < WORKLOAD_WINDOWS_MAX; i++) {
		if (workload->windows[i].end_us == 0)
			continue;
		printf("window %u:", i);
		print_time("start", workload->windows[i].start_us);
		print_time("end", workload->windows[i].end_us);
		print_workers("workers", workload->windows[i].workers);
		printf("\n");
	}
	for (uint32_t i = 0; i < LIMITED_OWNERS_MAX; i++)
		print_amounts("limits of owner ", i, workload->limits[i]);
	for (uint32_t i = 0; i < workload->count; i++)
		print_job(i, &workload->jobs[i]);
}
