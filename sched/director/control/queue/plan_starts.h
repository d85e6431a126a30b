/* Carries out the starts of a plan.
 *
 * A job has its turn in the first plan that starts it. If it has to wait for preemptible jobs to exit,
 * or for its array's record, the start is postponed (postponed_starts.h). Any other start that cannot
 * happen now is dropped, and the job is planned again. */
#pragma once

#include "sched/director/placement/plan.h"
#include "sched/director/placement/trivial_plan.h"

struct director;

/* Replaces the queue's postponed starts. Afterwards, `was_postponed` marks those in the plan. */
void plan_starts_carry_out(struct director *d, const struct snapshot *snapshot,
			   struct queue_plan *plan);
/* The same for the start that trivial_plan.h has found. */
void plan_starts_carry_out_lone(struct director *d, struct lone_start lone);
