/* The jobs, workers and limits of a scheduling run, from a trace or a seed. */
#pragma once

#include <math.h>
#include <stdint.h>

#include "sched/shared/api/groups.h"

#define SECOND_US            UINT64_C(1000000)
#define HOUR_US              (3600 * SECOND_US)
#define NEVER                UINT64_MAX

#define WORKER_KINDS_MAX     16u
#define WORKLOAD_GROUPS_MAX  4u
#define WORKLOAD_WINDOWS_MAX 3u
#define LIMITED_OWNERS_MAX   16u

enum amount { SLOTS, CORES, MEMORY_GIB, GPUS, AMOUNT_COUNT };

struct amounts {
	uint32_t of[AMOUNT_COUNT];
};

static inline bool amounts_any(struct amounts amounts)
{
	return amounts.of[SLOTS] || amounts.of[CORES] || amounts.of[MEMORY_GIB] || amounts.of[GPUS];
}

/* For messages. */
static inline double seconds(uint64_t time_us)
{
	return time_us == NEVER ? INFINITY : (double)time_us / SECOND_US;
}

/* A job, or one element of an array. */
struct workload_job {
	uint64_t submit_us;
	uint64_t run_us;   /* of all steps together; NEVER if it is endless */
	uint64_t limit_us; /* likewise; 0 for none */
	uint32_t nodes;
	uint32_t tasks_per_node;          /* 0 means 1 */
	uint32_t cores, memory_gib, gpus; /* of each task, besides its slot */
	uint32_t steps;                   /* sequential, and of equal length; 0 for a command */
	uint32_t owner, priority;
	uint32_t group;    /* 0 is `all` */
	uint32_t excluded; /* a bit for each worker that its constraints rule out */
	/* If not 0, its only constraint is this rack, which no worker is in. */
	uint32_t missing_rack;
	/* If not 0, adjacent jobs with this number are submitted as one array. They differ only in
	 * run_us. */
	uint32_t array;
	uint32_t max_parallel;
	bool exclusive, preemptible;
	bool is_exec; /* one worker's part of `witan exec`; all other workers are excluded */

	/* The result, of its last attempt. */
	uint64_t start_us;  /* or NEVER */
	uint32_t workers;   /* a bit for each of the first WORKER_KINDS_MAX that it got */
	uint32_t spared;    /* likewise for those on which preemptible tasks then ran */
	uint32_t vacated;   /* likewise for those on which one was stopped at that instant */
	bool has_preempted; /* a preemptible job was stopped at that instant */
};

struct workload_group {
	uint32_t members;    /* a bit for each worker; 0 for `all`, and if it does not exist */
	uint32_t max_active; /* 0 for no limit */
	enum group_policy policy;
};

/* It is announced before the first job. Zeroed, it does not exist. */
struct workload_window {
	uint64_t start_us, end_us;
	uint32_t workers; /* a bit for each; 0 for all */
};

struct workload {
	struct workload_job *jobs; /* in order of submission */
	uint32_t count, capacity;

	uint32_t workers;
	struct amounts
		kinds[WORKER_KINDS_MAX]; /* of the workers; any further ones are like the first */
	struct workload_group groups[WORKLOAD_GROUPS_MAX];
	struct amounts limits[LIMITED_OWNERS_MAX]; /* by owner; an amount of 0 is unlimited */
	bool fair_share;
	uint32_t long_running_after_s; /* 0 for the default */
	struct workload_window windows[WORKLOAD_WINDOWS_MAX];

	uint64_t until_us;             /* 0 to run until every job has ended */
	uint64_t failover_interval_us; /* 0 for none */
	uint64_t exit_us; /* what a stopped task takes to exit; at most KILL_AFTER_US */
	/* The director gets all reports and jobs of one instant before its next turn. */
	bool is_batched;
};

/* Equal workers with a slot for each core, and no jobs. */
struct workload workload_uniform(uint32_t workers, uint32_t cores);
/* Inserts the job after all that are submitted at the same time or earlier. */
void workload_add(struct workload *workload, struct workload_job job);
/* The caller frees `jobs`, as for every workload. */
struct workload workload_copy(const struct workload *workload);
void workload_remove(struct workload *workload, uint32_t first, uint32_t count);
/* The number of jobs that are submitted as one with the job at `first`, including itself. */
uint32_t workload_array_size(const struct workload *workload, uint32_t first);
/* Whether the planner sees no difference but their age. */
bool workload_jobs_are_alike(const struct workload_job *a, const struct workload_job *b);
void workload_print(const struct workload *workload);
