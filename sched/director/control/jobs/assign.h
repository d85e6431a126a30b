/* The scheduling loop: takes jobs from the fair queue and assigns them to the workers that
 * placement selects. */
#pragma once

#include <stdbool.h>

#include "sched/director/model/job_index.h"
#include "sched/director/placement/planner.h"
#include "sched/job/spec.h"

struct director;

struct assign_state {
	bool has_backlog; /* the last turn stopped at a limit */
	struct planner planner;
	uint64_t awaited_check_us; /* when to look again for workers that have not attached, or 0 */
	uint64_t holder_token;     /* the last one of txn_state that has been counted */
	uint32_t holder_commits;   /* awaited since jobs were last assigned */
	bool awaits_no_worker;     /* for the rest of this term */
};

/* What a queued job needs from its worker. The result borrows from the arguments. */
struct placement_requirements assign_requirements(const struct director *d,
						  const struct job_entry *entry,
						  const struct job_spec *spec);

/* Call before any job is assigned in a turn, including pinned ones. */
void assign_begin_turn(struct director *d);
/* Assign queued jobs until jobs, free workers or batch capacity run out. */
void assign_turn(struct director *d);
uint64_t assign_deadline_us(const struct director *d);
/* Forget the plan. */
void assign_stop(struct director *d);
