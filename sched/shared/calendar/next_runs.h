/* The director's in-memory schedule of calendar entries, derived from their records. An entry that
 * was popped as due is not scheduled again until its batch is applied or has failed.
 *
 * Invariants:
 *  1. An entry's next run is computed only from the scheduled time of its last run, unless the
 *     clock was set back. Then its run_history keeps instants from running twice.
 *  2. An entry has at most one run being committed. */
#pragma once

#include "core/base/heap.h"
#include "sched/shared/calendar/calendar.h"

struct next_run {
	char name[NAME_MAX_LEN + 1]; /* empty if the slot is free */
	struct cron cron;
	uint32_t zone_index; /* into next_runs.zones */
	enum catchup catchup;
	bool no_overlap, paused;
	int64_t last_s; /* scheduled Unix time of the last run */
	struct id last_job;
	struct id admitted_job; /* the last that this director admitted, committed or not */
	struct run_history history;
	int64_t next_s;       /* or CRON_NEVER */
	uint64_t batch_token; /* batch that commits the run at next_s, or 0 */
};

struct cached_zone {
	char name[NAME_MAX_LEN + 1];
	struct time_zone zone;
};

struct next_runs {
	struct next_run *slots;
	uint32_t capacity, count;
	uint32_t *by_name; /* slot numbers, sorted by name */
	struct heap due;   /* slot numbers by wall-clock time */
	struct cached_zone *zones;
	uint32_t zone_count;
	bool catch_up_suspended; /* entries with missed runs wait */
	bool rewind_due;         /* entries may be ahead of the clock */
	/* The time that a wrong clock went back from, just after its correction; otherwise 0. */
	int64_t went_back_from_s;
};

void next_runs_init(struct next_runs *runs);
void next_runs_fini(struct next_runs *runs);
/* Add or update an entry. Fails with ERR_FULL if there are too many entries or zones, or ERR_USAGE
 * if the cron expression does not parse. */
MUST_USE enum err next_runs_set(struct next_runs *runs, struct bytes name,
				const struct calendar_record *record);
/* Record a committed run and schedule the following one. */
void next_runs_apply_fired(struct next_runs *runs, struct bytes name,
			   const struct fired_record *record);
void next_runs_remove(struct next_runs *runs, struct bytes name);
struct next_run *next_runs_find(const struct next_runs *runs, struct bytes name);
/* The `i`th name in sorted order. */
const char *next_runs_name_at(const struct next_runs *runs, uint32_t i);
/* Pop a due entry, or return NULL. Its `next_s` is the scheduled time of the run. */
struct next_run *next_runs_pop_due(struct next_runs *runs, uint64_t wall_us);
/* Reschedule an entry that has no run being committed, for a clock that was set back. */
void next_runs_rewind(struct next_runs *runs, struct next_run *run, int64_t now_s);
/* Make a popped entry due again at `wall_us`. */
void next_runs_postpone(struct next_runs *runs, struct next_run *run, uint64_t wall_us);
/* Reschedule the runs of a batch that was not committed. */
void next_runs_batch_failed(struct next_runs *runs, uint64_t token);
/* Replace a zone's rules and reschedule the entries that use it. */
void next_runs_set_zone(struct next_runs *runs, uint32_t zone_index, const struct time_zone *zone);
/* Wall-clock time of the earliest run, or UINT64_MAX. */
uint64_t next_runs_deadline_us(const struct next_runs *runs);
