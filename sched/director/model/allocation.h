/* Accounts for the CPU, memory and named resources that assigned attempts have on each worker.
 * Everything here is derived from the job records, so every scheduler has the same numbers. */
#ifndef SCHED_DIRECTOR_MODEL_ALLOCATION_H
#define SCHED_DIRECTOR_MODEL_ALLOCATION_H

#include <sys/queue.h>

#include "sched/job/spec.h"
#include "sched/proto/resources.h"

struct job_flow; /* sched/director/model/fair_queue.h */

/* What one attempt reserves besides its slot. All zero for a job that reserves nothing. */
struct job_size {
	int64_t cpu_percent;
	int64_t memory;
	const struct resource_set *named; /* NULL if there are none */
	uint64_t duration_us;             /* limit from its timeout; 0 if there is none */
	bool exclusive;                   /* it takes the whole worker */
	/* Only in the class of a queued gang, which needs the above for each of its tasks. */
	uint32_t nodes, tasks_per_node;
};

/* The result borrows `named`. */
struct job_size job_size_of(const struct job_spec *spec, struct resource_set *named);
/* The same with `nodes` and `tasks_per_node`, for a job that has not started. */
struct job_size job_size_of_whole(const struct job_spec *spec, struct resource_set *named);
/* The sum of `count` attempts. It borrows `named`. */
struct job_size job_size_times(const struct job_size *size, uint32_t count,
			       struct resource_set *named);
int job_size_compare(const struct job_size *a, const struct job_size *b);

static inline bool job_size_any(const struct job_size *size)
{
	return size->cpu_percent || size->memory || size->named || size->exclusive;
}

/* A part of one worker's capacity. Amounts are negative where it is over-reserved. */
struct room {
	int64_t cpu_percent;
	int64_t memory;
	int64_t units[WORKER_RESOURCES_MAX]; /* in the order of the worker's named resources */
};

/* The whole worker. CPU and memory are INT64_MAX if it has not reported them. */
struct room room_of(const struct resources *capacity);
void room_subtract(struct room *room, const struct resources *capacity,
		   const struct job_size *size);
/* 0 if the worker does not have the resource. */
int64_t room_units(const struct room *room, const struct resources *capacity, const char *name);
/* Only the resources that the job asks for are compared. */
bool room_fits(const struct room *room, const struct resources *capacity,
	       const struct job_size *size);

struct allocation {
	LIST_ENTRY(allocation) link;
	const struct job_size *size; /* owned by the job's class */
	struct device_masks devices;
	uint64_t assigned_us;
};

/* A worker that is kept for a waiting job (sched/director/placement/backfill.h). */
struct worker_hold {
	struct job_flow *flow;       /* NULL if the worker is not held */
	const struct job_size *size; /* of the flow's jobs */
	/* The job waits for the allocations that were assigned in this interval. */
	uint64_t from_us, to_us;
	uint64_t ready_us; /* when timeouts will have made room for it; 0 if they will not */
	struct room spare; /* what other jobs can take without delaying it */
};

struct worker_allocations {
	LIST_HEAD(, allocation) list;
	struct room free;
	bool exclusive; /* one of them runs alone */
	struct worker_hold hold;
	const struct job_flow
		*gang; /* that has reserved the worker (control/jobs/gangs.h), or NULL */
};

/* Recompute the derived fields after a change to the worker's capacity, allocations or hold. */
void allocations_refresh(struct worker_allocations *all, const struct resources *capacity);
/* The lowest `count` devices of a mask. */
uint64_t device_mask_lowest(uint64_t devices, uint32_t count);
/* Choose the lowest free devices for a job that fits. */
struct device_masks allocations_pick_devices(const struct worker_allocations *all,
					     const struct resources *capacity,
					     const struct job_size *size);
/* Whether the job asks for more CPU or memory than the worker has. */
bool job_size_exceeds(const struct job_size *size, const struct resources *capacity);
/* Whether it asked for that, or exceeds the worker. */
bool job_size_runs_alone(const struct job_size *size, const struct resources *capacity);

#endif
