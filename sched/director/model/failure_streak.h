/* One owner's quick failures in a row on each worker, which placement consults.
 * sched/director/control/workers/failing_workers.h has the rules. Only the active director keeps
 * them. */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "core/base/id.h"

#define STREAK_MIN 3u /* failures, after which a worker counts as failing */

enum streak_state {
	STREAK_COUNTING, /* the worker is not suspected */
	STREAK_PAUSED,
	STREAK_AWAITING_TRIAL, /* it may take one job */
	STREAK_ON_TRIAL,       /* it has that job */
};

/* Times are on the director's monotonic clock, unless noted. They are signed, because a new director
 * also counts failures from before its machine started. */
struct failure_streak {
	struct id worker;
	enum streak_state state;
	uint32_t count;
	struct id last_job;
	int64_t last_failure_us;
	struct id array;      /* of all the jobs that failed, or id_none */
	bool is_unjudged;     /* it has grown since it was last compared with other workers */
	bool ends_with_retry; /* the latest job was refused, or failed there again with tries left */
	int64_t longest_us;   /* run time of the slowest failure */
	int64_t first_start_us;   /* by the worker's clock */
	int64_t clock_offset_us;  /* the director's clock minus the worker's */
	uint64_t submitted_us;    /* the stamp of the first job that failed */
	int64_t pause_us;         /* length of the latest pause */
	int64_t paused_us;        /* start of the latest pause */
	int64_t evidence_from_us; /* earlier successes elsewhere do not count against the worker */
	int64_t due_us;           /* end of the current state */
};

/* Zeroed, it is empty. */
struct failure_streaks {
	struct failure_streak *items; /* sorted by worker */
	uint32_t count, capacity;
	uint32_t suspected_count; /* those that are not STREAK_COUNTING */
	bool needs_review;
	/* The owner's latest success. */
	struct id success_worker, success_array;
	int64_t success_us;
};

void failure_streaks_fini(struct failure_streaks *streaks);
/* NULL if there is none. */
struct failure_streak *failure_streaks_find(const struct failure_streaks *streaks,
					    struct id worker);
/* The worker must have none. This and the next invalidate pointers to the others. */
struct failure_streak *failure_streaks_add(struct failure_streaks *streaks, struct id worker);
void failure_streaks_remove(struct failure_streaks *streaks, struct failure_streak *streak);
void failure_streaks_set_state(struct failure_streaks *streaks, struct failure_streak *streak,
			       enum streak_state state);
/* STREAK_COUNTING if the worker has no streak. */
enum streak_state failure_streaks_state(const struct failure_streaks *streaks, struct id worker);
bool failure_streaks_is_failing(const struct failure_streaks *streaks, struct id worker);
