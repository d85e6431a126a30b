/* The expected starts of queued jobs: the planner runs forward from now, with no arrivals and with
 * every job lasting its duration, for a bounded amount of work. */
#pragma once

#include "sched/director/placement/snapshot.h"

enum forecast_result {
	FORECAST_EXACT,    /* if jobs run until their timeouts */
	FORECAST_ESTIMATE, /* it also rests on jobs without a timeout, or on preemptions */
	/* These have no time. */
	FORECAST_PREEMPTIBLE,
	FORECAST_PREEMPTING, /* it starts once preemptible jobs have exited */
	FORECAST_TOO_FAR,    /* the work ran out first */
	FORECAST_ENDLESS,    /* it did not start, and jobs without an expected end remained */
	FORECAST_NONE,       /* it did not start, for the reason that it waits now */
};

struct forecast_start {
	struct id job;
	int64_t start_ms;
	enum forecast_result result;
};

/* Zeroed, it is empty. */
struct forecast {
	struct forecast_start *starts; /* sorted by job, then by time */
	uint32_t count, capacity;
	enum forecast_result rest; /* of the other ordinary jobs */
	uint64_t reuse_us; /* how long to keep it, for its cost, even if the queue changes */
};

void forecast_fini(struct forecast *forecast);
void forecast_make(struct forecast *forecast, const struct plan_request *request);
/* For an array, the start is that of its next element. It is 0 if there is none. */
enum forecast_result forecast_find(const struct forecast *forecast, const struct job_entry *job,
				   uint64_t *start_us);
