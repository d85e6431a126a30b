/* The two plans that are known without a snapshot.
 *
 * A job that may use no worker with a free slot cannot start, and its reservation is on none of those.
 * So if all waiting jobs are like that, the plan is empty. If all but one are, and that one needs only
 * a slot and has no limits, the plan is the placement policy's choice among the free slots.
 *
 * Any doubt leads to a real plan, as do windows and preemption. */
#pragma once

#include "sched/director/placement/snapshot.h"

/* The waiting jobs that a plan might start. */
struct startable_jobs {
	bool any;
	struct job_entry *only; /* NULL unless all others are ruled out */
};

struct lone_start {
	struct job_entry *job;
	uint32_t member; /* its worker's position in the job's group */
};

/* These two need the current worker_entry.plan_state. The first is whether any job could get a slot. */
bool trivial_plan_worker_has_room(const struct worker_entry *worker);
struct startable_jobs trivial_plan_find_startable(const struct fair_queue *queue);
/* The job of a queue that has one, or NULL if it is marked as unplaceable. */
struct job_entry *trivial_plan_only_job(const struct fair_queue *queue);
/* For the only job that might start. Returns false if it needs a plan. */
bool trivial_plan_find_start(const struct plan_request *request, struct job_entry *job,
			     struct lone_start *out);
