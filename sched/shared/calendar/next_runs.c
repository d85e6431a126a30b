/* Calendar entries in stable slots, indexed by name and by the time of their next run. */
#include "sched/shared/calendar/next_runs.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "core/base/grow.h"
#include "core/base/must.h"

void next_runs_init(struct next_runs *runs)
{
	*runs = (struct next_runs){0};
	heap_init(&runs->due, 2 * CALENDAR_MAX); /* slot numbers can exceed the entry limit */
}

void next_runs_fini(struct next_runs *runs)
{
	heap_fini(&runs->due);
	free(runs->slots);
	free(runs->by_name);
	free(runs->zones);
	next_runs_init(runs);
}

/* --- name index --- */

/* The first position in by_name whose name is not less than `name`. */
static uint32_t lower_bound(const struct next_runs *runs, struct bytes name)
{
	uint32_t i;

	LOWER_BOUND(i, 0, runs->count, bytes_cmp(bytes_str(next_runs_name_at(runs, i)), name) < 0);
	return i;
}

struct next_run *next_runs_find(const struct next_runs *runs, struct bytes name)
{
	uint32_t i = lower_bound(runs, name);

	return i < runs->count && bytes_cmp(bytes_str(next_runs_name_at(runs, i)), name) == 0
		       ? &runs->slots[runs->by_name[i]]
		       : NULL;
}

const char *next_runs_name_at(const struct next_runs *runs, uint32_t i)
{
	must(i < runs->count);
	return runs->slots[runs->by_name[i]].name;
}

static uint32_t slot_of(const struct next_runs *runs, const struct next_run *run)
{
	return (uint32_t)(run - runs->slots);
}

static struct next_run *add_entry(struct next_runs *runs, struct bytes name)
{
	uint32_t i = lower_bound(runs, name), slot = runs->count;

	if (runs->count == CALENDAR_MAX)
		return NULL;
	if (runs->count == runs->capacity) {
		GROW(runs->slots, runs->capacity, runs->count + 1, 16);
		runs->by_name = grow_resize(runs->by_name, runs->capacity, sizeof(*runs->by_name));
		memset(runs->slots + runs->count, 0,
		       (runs->capacity - runs->count) * sizeof(*runs->slots));
	}
	while (runs->slots[slot % runs->capacity].name[0])
		slot++; /* removals leave free slots anywhere */
	slot %= runs->capacity;
	INSERT_AT(runs->by_name, runs->count, i, slot);
	must(name.len < sizeof(runs->slots[slot].name));
	memcpy(runs->slots[slot].name, name.data, name.len);
	return &runs->slots[slot];
}

/* --- time zones --- */

static bool zone_is_used(const struct next_runs *runs, uint32_t zone_index)
{
	for (uint32_t i = 0; i < runs->count; i++)
		if (runs->slots[runs->by_name[i]].zone_index == zone_index)
			return true;
	return false;
}

/* Returns the zone's index, or TIMEZONES_MAX if all cached zones are in use. */
static uint32_t find_or_add_zone(struct next_runs *runs, const char *name,
				 const struct time_zone *zone)
{
	uint32_t i = 0;

	while (i < runs->zone_count && strcmp(runs->zones[i].name, name) != 0)
		i++;
	if (i < runs->zone_count)
		return i;
	for (i = 0;
	     runs->zone_count == TIMEZONES_MAX && i < TIMEZONES_MAX && zone_is_used(runs, i);)
		i++;
	if (runs->zone_count < TIMEZONES_MAX) {
		i = runs->zone_count++;
		runs->zones = grow_resize(runs->zones, runs->zone_count, sizeof(*runs->zones));
	}
	if (i == TIMEZONES_MAX)
		return i;
	runs->zones[i] = (struct cached_zone){.zone = *zone};
	memcpy(runs->zones[i].name, name, strlen(name) + 1);
	return i;
}

static const struct time_zone *zone_of(const struct next_runs *runs, const struct next_run *run)
{
	return &runs->zones[run->zone_index].zone;
}

