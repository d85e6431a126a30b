/* Which of the workers that have room suits a job best: the one with the highest member priority,
 * then the one that the job prefers, then the one that the group's policy prefers. */
#pragma once

#include "sched/director/placement/placement.h"

/* Higher is better, field by field. */
struct score {
	uint64_t rank, fit;
	uint32_t emptiness;  /* only for a gang */
	bool is_perfect;     /* no member can be better */
	bool rules_out_idle; /* no member without jobs can be better */
};

/* `left` is the worker's room before the job, with its slots. */
struct score score_worker(const struct placement_requirements *req,
			  const struct group_member *member, const struct room *left);

static inline bool score_is_better(struct score a, struct score b)
{
	if (a.rank != b.rank)
		return a.rank > b.rank;
	return a.fit != b.fit ? a.fit > b.fit : a.emptiness > b.emptiness;
}
