/* One owner's quick failures in a row on each worker, which placement consults.
 * sched/director/control/workers/failing_workers.h has the rule. */
#pragma once

#include <stdint.h>

#include "core/base/id.h"
#include "core/base/pack.h"
#include "sched/shared/auth/owner.h"

enum streak_state {
	STREAK_COUNTING, /* the worker is not paused; in all other states it is */
	STREAK_PAUSED,
	STREAK_AWAITING_LATER_JOB, /* it may take one job that is later than `latest` */
	STREAK_AWAITING_TRIAL,     /* it may take any one job */
	STREAK_ON_TRIAL,           /* it has that job */
};

/* When a job was submitted. For an element, that is when its array was. */
struct job_origin {
	uint64_t submitted_us;
	bool is_array;
};

struct trial_timer {
	uint64_t length_us, due_us;
};

/* Times are on the director's wall clock. Stamps are those of txn_stamp(). */
struct failure_streak {
	struct id worker;
	enum streak_state state;
	uint32_t count;
	struct id last_job;
	struct job_origin first, latest; /* of the jobs that failed */
	uint64_t first_stamp;            /* of the first failed attempt's assignment */
	uint64_t used_us;                /* when the owner last had a job that waited or started */

	/* Unless it is STREAK_COUNTING. */
	uint64_t paused_us;
	uint64_t trial_stamp;     /* an attempt that is assigned after it is a trial */
	uint32_t blaming_workers; /* how many workers must fail the jobs for those to be at fault */
	struct trial_timer any_job, later_job;
	bool later_jobs_pass; /* one has, so they are no trials until three in a row fail */
	bool may_be_repaired; /* the next trial is due, whatever the timers say */
	bool is_logged;       /* the current timers are */
};

/* Zeroed, it is empty. */
struct failure_streaks {
	struct failure_streak *items; /* sorted by worker */
	uint32_t count, capacity;
	uint32_t paused_count;
	bool needs_review;
	bool was_used; /* a job has started since the last review */
	/* The owner's latest success. */
	struct id success_worker;
	struct job_origin success_origin;
	uint64_t success_us;
	uint64_t blamed_stamp; /* when its jobs were last at fault; 0 if one has succeeded since */
};

/* The record of a pause, under pause/ + the worker's id as text + the owner's key. */
struct pause_record {
	char owner[OWNER_KEY_MAX + 1];
	struct failure_streak streak; /* only some of its members are stored */
};

/* Whether `job` was submitted after `other`, and not with it. */
bool job_origin_is_later(struct job_origin job, struct job_origin other);
/* Whether `job` is of the same array as `other`. If that has none, whether it is not earlier. */
bool job_origin_is_related(struct job_origin job, struct job_origin other);

void failure_streaks_fini(struct failure_streaks *streaks);
/* NULL if there is none. */
struct failure_streak *failure_streaks_find(const struct failure_streaks *streaks,
					    struct id worker);
/* The worker must have none. This and the next invalidate pointers to the others. */
struct failure_streak *failure_streaks_add(struct failure_streaks *streaks, struct id worker);
void failure_streaks_remove(struct failure_streaks *streaks, struct failure_streak *streak);
/* A pause ends only by removal. */
void failure_streaks_set_state(struct failure_streaks *streaks, struct failure_streak *streak,
			       enum streak_state state);
/* NULL unless the worker is paused. */
struct failure_streak *failure_streaks_find_pause(const struct failure_streaks *streaks,
						  struct id worker);
/* The latest submission that has failed on a paused worker, if `job` is later. Otherwise 0. Only a
 * flow's first job can be a trial, so such a job needs another flow than those that fail. */
uint64_t failure_streaks_later_than(const struct failure_streaks *streaks, struct job_origin job);

MUST_USE enum err pause_record_encode(const struct pause_record *record, struct buffer *out);
MUST_USE enum err pause_record_decode(struct bytes value, struct pause_record *out);
