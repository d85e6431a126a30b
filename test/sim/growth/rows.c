/* The workloads of sim-growth. In each, the measured jobs run one at a time. */
#include "test/sim/growth/rows.h"

#include "core/base/limits.h"

/* Limits on the ratio. Both leave room for a logarithmic factor. */
#define CONSTANT 1.1
#define LINEAR   12.0
/* The most that the widest job may cost, in jobs of 16 tasks. */
#define WIDEST         25.0

#define MEASURED_JOBS  10u
#define JOBS_PER_MERGE 64u /* MERGE_AFTER_RECORDS in usage_ledger.c */
#define RUN_US         (SECOND_US / 10)
#define FEW_WORKERS    2u
#define WIDE_WORKERS   100u
#define SECOND_WORKER  (1u << 1)

static const struct workload_job short_job = {.nodes = 1, .run_us = RUN_US};

static void add_measured_jobs(struct workload *workload, uint32_t count)
{
	struct workload_job job = short_job;

	job.submit_us = COUNT_FROM_US + RUN_US;
	for (uint32_t i = 0; i < count; i++) {
		workload_add(workload, job);
		job.submit_us += 2 * RUN_US;
	}
	workload->until_us = job.submit_us;
}

/* The first worker is busy for ever, and the measured jobs run on the second. */
static struct workload half_busy_cluster(void)
{
	struct workload workload = workload_uniform(FEW_WORKERS, 1);

	workload_add(&workload,
		     (struct workload_job){.nodes = 1, .run_us = NEVER, .excluded = SECOND_WORKER});
	add_measured_jobs(&workload, MEASURED_JOBS);
	return workload;
}

static struct workload_job blocked_job(uint32_t owner)
{
	return (struct workload_job){.submit_us = SECOND_US,
				     .nodes = 1,
				     .run_us = RUN_US,
				     .owner = owner,
				     .excluded = SECOND_WORKER};
}

/* The measured jobs are the first of the queue. */
static struct workload queued_behind(uint32_t size)
{
	struct workload workload = workload_uniform(1, 1);

	workload_add(&workload,
		     (struct workload_job){.nodes = 1, .run_us = COUNT_FROM_US + RUN_US});
	for (uint32_t i = 0; i < MEASURED_JOBS + size; i++)
		workload_add(&workload, short_job);
	workload.until_us = COUNT_FROM_US + MEASURED_JOBS * RUN_US;
	return workload;
}

static struct workload queued_blocked(uint32_t size)
{
	struct workload workload = half_busy_cluster();

	for (uint32_t i = 0; i < size; i++)
		workload_add(&workload, blocked_job(0));
	return workload;
}

static struct workload distinct_constraints(uint32_t size)
{
	struct workload workload = half_busy_cluster();

	for (uint32_t rack = 1; rack <= size; rack++)
		workload_add(&workload, (struct workload_job){.nodes = 1, .missing_rack = rack});
	return workload;
}

/* Each job has a size of its own. */
static struct workload with_oversized(uint32_t count, struct workload_job job)
{
	struct workload workload = half_busy_cluster();

	for (uint32_t i = 0; i < count; i++) {
		job.memory_gib++;
		workload_add(&workload, job);
	}
	return workload;
}

static struct workload missing_gpus(uint32_t size)
{
	return with_oversized(size, (struct workload_job){.nodes = 1, .gpus = 1});
}

/* A job of one node would run alone on the largest worker. */
static struct workload too_many_cores(uint32_t size)
{
	return with_oversized(size, (struct workload_job){.nodes = FEW_WORKERS, .cores = 2});
}

static struct workload too_many_nodes(uint32_t size)
{
	return with_oversized(size, (struct workload_job){.nodes = FEW_WORKERS + 1});
}

/* Further jobs cause the history's usage to be merged before the count, which then includes one merge
 * at either size. */
static struct workload with_history(uint32_t jobs, uint32_t owners)
{
	struct workload workload = workload_uniform(FEW_WORKERS, 64);

	workload.is_batched = true;
	for (uint32_t i = 0; i < jobs; i++)
		workload_add(&workload, (struct workload_job){.submit_us = i / 64 * UINT64_C(2000),
							      .nodes = 1,
							      .run_us = 1000,
							      .owner = i % owners});
	for (uint32_t i = 0; i < JOBS_PER_MERGE; i++)
		workload_add(&workload, (struct workload_job){.submit_us = SECOND_US + i * RUN_US,
							      .nodes = 1,
							      .run_us = RUN_US});
	add_measured_jobs(&workload, JOBS_PER_MERGE);
	return workload;
}

static struct workload ended_jobs(uint32_t size)
{
	return with_history(size, 1);
}

static struct workload past_owners(uint32_t size)
{
	return with_history(size, size);
}

static struct workload blocked_owners(uint32_t size)
{
	struct workload workload = half_busy_cluster();

	for (uint32_t owner = 1; owner <= size; owner++)
		workload_add(&workload, blocked_job(owner));
	return workload;
}

