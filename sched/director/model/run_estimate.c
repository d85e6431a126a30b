/* The last two runs of each owner. */
#include "sched/director/model/run_estimate.h"

#include <stdlib.h>

#include "core/base/grow.h"
#include "core/base/minmax.h"

#define OWNERS_MAX 4096u

void run_estimates_fini(struct run_estimates *estimates)
{
	free(estimates->owners);
	*estimates = (struct run_estimates){0};
}

static void add_run(struct recent_runs *runs, struct ended_run run)
{
	if (run.end_us > runs->last.end_us) {
		runs->previous = runs->last;
		runs->last = run;
	} else if (run.end_us < runs->last.end_us && run.end_us > runs->previous.end_us) {
		runs->previous = run;
	}
}

static uint32_t lower_bound(const struct run_estimates *estimates, uint32_t owner_hash)
{
	uint32_t i;

	LOWER_BOUND(i, 0, estimates->count, estimates->owners[i].owner_hash < owner_hash);
	return i;
}

static bool is_at(const struct run_estimates *estimates, uint32_t i, uint32_t owner_hash)
{
	return i < estimates->count && estimates->owners[i].owner_hash == owner_hash;
}

static void forget_oldest(struct run_estimates *estimates)
{
	uint32_t oldest = 0;

	for (uint32_t i = 1; i < estimates->count; i++)
		if (estimates->owners[i].last.end_us < estimates->owners[oldest].last.end_us)
			oldest = i;
	REMOVE_AT(estimates->owners, estimates->count, oldest);
}

void run_estimates_record(struct run_estimates *estimates, uint32_t owner_hash, uint64_t start_us,
			  uint64_t end_us)
{
	/* In whole milliseconds, as the planner counts. */
	const uint64_t start_ms = start_us / 1000, end_ms = end_us / 1000;
	const struct ended_run run = {end_us, 1000 * (end_ms > start_ms ? end_ms - start_ms : 1)};
	uint32_t i = lower_bound(estimates, owner_hash);

	if (!is_at(estimates, i, owner_hash)) {
		if (estimates->count == OWNERS_MAX)
			forget_oldest(estimates);
		i = lower_bound(estimates, owner_hash);
		GROW(estimates->owners, estimates->capacity, estimates->count + 1, 4);
		INSERT_AT(estimates->owners, estimates->count, i,
			  (struct recent_runs){.owner_hash = owner_hash});
	}
	add_run(&estimates->owners[i], run);
	add_run(&estimates->all, run);
}

uint64_t run_estimates_get_us(const struct run_estimates *estimates, uint32_t owner_hash)
{
	const uint32_t i = lower_bound(estimates, owner_hash);
	const struct recent_runs *runs =
		is_at(estimates, i, owner_hash) ? &estimates->owners[i] : &estimates->all;

	return max_u64(runs->last.length_us, runs->previous.length_us);
}
