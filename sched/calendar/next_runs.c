#include "sched/calendar/next_runs.h"

#include <stdlib.h>
#include <string.h>

#include "core/base/must.h"

#define SECOND_US UINT64_C(1000000)

void agenda_init(struct agenda *a)
{
	*a = (struct agenda){0};
	heap_init(&a->due, 2 * CALENDAR_MAX); /* places grow by doubling */
}

void agenda_fini(struct agenda *a)
{
	heap_fini(&a->due);
	free(a->at);
	free(a->by_name);
	free(a->zone);
	agenda_init(a);
}

/* --- names --- */

static int order(const char *a, struct bytes b)
{
	return bytes_cmp(bytes_str(a), b);
}

/* The first place in order whose name is not below this one. */
static uint32_t rank(const struct agenda *a, struct bytes name)
{
	uint32_t low = 0, high = a->count;

	while (low < high) {
		uint32_t middle = low + (high - low) / 2;

		if (order(a->at[a->by_name[middle]].name, name) < 0)
			low = middle + 1;
		else
			high = middle;
	}
	return low;
}

struct agenda_item *agenda_find(const struct agenda *a, struct bytes name)
{
	uint32_t i = rank(a, name);

	return i < a->count && order(a->at[a->by_name[i]].name, name) == 0 ? &a->at[a->by_name[i]]
									   : NULL;
}

const char *agenda_name(const struct agenda *a, uint32_t i)
{
	must(i < a->count);
	return a->at[a->by_name[i]].name;
}

static uint32_t place_of(const struct agenda *a, const struct agenda_item *one)
{
	return (uint32_t)(one - a->at);
}

static struct agenda_item *add(struct agenda *a, struct bytes name)
{
	uint32_t i = rank(a, name), place = a->count;

	if (a->count == CALENDAR_MAX)
		return NULL;
	if (a->count == a->room) {
		a->room = a->room ? 2 * a->room : 16;
		a->at = realloc(a->at, a->room * sizeof(*a->at));
		a->by_name = realloc(a->by_name, a->room * sizeof(*a->by_name));
		must(a->at && a->by_name);
		memset(a->at + a->count, 0, (a->room - a->count) * sizeof(*a->at));
	}
	while (a->at[place % a->room].name[0])
		place++; /* one was dropped before */
	place %= a->room;
	memmove(a->by_name + i + 1, a->by_name + i, (a->count - i) * sizeof(*a->by_name));
	a->by_name[i] = place;
	a->count++;
	must(name.len < sizeof(a->at[place].name));
	memcpy(a->at[place].name, name.at, name.len);
	return &a->at[place];
}

/* --- clocks --- */

static bool zone_is_used(const struct agenda *a, uint32_t zone)
{
	for (uint32_t i = 0; i < a->count; i++)
		if (a->at[a->by_name[i]].zone == zone)
			return true;
	return false;
}

/* Its place; ZONES_MAX: there is none left. */
static uint32_t zone_note(struct agenda *a, const char *name, const struct zone *is)
{
	uint32_t i = 0;

	while (i < a->zones && strcmp(a->zone[i].name, name) != 0)
		i++;
	if (i < a->zones)
		return i;
	for (i = 0; a->zones == ZONES_MAX && i < ZONES_MAX && zone_is_used(a, i);)
		i++;
	if (a->zones < ZONES_MAX) {
		i = a->zones++;
		a->zone = realloc(a->zone, a->zones * sizeof(*a->zone));
		must(a->zone);
	}
	if (i == ZONES_MAX)
		return i;
	a->zone[i] = (struct agenda_zone){.zone = *is};
	memcpy(a->zone[i].name, name, strlen(name) + 1);
	return i;
}

static const struct zone *clock_of(const struct agenda *a, const struct agenda_item *one)
{
	return &a->zone[one->zone].zone;
}

