/* Whose turn it is within a priority: the owner's whose last start is longest ago.
 *
 * A job never loses its place because a later job of its owner starts. An owner has only so many
 * earlier jobs, so each job's place is final at some time, and all other places move behind it. */
#pragma once

#include <stdbool.h>
#include <stdint.h>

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

void turn_record_start(struct turn *turn, uint64_t job_stamp, uint64_t now_us);
/* After some starts, call this for each of the waiting jobs, and then clear `has_starts`. */
void turn_update_place(const struct turn *turn, uint64_t job_stamp, struct kept_place *kept);
