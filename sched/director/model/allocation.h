/* Accounts for the CPU, memory and named resources that assigned attempts have on each worker.
 * Everything here is derived from the job records, so every scheduler has the same numbers. */
#pragma once

#include <sys/queue.h>

#include "sched/shared/job/spec/spec.h"
#include "sched/shared/proto/resources.h"

/* What one attempt reserves besides its slot, and for how long. */
struct job_size {
	int64_t cpu_percent;
	int64_t memory;
	const struct resource_set *named; /* NULL if there are none */
	uint64_t duration_us;             /* limit from its timeout; 0 if there is none */
	bool exclusive;                   /* it takes the whole worker */
	bool preemptible;
	bool never_preempts; /* it is a part of `witan exec` */
	bool is_admin_exec;  /* see sched/director/placement/admin_exec.h */
	bool is_packing_job; /* see sched/director/rpc/job_pack.c */
	bool is_always;      /* it needs no slot; see sched/director/control/jobs/always_jobs.h */
	bool is_per_node;    /* the amounts are for all tasks on one worker */
	/* Only in a class: it is of an array, or has been stopped for a shortage. See slot_limit.h. */
	bool may_crowd;
	/* Only in the class of a queued gang, which needs the above for each of its tasks. */
	uint32_t nodes, tasks_per_node;
	struct job_layouts layouts; /* only of a whole job */
};

/* For how long the job keeps its room from this step on, or 0 if no timeout limits that. */
uint64_t job_size_duration_us(const struct job_spec *spec, uint32_t step);
/* The result borrows `named`. */
struct job_size job_size_of(const struct job_spec *spec, struct resource_set *named);
/* The same with `nodes` and `tasks_per_node`, for a job that has not started. */
struct job_size job_size_of_whole(const struct job_spec *spec, struct resource_set *named);
/* The sum of a gang's tasks on one worker. It borrows `named`. */
struct job_size job_size_per_node(const struct job_size *size, struct resource_set *named);
/* The size in another of its `layouts`. It borrows `named`, which may be the size's own. */
struct job_size job_size_with_nodes(const struct job_size *size, uint32_t nodes,
				    struct resource_set *named);
/* What `size` needs beyond `other`. It borrows `named`. */
struct job_size job_size_beyond(const struct job_size *size, const struct job_size *other,
				struct resource_set *named);
int job_size_compare(const struct job_size *a, const struct job_size *b);

static inline bool job_size_any(const struct job_size *size)
{
	return size->cpu_percent || size->memory || size->named || size->exclusive;
}

static inline uint32_t job_size_tasks(const struct job_size *size)
{
	return size->nodes ? size->nodes * size->tasks_per_node : 1;
}

/* A part of one worker's capacity. Amounts are negative where it is over-reserved. */
struct room {
	int64_t slots; /* only for placement scores */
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
	bool fitted; /* the record says that it was not oversize at the assignment */
	/* For one attempt of a job that runs alone, the worker as it was at the assignment. The job's
	 * other tasks there then count as nothing. */
	bool runs_alone;
	struct job_size held;
	struct resource_set held_named;
};

struct worker_allocations {
	LIST_HEAD(, allocation) list;
	struct room free;
	bool exclusive; /* one of them runs alone */
};

/* Recompute the derived fields after a change to the worker's capacity or allocations. */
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
/* What limits and usage count for a job that has such workers to itself: `nodes` times the result,
 * which borrows from `capacity`. */
struct job_size job_size_of_worker(const struct job_size *size, const struct resources *capacity);