/* Waits for what comes after the last time; unless that is under way. */
static void arm(struct agenda *a, struct agenda_item *one)
{
	uint64_t at = UINT64_MAX;
	enum err err;

	if (one->token)
		return;
	one->next = cron_next(&one->cron, clock_of(a, one), one->last);
	if (!one->paused && one->next != CRON_NEVER)
		at = (uint64_t)one->next * SECOND_US;
	err = heap_set(&a->due, place_of(a, one), at);
	must(err == OK);
}

void agenda_set_zone(struct agenda *a, uint32_t zone, const struct zone *is)
{
	must(zone < a->zones);
	a->zone[zone].zone = *is;
	for (uint32_t i = 0; i < a->count; i++)
		if (a->at[a->by_name[i]].zone == zone)
			arm(a, &a->at[a->by_name[i]]);
}

/* --- rows --- */

enum err agenda_note(struct agenda *a, struct bytes name, const struct calendar_row *row)
{
	struct agenda_item *one = agenda_find(a, name);
	char why[CRON_WHY_MAX];
	struct cron cron;
	uint32_t zone;

	if (cron_parse(row->cron, &cron, why) != OK)
		return ERR_USAGE;
	zone = zone_note(a, row->zone_name, &row->zone);
	if (!one && zone < ZONES_MAX)
		one = add(a, name);
	if (!one || zone == ZONES_MAX)
		return ERR_FULL;
	one->cron = cron;
	one->zone = zone;
	one->catchup = row->catchup;
	one->alone = row->alone;
	one->paused = row->paused;
	if (!one->last)
		one->last = (int64_t)(row->put_us / SECOND_US);
	arm(a, one);
	return OK;
}

void agenda_fired(struct agenda *a, struct bytes name, const struct fired_row *row)
{
	struct agenda_item *one = agenda_find(a, name);

	if (!one)
		return;
	one->last = row->at;
	one->job = row->job;
	if (one->token && row->at != one->next)
		return; /* it was put anew, and the batch of `next` is still on its way */
	one->token = 0;
	arm(a, one);
}

void agenda_drop(struct agenda *a, struct bytes name)
{
	struct agenda_item *one = agenda_find(a, name);
	uint32_t i = rank(a, name);

	if (!one)
		return;
	heap_drop(&a->due, place_of(a, one));
	*one = (struct agenda_item){0};
	a->count--;
	memmove(a->by_name + i, a->by_name + i + 1, (a->count - i) * sizeof(*a->by_name));
}

/* --- time --- */

/* Of times that nobody was there for, the one that counts; false: none does that has come. */
static bool catch_up(struct agenda *a, struct agenda_item *one, int64_t now)
{
	const struct zone *z = clock_of(a, one);
	int64_t late = now - CALENDAR_LATE_S;

	if (one->next >= late || one->catchup == CATCHUP_ALL)
		return true;
	if (one->catchup == CATCHUP_LAST) {
		one->next = cron_last(&one->cron, z, one->next, late);
		return true;
	}
	one->last = late;
	arm(a, one);
	return one->next <= now;
}

struct agenda_item *agenda_take(struct agenda *a, uint64_t wall_us)
{
	uint32_t place;

	while (heap_take(&a->due, wall_us, &place)) {
		struct agenda_item *one = &a->at[place];

		must(one->name[0] && !one->paused && !one->token);
		if (!catch_up(a, one, (int64_t)(wall_us / SECOND_US)))
			continue;
		heap_drop(&a->due, place);
		return one;
	}
	return NULL;
}

void agenda_put_off(struct agenda *a, struct agenda_item *one, uint64_t wall_us)
{
	enum err err = heap_set(&a->due, place_of(a, one), wall_us);

	must(err == OK);
}

void agenda_again(struct agenda *a, uint64_t token)
{
	must(token != 0);
	for (uint32_t i = 0; i < a->count; i++) {
		struct agenda_item *one = &a->at[a->by_name[i]];

		if (one->token != token)
			continue;
		one->token = 0;
		arm(a, one);
	}
}

uint64_t agenda_due_us(const struct agenda *a)
{
	return heap_deadline_us(&a->due);
}
