/* The sorted array of an owner's failure streaks, and the record of a pause. */
#include "sched/director/model/failure_streak.h"

#include <stdlib.h>
#include <sys/param.h>

#include "core/base/codec.h"
#include "core/base/grow.h"
#include "core/base/must.h"

/* Single jobs that are this close count as submitted together, as by a loop. */
#define SUBMISSION_GAP_US UINT64_C(1000000)
/* Far beyond any real time, and safe to add to one. */
#define STORED_TIME_MAX_US (UINT64_C(1) << 60)

bool job_origin_is_later(struct job_origin job, struct job_origin other)
{
	const uint64_t gap_us = job.is_array || other.is_array ? 0 : SUBMISSION_GAP_US;

	return job.submitted_us > other.submitted_us + gap_us;
}

bool job_origin_is_related(struct job_origin job, struct job_origin other)
{
	if (other.is_array)
		return job.submitted_us == other.submitted_us;
	return !job_origin_is_later(other, job);
}

void failure_streaks_fini(struct failure_streaks *streaks)
{
	free(streaks->items);
	*streaks = (struct failure_streaks){0};
}

static uint32_t lower_bound(const struct failure_streaks *streaks, struct id worker)
{
	uint32_t i;

	LOWER_BOUND(i, 0, streaks->count, id_cmp(streaks->items[i].worker, worker) < 0);
	return i;
}

struct failure_streak *failure_streaks_find(const struct failure_streaks *streaks, struct id worker)
{
	const uint32_t i = lower_bound(streaks, worker);

	if (i == streaks->count || !id_equal(streaks->items[i].worker, worker))
		return NULL;
	return &streaks->items[i];
}

struct failure_streak *failure_streaks_add(struct failure_streaks *streaks, struct id worker)
{
	const uint32_t i = lower_bound(streaks, worker);

	GROW(streaks->items, streaks->capacity, streaks->count + 1, 4);
	INSERT_AT(streaks->items, streaks->count, i, (struct failure_streak){.worker = worker});
	return &streaks->items[i];
}

void failure_streaks_remove(struct failure_streaks *streaks, struct failure_streak *streak)
{
	const uint32_t i = (uint32_t)(streak - streaks->items);

	streaks->paused_count -= streak->state != STREAK_COUNTING;
	REMOVE_AT(streaks->items, streaks->count, i);
}

void failure_streaks_set_state(struct failure_streaks *streaks, struct failure_streak *streak,
			       enum streak_state state)
{
	must(state != STREAK_COUNTING);
	streaks->paused_count += streak->state == STREAK_COUNTING;
	streak->state = state;
}

struct failure_streak *failure_streaks_find_pause(const struct failure_streaks *streaks,
						  struct id worker)
{
	struct failure_streak *streak =
		streaks->paused_count > 0 ? failure_streaks_find(streaks, worker) : NULL;

	return streak && streak->state != STREAK_COUNTING ? streak : NULL;
}

uint64_t failure_streaks_later_than(const struct failure_streaks *streaks, struct job_origin job)
{
	uint64_t latest_us = 0;

	for (uint32_t i = 0; streaks->paused_count > 0 && i < streaks->count; i++) {
		const struct failure_streak *streak = &streaks->items[i];

		if (streak->state != STREAK_COUNTING && job_origin_is_later(job, streak->latest))
			latest_us = MAX(latest_us, streak->latest.submitted_us);
	}
	return latest_us;
}

/* clang-format off */
CODEC(pause_record,
      FIELD_STR(owner),
      FIELD_ID(streak.worker),
      FIELD_U64_IN(streak.first.submitted_us, 0, STORED_TIME_MAX_US),
      FIELD_BOOL(streak.first.is_array),
      FIELD_U64_IN(streak.latest.submitted_us, 0, STORED_TIME_MAX_US),
      FIELD_BOOL(streak.latest.is_array),
      FIELD_U64(streak.first_stamp),
      FIELD_U64_IN(streak.paused_us, 0, STORED_TIME_MAX_US),
      FIELD_U64(streak.trial_stamp),
      FIELD_U32(streak.blaming_workers),
      FIELD_U64_IN(streak.any_job.length_us, 0, STORED_TIME_MAX_US),
      FIELD_U64(streak.any_job.due_us),
      FIELD_U64_IN(streak.later_job.length_us, 0, STORED_TIME_MAX_US),
      FIELD_U64(streak.later_job.due_us));
/* clang-format on */
