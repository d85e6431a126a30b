/* The result of planning: which jobs start where, which stop, and for which room is kept. */
#pragma once

#include "sched/director/placement/placement.h"
#include "sched/director/placement/snapshot.h"

struct plan_start {
	uint32_t flow;
	struct job_entry *job; /* for an element, its array */
	uint64_t stamp;
	uint32_t nodes;        /* see layout.h */
	uint32_t first_worker; /* in the plan's `workers`; it has one for each node */
	uint32_t member;       /* the group's rotation continues behind this one, or NO_INDEX */
	bool is_preassigned;
	bool was_postponed; /* by an earlier plan, in which it had its turn */
	bool awaits_room;   /* that preemptible jobs still have */
};

struct plan_reservation {
	uint32_t flow;
	const struct job_entry *job;
	int64_t start_ms;
	uint32_t nodes, first_worker; /* as for a start */
};

/* A flow whose job would fit within a limit, but for a reservation there. */
struct plan_limit_wait {
	uint32_t flow;
	enum limit_scope scope;
	enum owner_bound bound;
	const struct job_entry *holder;
};

/* Zeroed, it is empty. */
struct queue_plan {
	struct plan_start *starts;
	uint32_t *workers;
	struct plan_reservation *reservations;
	struct plan_limit_wait *limit_waits;
	struct job_entry **victims; /* the preemptible jobs to stop */
	uint32_t start_count, worker_count, reservation_count, limit_wait_count, victim_count;
	uint32_t start_capacity, worker_capacity, reservation_capacity, limit_wait_capacity;
	uint32_t victim_capacity;
	bool is_partial; /* more jobs may start than one plan has */
};

void plan_fini(struct queue_plan *plan);
/* Returns the position of the first. */
uint32_t plan_add_workers(struct queue_plan *plan, const uint32_t *workers, uint32_t count);
/* What choice.h and score.h need to know of a job. The result borrows from the hints. */
struct placement_requirements plan_requirements(const struct plan_flow *flow,
						const struct job_hints *hints);
/* Whether the worker takes the flow's jobs at this moment, given the room. */
bool plan_worker_is_ready(const struct plan_worker *worker, const struct plan_flow *flow);
/* Whether the job could use a worker that has yet to find this director. */
bool plan_awaits_worker(const struct snapshot *snapshot, const struct plan_flow *flow);
