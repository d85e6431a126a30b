/* Finds when and where one waiting job can start, and keeps that room for it.
 *
 * Time limits give the start. A running job without one is expected to end only if it is young
 * compared with the wait so far, and younger still for a job with several workers, because
 * more stays idle meanwhile. Every job that ends is young enough in the long run, so nothing
 * starves. One that never ends becomes too old, and the reservation moves or lapses. The rule has
 * no unit of time. */
#pragma once

#include "sched/director/placement/candidates.h"
#include "sched/director/placement/timeline.h"

/* Reserve among the timeline's choices, which must be the candidate's. Returns when to plan again
 * even if nothing changes, or TIME_UNKNOWN. */
uint64_t reservation_make(struct fair_queue *queue, struct timeline *timeline,
			  const struct candidate *candidate, uint64_t position);
/* Call when an attempt ends. This history only delays estimates, and a failover discards it. */
void reservation_record_end(const struct job_entry *entry, uint64_t now_us);
