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

struct next_run {
	char name[NAME_MAX_LEN + 1]; /* "": the place is free */
	struct cron cron;
	uint32_t zone_index; /* which of the agenda's */
	enum catchup catchup;
	bool no_overlap, paused;
	int64_t last_s;       /* dealt with, in seconds */
	struct id last_job;   /* of that time */
	int64_t next_s;       /* which comes then */
	uint64_t batch_token; /* of the batch that deals with `next`; 0: none does */
};

struct cached_zone {
	char name[NAME_MAX_LEN + 1];
	struct time_zone zone;
};

struct next_runs {
	struct next_run *slots;
	uint32_t capacity, count;
	uint32_t *by_name; /* places, in order of their names */
	struct heap due;   /* by wall clock */
	struct cached_zone *zones;
	uint32_t zone_count;
};

void next_runs_init(struct next_runs *runs);
void next_runs_fini(struct next_runs *runs);
/* An entry as its row says it, new or changed. ERR_FULL: there are too many. ERR_USAGE: its words are not known here. */
MUST_USE enum err next_runs_set(struct next_runs *runs, struct bytes name,
				const struct calendar_record *record);
/* That time is dealt with: what comes after it is next. */
void next_runs_apply_fired(struct next_runs *runs, struct bytes name,
			   const struct fired_record *record);
void next_runs_remove(struct next_runs *runs, struct bytes name);
struct next_run *next_runs_find(const struct next_runs *runs, struct bytes name);
/* The name of the entry that is `i`th in their order. */
const char *next_runs_name_at(const struct next_runs *runs, uint32_t i);
/* Takes one whose time has come: `next` is the time it stands for. NULL: there is none. */
struct next_run *next_runs_pop_due(struct next_runs *runs, uint64_t wall_us);
/* It is taken again, but not before that. */
void next_runs_postpone(struct next_runs *runs, struct next_run *run, uint64_t wall_us);
/* The batch is lost: what it dealt with is still to be done. */
void next_runs_batch_failed(struct next_runs *runs, uint64_t token);
/* The place's clock as the system has it now. */
void next_runs_set_zone(struct next_runs *runs, uint32_t zone_index, const struct time_zone *zone);
/* UINT64_MAX: nothing is to come. */
uint64_t next_runs_deadline_us(const struct next_runs *runs);

#endif
