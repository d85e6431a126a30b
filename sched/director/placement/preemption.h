/* Makes room for the ordinary jobs that a pass has started as if no preemptible job ran.
 *
 * On each worker and within each limit, the oldest preemptible jobs that fit beside them continue, and
 * so does any that fits once the other victims have gone. Until those have exited, the starts are
 * postponed: each plan has them again, and keeps their room from further preemptible jobs. */
#pragma once

#include "sched/director/placement/plan.h"
#include "sched/director/placement/timeline.h"

/* `ordinary` is the timeline of that pass. Sets the plan's victims and the starts' `awaits_room`.
 * Moves a start to a worker that is at least as good if that loses less work and delays no
 * reservation. Initializes `actual` with all that runs or starts. */
void preemption_make_room(struct timeline *ordinary, struct queue_plan *plan,
			  struct timeline *actual);
/* Initializes `actual` with all that runs, and the plan's starts. */
void preemption_init_actual(struct timeline *actual, const struct snapshot *snapshot,
			    const struct queue_plan *plan);
/* Whether it is a preemptible task that has been told to end, and has had its kill_after. */
bool preemption_is_overdue(const struct snapshot *snapshot, const struct plan_task *task);
/* The time until the next task becomes overdue, if a start waits. Otherwise NEVER_MS. */
int64_t preemption_review_delay_ms(const struct snapshot *snapshot, const struct queue_plan *plan);
