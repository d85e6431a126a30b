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
