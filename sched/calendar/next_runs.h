/* What the calendar wants next, in the memory of whoever directs. Derived from the rows, and moved by them only: an entry
 * that was taken because its time has come waits until the batch that says so is applied, or is known to be lost.
 *
 * Invariants:
 *  1. An entry's next time follows from the last one dealt with, and from nothing else.
 *  2. Of one entry no two times are under way at once. */
#ifndef SCHED_CALENDAR_NEXT_RUNS_H
#define SCHED_CALENDAR_NEXT_RUNS_H

#include "core/base/heap.h"
#include "sched/calendar/calendar.h"

struct agenda_item {
	char name[NAME_MAX_LEN + 1]; /* "": the place is free */
	struct cron cron;
	uint32_t zone; /* which of the agenda's */
	enum catchup catchup;
	bool alone, paused;
	int64_t last;   /* dealt with, in seconds */
	struct id job;  /* of that time */
	int64_t next;   /* which comes then */
	uint64_t token; /* of the batch that deals with `next`; 0: none does */
};

struct agenda_zone {
	char name[NAME_MAX_LEN + 1];
	struct zone zone;
};

struct agenda {
	struct agenda_item *at;
	uint32_t room, count;
	uint32_t *by_name; /* places, in order of their names */
	struct heap due;   /* by wall clock */
	struct agenda_zone *zone;
	uint32_t zones;
};

void agenda_init(struct agenda *a);
void agenda_fini(struct agenda *a);
/* An entry as its row says it, new or changed. ERR_FULL: there are too many. ERR_USAGE: its words are not known here. */
MUST_USE enum err agenda_note(struct agenda *a, struct bytes name, const struct calendar_row *row);
/* That time is dealt with: what comes after it is next. */
void agenda_fired(struct agenda *a, struct bytes name, const struct fired_row *row);
void agenda_drop(struct agenda *a, struct bytes name);
struct agenda_item *agenda_find(const struct agenda *a, struct bytes name);
/* The name of the entry that is `i`th in their order. */
const char *agenda_name(const struct agenda *a, uint32_t i);
/* Takes one whose time has come: `next` is the time it stands for. NULL: there is none. */
struct agenda_item *agenda_take(struct agenda *a, uint64_t wall_us);
/* It is taken again, but not before that. */
void agenda_put_off(struct agenda *a, struct agenda_item *one, uint64_t wall_us);
/* The batch is lost: what it dealt with is still to be done. */
void agenda_again(struct agenda *a, uint64_t token);
/* The place's clock as the system has it now. */
void agenda_set_zone(struct agenda *a, uint32_t zone, const struct zone *is);
/* UINT64_MAX: nothing is to come. */
uint64_t agenda_due_us(const struct agenda *a);

#endif
