/* Keeps the places of the jobs that later ones have passed. */
#include "sched/director/model/turn.h"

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
