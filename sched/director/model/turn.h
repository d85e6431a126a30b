/* Whose turn it is within a priority: the owner's whose last start is longest ago.
 *
 * A job never loses its place because a later job of its owner starts. An owner has only so many
 * earlier jobs, so each job's place is final at some time, and all other places move behind it. */
#pragma once

#include <stdint.h>

#include "core/base/minmax.h"

/* Of a waiting job: its owner's last start before a later job passed it. */
struct kept_place {
	bool is_kept;
	uint64_t last_start_us;
};

/* Of one owner within one priority. */
struct turn {
	uint64_t last_start_us;

	/* The starts since the kept places were last updated. */
	bool has_starts;
	uint64_t oldest_stamp, newest_stamp;
	uint64_t previous_start_us;
};

/* Since when a job has waited for its turn, given its owner's last start. */
static inline uint64_t turn_waits_since_us(uint64_t last_start_us, struct kept_place kept,
					   uint64_t job_stamp)
{
	return max_u64(kept.is_kept ? kept.last_start_us : last_start_us, job_stamp);
}

void turn_record_start(struct turn *turn, uint64_t job_stamp, uint64_t now_us);
/* After some starts, call this for each of the waiting jobs, and then clear `has_starts`. */
void turn_update_place(const struct turn *turn, uint64_t job_stamp, struct kept_place *kept);

/* The updates that some waiting jobs have left out, without those that a later one overrides. Both
 * `oldest_stamp` and `last_start_us` therefore increase. Zeroed, it is empty. */
struct turn_log {
	struct turn *items; /* owned */
	uint32_t count, capacity;
};

/* Call before clearing `has_starts`. */
void turn_log_add(struct turn_log *log, const struct turn *turn);
/* Has the effect of turn_update_place() for each update since the owner's start at `since_us`. */
void turn_log_replay(const struct turn_log *log, uint64_t since_us, uint64_t job_stamp,
		     struct kept_place *kept);
