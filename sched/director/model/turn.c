/* Keeps the places of the jobs that later ones have passed. */
#include "sched/director/model/turn.h"

#include "core/base/grow.h"
#include "core/base/minmax.h"

void turn_record_start(struct turn *turn, uint64_t job_stamp, uint64_t now_us)
{
	if (!turn->has_starts) {
		turn->has_starts = true;
		turn->oldest_stamp = turn->newest_stamp = job_stamp;
		turn->previous_start_us = turn->last_start_us;
	}
	turn->oldest_stamp = min_u64(turn->oldest_stamp, job_stamp);
	turn->newest_stamp = max_u64(turn->newest_stamp, job_stamp);
	turn->last_start_us = now_us;
}

void turn_update_place(const struct turn *turn, uint64_t job_stamp, struct kept_place *kept)
{
	if (!turn->has_starts)
		return;
	if (job_stamp >= turn->newest_stamp)
		*kept = (struct kept_place){0};
	else if (job_stamp >= turn->oldest_stamp)
		*kept = (struct kept_place){true, turn->last_start_us};
	else if (!kept->is_kept)
		*kept = (struct kept_place){true, turn->previous_start_us};
}

void turn_log_add(struct turn_log *log, const struct turn *turn)
{
	while (log->count > 0 && log->items[log->count - 1].oldest_stamp >= turn->oldest_stamp)
		log->count--;
	GROW(log->items, log->capacity, log->count + 1, 4);
	log->items[log->count++] = *turn;
}

/* Starting a job that is not younger than the waiting one overwrites the kept place, so only the last
 * such update counts. The later updates all start younger jobs, and only the first of them counts. */
void turn_log_replay(const struct turn_log *log, uint64_t since_us, uint64_t job_stamp,
		     struct kept_place *kept)
{
	uint32_t first_passing;

	LOWER_BOUND(first_passing, 0, log->count,
		    log->items[first_passing].oldest_stamp <= job_stamp);
	if (first_passing > 0 && log->items[first_passing - 1].last_start_us > since_us) {
		turn_update_place(&log->items[first_passing - 1], job_stamp, kept);
		since_us = log->items[first_passing - 1].last_start_us;
	}
	const bool was_passed =
		first_passing < log->count && log->items[log->count - 1].last_start_us > since_us;

	if (was_passed && !kept->is_kept)
		*kept = (struct kept_place){true, since_us};
}