/* Schedule the run after `last_s`, unless a run is being committed. */
static void schedule_next(struct next_runs *runs, struct next_run *run)
{
	uint64_t due_us = UINT64_MAX;

	if (run->batch_token)
		return;
	run->next_s = cron_next(&run->cron, zone_of(runs, run), run->last_s);
	for (uint32_t i = 0; i < run->history.early_count; i++) {
		const struct time_range early = run->history.early[i];

		if (run->next_s > early.after_s && run->next_s <= early.until_s)
			run->next_s = cron_next(&run->cron, zone_of(runs, run), early.until_s);
	}
	if (!run->paused && run->next_s != CRON_NEVER)
		due_us = (uint64_t)run->next_s * SECOND_US;
	must_ok(heap_set(&runs->due, slot_of(runs, run), due_us));
}

void next_runs_set_zone(struct next_runs *runs, uint32_t zone_index, const struct time_zone *zone)
{
	must(zone_index < runs->zone_count);
	runs->zones[zone_index].zone = *zone;
	for (uint32_t i = 0; i < runs->count; i++)
		if (runs->slots[runs->by_name[i]].zone_index == zone_index)
			schedule_next(runs, &runs->slots[runs->by_name[i]]);
}

/* --- records --- */

enum err next_runs_set(struct next_runs *runs, struct bytes name,
		       const struct calendar_record *record)
{
	struct next_run *run = next_runs_find(runs, name);
	char error[CRON_ERROR_MAX];
	struct cron cron;

	if (cron_parse(record->cron, &cron, error) != OK)
		return ERR_USAGE;
	uint32_t zone_index = find_or_add_zone(runs, record->zone_name, &record->zone);
	if (!run && zone_index < TIMEZONES_MAX)
		run = add_entry(runs, name);
	if (!run || zone_index == TIMEZONES_MAX)
		return ERR_FULL;
	run->cron = cron;
	run->zone_index = zone_index;
	run->catchup = record->catchup;
	run->no_overlap = record->no_overlap;
	run->paused = record->paused;
	if (!run->last_s)
		run->last_s = (int64_t)(record->updated_us / SECOND_US);
	schedule_next(runs, run);
	return OK;
}

void next_runs_apply_fired(struct next_runs *runs, struct bytes name,
			   const struct fired_record *record)
{
	struct next_run *run = next_runs_find(runs, name);

	if (!run)
		return;
	run->last_s = record->time_s;
	run->last_job = record->job;
	run->history = record->history;
	if (run->batch_token && record->time_s != run->next_s)
		return; /* the entry was replaced while the batch for next_s is in flight */
	run->batch_token = 0;
	schedule_next(runs, run);
}

void next_runs_remove(struct next_runs *runs, struct bytes name)
{
	struct next_run *run = next_runs_find(runs, name);
	uint32_t i = lower_bound(runs, name);

	if (!run)
		return;
	heap_remove(&runs->due, slot_of(runs, run));
	*run = (struct next_run){0};
	REMOVE_AT(runs->by_name, runs->count, i);
}

/* --- due runs --- */

/* Continue with the first run after `time_s`. */
static void skip_until(struct next_runs *runs, struct next_run *run, int64_t time_s)
{
	if (time_s >= run->next_s) {
		if (run->last_s != run->history.since_s) /* it ran since the last skip */
			run->history.floor_s = run->last_s;
		run->history.since_s = time_s;
	}
	run->last_s = time_s;
	schedule_next(runs, run);
}

/* An entry follows a clock that is set back, even by mistake. When the clock returns, the instants
 * before the time that it went back from were not missed. A new director knows that time only from
 * the early runs. */
static void skip_repeated_time(struct next_runs *runs, struct next_run *run, int64_t now_s)
{
	int64_t from_s = runs->went_back_from_s;

	for (uint32_t i = 0; i < run->history.early_count; i++)
		if (run->history.early[i].after_s <= now_s)
			from_s = MAX(from_s, run->history.early[i].after_s);
	if (run->next_s + CALENDAR_GRACE_S < from_s)
		skip_until(runs, run, from_s);
}

