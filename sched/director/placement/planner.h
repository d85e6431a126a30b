/* Plans the queue: EASY backfilling (Lifka), with the smallest job backfilled first.
 *
 * A pass goes through the first waiting jobs (candidates.h), and reserves room for each from the
 * time when it can start (reservation.h). Any other job starts if it ends before then, or fits
 * beside the reservation (fit.h). A worker is held for one job at most, and a job holds all its
 * workers or none, so reservations never wait for each other.
 *
 * Each pass replaces the whole plan, and nothing is stored. Passes take a bounded share of the
 * director's time; when they fall behind, the last plan stays in force. A queue whose jobs need
 * only a slot has no plan. */
#pragma once

#include "sched/director/placement/preemption.h"

/* In units of timeline.work, which take about 20 ns: for the candidates of a pass, and again for
 * its other multi-node jobs. */
#define PASS_WORK_MAX 100000u

/* Zeroed at first. Times are monotonic. */
struct planner {
	bool has_plan, keeps_claims;
	uint64_t version;         /* the queue's, at the last pass */
	uint64_t review_us;       /* when the plan is out of date even without a change */
	uint64_t charged_us;      /* passes have used their share of the time until then */
	uint64_t deadline_us;     /* when to call planner_update(), or 0 */
	uint64_t turn_work;       /* of passes and failed placements in this turn */
	uint32_t unchecked_gangs; /* blocked classes that have not been tried since a change */
};

/* Plan again if that is due. Returns true if it did; the caller then stops the victims. */
bool planner_update(struct planner *planner, struct job_index *index, uint64_t now_us,
		    struct victims *victims);
/* Until the next update, give the only waiting flow the reservation that it would get as soon as
 * another job arrived. */
void planner_preview(struct planner *planner, struct job_index *index);
/* The flow to serve when the fair queue's first job is of `first`: one whose reservation has begun,
 * a smaller one if `first` would be backfilled, or `first`. */
struct job_flow *planner_choose(const struct fair_queue *queue, struct job_flow *first);
