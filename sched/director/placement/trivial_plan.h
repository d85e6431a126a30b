/* The plans that are known without a snapshot: those with no start, or with one that overtakes no job.
 *
 * Reservations only decide who may overtake. So if no waiting job fits the room that is free, the plan
 * is empty. It is one start if a job fits, no other job fits beside it, and either
 *
 *  - it is the first of the queue's order, or
 *  - no other job may use a worker with a free slot, and no limit of an owner or group applies to it.
 *
 * These are the plans of a director that sees one submission or end at a time. One that sees many
 * divides the cost of a real plan among them. Any doubt leads to a real plan, as do windows,
 * preemption, and waiting jobs that run alone or on several nodes. */
#pragma once

#include "sched/director/placement/snapshot.h"

struct lone_start {
	struct job_entry *job;
	uint32_t member; /* its worker's position in the job's group */
};

struct trivial_plan {
	enum { TRIVIAL_PLAN_UNKNOWN, TRIVIAL_PLAN_EMPTY, TRIVIAL_PLAN_ONE_START } kind;
	struct lone_start start;
	uint64_t work; /* that the search took, in the units of timeline.work */
};

/* Needs the current worker_entry.plan_state. */
struct trivial_plan trivial_plan_find(const struct plan_request *request);
/* For a queue of one job. It reads no plan_state, and never answers TRIVIAL_PLAN_EMPTY. */
struct trivial_plan trivial_plan_find_for_one(const struct plan_request *request);
