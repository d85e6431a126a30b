/* The queue's policy. One pass begins with the starts that the last plan had to postpone. It then goes
 * through the priorities, and in each:
 *
 *  1. In order (order.h), the first job that waits for each worker or limit starts, or reserves the
 *     earliest time at which it can. This is EASY backfilling (Lifka), for each worker.
 *  2. The other jobs start if they delay no reservation. Owners take turns, each with the smallest.
 *  3. If a job of a lower priority could still start, all other jobs get reservations, in order.
 *
 * With fair share, less use counts like a higher priority: before step 1, all jobs start or reserve
 * in order.
 *
 * A start whose victims have outlived their kill_after moves to workers that have room now. If it was
 * postponed, it does so before step 1 of its priority.
 *
 * A job with several layouts (layout.h) takes the fewest nodes with which it starts earliest.
 *
 * A job that waits for an overdue one may wait for ever, and one behind a maintenance window for weeks,
 * so a later job that can start before it counts as first too. */
#pragma once

#include "sched/director/placement/plan.h"
#include "sched/director/placement/timeline.h"

struct pass_options {
	bool preemptible;  /* which jobs to plan */
	bool reserves_all; /* make the reservations of step 1 even if they keep no job waiting */
	uint32_t starts_max;
};

/* Adds to the plan, and takes the room on the timeline. */
void pass_run(struct timeline *timeline, const struct pass_options *options,
	      struct queue_plan *plan);
