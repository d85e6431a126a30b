/* Limits backfilling, so that small jobs cannot starve a large one.
 *
 * Jobs pass one that does not fit. That costs it nothing as long as older jobs are in its way. Once
 * a worker lacks room only because of jobs that passed it, the worker is held for it. A job of lower
 * priority does not pass at all, and causes a hold at once. With fair share, neither does a job
 * whose owner has clearly used more. No worker is held for a job that exceeds its owner's limits.
 *
 * A held worker still takes jobs that do not delay the holder (fit.h). The holder takes the first
 * worker that has room, held or not. Holds follow from the job records and are not stored. */
#ifndef SCHED_DIRECTOR_PLACEMENT_BACKFILL_H
#define SCHED_DIRECTOR_PLACEMENT_BACKFILL_H

#include "sched/director/model/fair_queue.h"

/* Call before assigning the first job of `passing` to the worker. Returns true if the worker is now
 * held for another job; the caller must then select a worker again. */
bool backfill_hold_worker(struct fair_queue *queue, struct worker_entry *worker,
			  const struct job_flow *passing);

#endif
