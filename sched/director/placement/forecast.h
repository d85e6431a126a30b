/* The expected starts of the first queued jobs, for display. The forecast starts them in the order
 * of the plan, and assumes that every job runs until its time limit. */
#pragma once

#include "sched/director/placement/candidates.h"
#include "sched/director/placement/timeline.h"

struct forecast {
	struct id jobs[PLAN_DEPTH];
	uint64_t starts_us[PLAN_DEPTH];
	uint32_t count;
	uint64_t reuse_ms; /* how long to keep it, for its cost, even if the queue changes */
};

void forecast_make(struct forecast *forecast, const struct job_index *index, uint64_t now_us);
/* 0 if it is unknown. */
uint64_t forecast_start_us(const struct forecast *forecast, struct id job);
