/* The sorted array of an owner's failure streaks. */
#include "sched/director/model/failure_streak.h"

#include <stdlib.h>

#include "core/base/grow.h"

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

	failure_streaks_set_state(streaks, streak, STREAK_COUNTING);
	REMOVE_AT(streaks->items, streaks->count, i);
}

void failure_streaks_set_state(struct failure_streaks *streaks, struct failure_streak *streak,
			       enum streak_state state)
{
	streaks->suspected_count -= streak->state != STREAK_COUNTING;
	streaks->suspected_count += state != STREAK_COUNTING;
	streak->state = state;
}

enum streak_state failure_streaks_state(const struct failure_streaks *streaks, struct id worker)
{
	const struct failure_streak *streak =
		streaks->suspected_count > 0 ? failure_streaks_find(streaks, worker) : NULL;

	return streak ? streak->state : STREAK_COUNTING;
}

bool failure_streaks_is_failing(const struct failure_streaks *streaks, struct id worker)
{
	const struct failure_streak *streak = failure_streaks_find(streaks, worker);

	return streak && streak->count >= STREAK_MIN;
}