/* Apply the catch-up policy to missed runs. Returns false if no run is due after that. */
static bool catch_up(struct next_runs *runs, struct next_run *run, int64_t now_s)
{
	const struct time_zone *zone = zone_of(runs, run);
	int64_t missed_before_s = now_s - CALENDAR_GRACE_S;

	skip_repeated_time(runs, run, now_s);
	if (run->next_s >= missed_before_s || run->catchup == CATCHUP_ALL)
		return run->next_s <= now_s;
	if (run->catchup == CATCHUP_LAST) {
		const int64_t last_missed_s =
			cron_last(&run->cron, zone, run->next_s, missed_before_s);

		missed_before_s = last_missed_s - 1;
	}
	skip_until(runs, run, missed_before_s);
	return run->next_s <= now_s;
}

struct next_run *next_runs_pop_due(struct next_runs *runs, uint64_t wall_us)
{
	uint32_t slot;

	while (heap_pop_due(&runs->due, wall_us, &slot)) {
		struct next_run *run = &runs->slots[slot];

		must(run->name[0] && !run->paused && !run->batch_token);
		if (runs->catch_up_suspended && run->catchup != CATCHUP_NONE &&
		    run->next_s + CALENDAR_GRACE_S < (int64_t)(wall_us / SECOND_US)) {
			next_runs_postpone(runs, run, wall_us + SECOND_US);
			continue;
		}
		if (!catch_up(runs, run, (int64_t)(wall_us / SECOND_US)))
			continue;
		heap_remove(&runs->due, slot);
		return run;
	}
	return NULL;
}

/* If there is no space, the two closest ranges merge, and the instants between them are lost. */
static void add_early_range(struct run_history *history, struct time_range added)
{
	struct time_range ranges[EARLY_RANGES_MAX + 1];
	uint32_t count = 0, position = 0, closest = 0;

	for (uint32_t i = 0; i < history->early_count; i++) {
		const struct time_range old = history->early[i];

		if (old.after_s <= added.until_s && added.after_s <= old.until_s) {
			added.after_s = MIN(added.after_s, old.after_s);
			added.until_s = MAX(added.until_s, old.until_s);
		} else if (old.until_s > history->floor_s) {
			ranges[count++] = old;
			position += old.until_s < added.after_s;
		}
	}
	INSERT_AT(ranges, count, position, added);
	if (count > EARLY_RANGES_MAX) {
		for (uint32_t i = 1; i < EARLY_RANGES_MAX; i++)
			if (ranges[i + 1].after_s - ranges[i].until_s <
			    ranges[closest + 1].after_s - ranges[closest].until_s)
				closest = i;
		ranges[closest + 1].after_s = ranges[closest].after_s;
		REMOVE_AT(ranges, count, closest);
	}
	memcpy(history->early, ranges, count * sizeof(*ranges));
	history->early_count = count;
}

void next_runs_rewind(struct next_runs *runs, struct next_run *run, int64_t now_s)
{
	struct run_history *history = &run->history;
	const int64_t resume_s = MAX(now_s, history->floor_s);

	must(!run->batch_token);
	if (resume_s < history->since_s && resume_s < run->last_s) {
		add_early_range(history, (struct time_range){history->since_s, run->last_s});
		history->since_s = run->last_s = resume_s;
	}
	schedule_next(runs, run);
}

void next_runs_postpone(struct next_runs *runs, struct next_run *run, uint64_t wall_us)
{
	must_ok(heap_set(&runs->due, slot_of(runs, run), wall_us));
}

void next_runs_batch_failed(struct next_runs *runs, uint64_t token)
{
	must(token != 0);
	for (uint32_t i = 0; i < runs->count; i++) {
		struct next_run *run = &runs->slots[runs->by_name[i]];

		if (run->batch_token != token)
			continue;
		run->batch_token = 0;
		schedule_next(runs, run);
	}
}

uint64_t next_runs_deadline_us(const struct next_runs *runs)
{
	return heap_deadline_us(&runs->due);
}