static struct workload owners_in_turn(uint32_t size)
{
	struct workload workload = queued_behind(size);

	for (uint32_t i = 0; i < workload.count; i++)
		workload.jobs[i].owner = i % size;
	return workload;
}

static struct workload owners_with_fair_share(uint32_t size)
{
	struct workload workload = owners_in_turn(size);

	workload.fair_share = true;
	return workload;
}

/* The first worker has a free slot that no job can get. */
static struct workload owners_beside_exclusive_job(uint32_t size)
{
	struct workload workload = owners_in_turn(size);

	workload.workers = FEW_WORKERS;
	workload.kinds[1] = workload.kinds[0];
	workload.kinds[0].of[SLOTS] = 2;
	workload.jobs[1].run_us = workload.jobs[0].run_us;
	workload.jobs[0] = (struct workload_job){
		.nodes = 1, .run_us = NEVER, .exclusive = true, .excluded = SECOND_WORKER};
	return workload;
}

static struct workload idle_workers(uint32_t size)
{
	struct workload workload = workload_uniform(size, 1);

	add_measured_jobs(&workload, MEASURED_JOBS);
	return workload;
}

static struct workload busy_workers(uint32_t size)
{
	struct workload workload = idle_workers(size + 1);

	for (uint32_t i = 0; i < size; i++)
		workload_add(&workload, (struct workload_job){.nodes = 1, .run_us = NEVER});
	return workload;
}

static struct workload one_wide_job(uint32_t workers, uint32_t tasks)
{
	struct workload workload = workload_uniform(workers, 1);

	workload_add(&workload, (struct workload_job){.submit_us = COUNT_FROM_US + RUN_US,
						      .nodes = tasks,
						      .run_us = RUN_US});
	return workload;
}

static struct workload tasks_ending_apart(uint32_t size)
{
	return one_wide_job(WIDE_WORKERS, size);
}

static struct workload tasks_ending_together(uint32_t size)
{
	struct workload workload = tasks_ending_apart(size);

	workload.is_batched = true;
	return workload;
}

static struct workload widest_job_ending_apart(uint32_t size)
{
	return one_wide_job(STEPS_MAX, size);
}

struct workload growth_row_build(const struct growth_row *row, uint32_t size)
{
	struct workload workload = row->build(size);

	for (uint32_t i = 0; row->is_sized && i < workload.count; i++)
		if (workload.jobs[i].cores == 0)
			workload.jobs[i].cores = 1;
	return workload;
}

const struct growth_row growth_rows[] = {
	{"queued.behind", queued_behind, CONSTANT, .size = 500},
	{"queued.blocked", queued_blocked, CONSTANT, .size = 500},
	{"constraints", distinct_constraints, CONSTANT, .size = 200},
	{"oversized.gpus", missing_gpus, CONSTANT, .size = 200},
	{"oversized.cores", too_many_cores, CONSTANT, .size = 200},
	{"oversized.nodes", too_many_nodes, CONSTANT, .size = 200},
	{"ended", ended_jobs, CONSTANT, .size = 500},
	{"owners.past", past_owners, CONSTANT, .size = 200},
	{"owners.blocked", blocked_owners, CONSTANT, .size = 100},
	{"owners.turns", owners_in_turn, CONSTANT, .size = 100},
	{"owners.fair-share", owners_with_fair_share, CONSTANT, .size = 100},
	{"owners.exclusive", owners_beside_exclusive_job, CONSTANT, .size = 100},
	{"workers.idle", idle_workers, CONSTANT, .size = 50},
	{"workers.busy", busy_workers, CONSTANT, .size = 50},
	{"tasks.together", tasks_ending_together, LINEAR, .size = 10},
	{"tasks.apart", tasks_ending_apart, LINEAR, .size = 10},
	{"tasks.widest", widest_job_ending_apart, WIDEST, .size = 16, .large_size = STEPS_MAX},
	{"sized.queued.blocked", queued_blocked, CONSTANT, .size = 500, .is_sized = true},
	{"sized.constraints", distinct_constraints, CONSTANT, .size = 200, .is_sized = true},
	{"sized.oversized.gpus", missing_gpus, CONSTANT, .size = 200, .is_sized = true},
	{"sized.oversized.cores", too_many_cores, CONSTANT, .size = 200, .is_sized = true},
	{"sized.oversized.nodes", too_many_nodes, CONSTANT, .size = 200, .is_sized = true},
	{"sized.ended", ended_jobs, CONSTANT, .size = 500, .is_sized = true},
	{"sized.owners.past", past_owners, CONSTANT, .size = 200, .is_sized = true},
	{"sized.owners.blocked", blocked_owners, CONSTANT, .size = 100, .is_sized = true},
	{"sized.owners.turns", owners_in_turn, CONSTANT, .size = 100, .is_sized = true},
	{"sized.workers.idle", idle_workers, CONSTANT, .size = 50, .is_sized = true},
	{"sized.workers.busy", busy_workers, CONSTANT, .size = 50, .is_sized = true},
	{0},
};
