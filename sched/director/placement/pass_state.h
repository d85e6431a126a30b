/* What the files of a pass share. See pass.h. */
#pragma once

#include "sched/director/placement/miss_cache.h"
#include "sched/director/placement/order.h"
#include "sched/director/placement/pass.h"

struct pass {
	const struct snapshot *snapshot;
	struct timeline *timeline;
	const struct pass_options *options;
	struct queue_plan *plan;
	uint64_t clock_us; /* advances with each start */
	uint64_t work_max, owner_work_max;
	uint64_t lookahead_work; /* spent in pass_any_could_start(), and charged to no owner */
	uint64_t charged_work;   /* the part of the timeline's work that is accounted for */
	uint32_t current_owner;  /* who is charged for the rest */
	int64_t horizon_ms;      /* see find_horizon_ms() */

	struct waiting *waiting;       /* by flow */
	struct contender *contenders;  /* by submitter */
	struct waiting **flow_heaps;   /* by flow */
	struct contender **level_heap; /* by submitter */
	struct resource_total *totals; /* by owner, with fair share: running and planned */
	uint64_t *owner_work;          /* by owner */
	uint32_t *next_members;        /* by group */
	uint32_t *extra_slots;         /* by worker */
	uint64_t *open;                /* the workers that may have room now */
	uint64_t *with_overdue;        /* those with an overdue victim; NULL if there are none */
	uint32_t startable_end;        /* no flow from this one on can start now */
	bool last_could_start;         /* the one before it can, and no room has been taken since */
	struct miss_cache no_room, no_start, closed;

	/* Of the current priority. A job is first for a worker or limit if it can start before that
	 * one's `first_before_ms`, which is NEVER_MS until a job has reserved. */
	uint32_t first_submitter, submitter_end;
	uint32_t first_flow, flow_end;
	int64_t *first_before_ms; /* for the workers, then the limits */
	uint64_t *uncontested;    /* the workers for which a job can still be first */
	struct miss_cache not_first, no_reservation;
};

/* --- pass_starts.c --- */

/* The scopes, as bits, of the limits that the job waits for. If none, it waits for workers. */
unsigned pass_find_full_limits(struct pass *pass, const struct plan_flow *flow);
/* Room only shrinks, so each flow is ruled out once. This is meant to save work, so if it takes too
 * much, the answer is true. */
bool pass_any_could_start(struct pass *pass, uint32_t first_flow);
double pass_rank_of(const struct pass *pass, uint32_t owner);
/* The job's owner goes behind the others. */
void pass_end_turn(struct pass *pass, struct waiting *waiting, uint32_t nodes,
		   const uint32_t *workers);
void pass_update_open(struct pass *pass, uint32_t worker);
bool pass_try_start(struct pass *pass, struct waiting *waiting);
/* Add those of the snapshot's postponed starts that are still possible. */
void pass_resume_starts(struct pass *pass);

/* --- pass_moves.c --- */

/* For `with_overdue`. The caller owns the set. */
uint64_t *pass_find_overdue_victims(const struct pass *pass);
/* Of the current priority's starts from `first_start` on, move those that wait for an overdue victim
 * and can begin now on other workers. */
void pass_move_starts(struct pass *pass, uint32_t first_start);

/* --- pass_reservations.c --- */

/* The job is first for something that it waits for if it can start before this. 0 if it cannot be. */
int64_t pass_first_before_ms(struct pass *pass, const struct plan_flow *flow, unsigned scopes);
void pass_reserve_if_first(struct pass *pass, struct waiting *waiting, unsigned scopes,
			   int64_t before_ms);
/* Returns false if the flow has no further job to plan. */
bool pass_reserve_next(struct pass *pass, struct waiting *waiting, uint64_t work_max);
