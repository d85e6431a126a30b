/* The thresholds of disk_pressure.h. */
#include "sched/keeper/disk_pressure.h"

#include <stddef.h>

#include "sched/proto/files/disk_reserve.h"

#define LOW_INODES       65536u
#define RESERVED_INODES  2048u
#define MEASURED_DIVISOR 4u

static uint64_t reserve_of(enum disk_resource resource, uint64_t total)
{
	return resource == RESOURCE_BYTES ? disk_reserve_bytes(total)
					  : min_u64(RESERVED_INODES, total / DISK_RESERVE_DIVISOR);
}

uint64_t disk_level_low(enum disk_resource resource, uint64_t total)
{
	return resource == RESOURCE_BYTES ? disk_low_bytes(total)
					  : min_u64(LOW_INODES, total / DISK_LOW_DIVISOR);
}

/* A job whose files have been unpacked down to the reserve may still use a part of that. */
uint64_t disk_level_critical(enum disk_resource resource, uint64_t total)
{
	return reserve_of(resource, total) / 2;
}

void disk_pressure_update(struct disk_pressure *p, struct disk_level level, uint64_t earlier_free)
{
	const uint64_t low = disk_level_low(p->resource, level.total);

	if (level.free >= low || !p->is_low)
		*p = (struct disk_pressure){.resource = p->resource,
					    .reference_free = earlier_free};
	p->level = level;
	p->is_low = level.free < low;
	p->reference_free = max_u64(p->reference_free, level.free);
	p->measured_free = max_u64(p->measured_free, level.free);
}

bool disk_pressure_is_critical(const struct disk_pressure *p)
{
	return p->level.free < disk_level_critical(p->resource, p->level.total);
}

bool disk_pressure_needs_caches(const struct disk_pressure *p)
{
	return p->level.free < disk_level_low(p->resource, p->level.total) / 2;
}

bool disk_pressure_wants_measurement(const struct disk_pressure *p)
{
	if (!p->is_low || !p->is_measured)
		return p->is_low;
	if (p->awaits_next_measurement || (disk_pressure_is_critical(p) && !p->is_measured_again))
		return true;
	const uint64_t lost = p->measured_free - p->level.free;

	return lost > (disk_pressure_is_critical(p) ? 0 : p->measured_free / MEASURED_DIVISOR);
}

void disk_pressure_begin_measurement(struct disk_pressure *p)
{
	p->is_measured_again = p->is_measured;
	p->is_measured = p->is_low;
	p->awaits_next_measurement = false;
	p->was_critical = disk_pressure_is_critical(p);
	p->measured_free = p->level.free;
}

static uint64_t loss_until(const struct disk_pressure *p, uint64_t free)
{
	return p->reference_free - min_u64(free, p->reference_free);
}

static void record_job(const struct measured_job *job, bool is_late)
{
	struct job_holding *holding = job->holding;
	const uint64_t earlier_growth = job->is_new && !is_late ? job->created : 0;

	if (!holding->has_baseline)
		holding->baseline = job->used - min_u64(earlier_growth, job->used);
	holding->has_baseline = true;
	holding->baseline = min_u64(holding->baseline, job->used);
	holding->used = job->used;
}

/* Changed files count for only one job, the one that has the most in them. */
static void estimate_growth(const struct measured_job *jobs, uint32_t count, uint64_t loss)
{
	const struct measured_job *suspect = NULL;
	uint64_t created = 0;

	for (uint32_t i = 0; i < count; i++) {
		created += jobs[i].created;
		if (jobs[i].holding != NULL)
			jobs[i].holding->estimates[ESTIMATE_CREATED] = jobs[i].created;
		if (suspect == NULL || jobs[i].changed > suspect->changed)
			suspect = &jobs[i];
	}
	if (created < loss / 2 && suspect != NULL && suspect->holding != NULL)
		suspect->holding->estimates[ESTIMATE_CHANGED] =
			min_u64(suspect->changed, loss - created);
}

static uint64_t total_growth(const struct measured_job *jobs, uint32_t count)
{
	uint64_t growth = 0;

	for (uint32_t i = 0; i < count; i++)
		if (jobs[i].holding != NULL)
			growth += job_holding_growth(jobs[i].holding);
	return growth;
}

/* Each kind of estimate counts only if the better evidence does not explain the loss. */
static void use_estimates(struct disk_pressure *p, const struct measured_job *jobs, uint32_t count)
{
	for (enum growth_estimate kind = 0; kind < GROWTH_ESTIMATE_COUNT; kind++) {
		if (disk_pressure_is_from_jobs(p, total_growth(jobs, count)))
			break;
		p->reference_free = max_u64(p->reference_free, p->estimated_from_free);
		for (uint32_t i = 0; i < count; i++) {
			struct job_holding *holding = jobs[i].holding;

			if (holding != NULL)
				holding->baseline -=
					min_u64(holding->estimates[kind], holding->baseline);
		}
	}
	p->has_estimates = false;
}

void disk_pressure_count_from(struct disk_pressure *p, uint64_t free)
{
	p->reference_free = free;
	p->has_estimates = false;
}

void job_holding_forget_growth(struct job_holding *holding)
{
	holding->baseline = holding->used;
}

static bool is_steady(const struct disk_pressure *p, uint64_t before, uint64_t after)
{
	return after >= before - before / MEASURED_DIVISOR &&
	       after >= disk_level_critical(p->resource, p->level.total);
}

/* Whether a first measurement cannot serve as the baseline. */
static bool is_too_late(const struct disk_pressure *p, uint64_t free)
{
	/* With less left, no job could grow enough to be found before the disk is critical. */
	const uint64_t needed = reserve_of(p->resource, p->level.total) +
				disk_level_critical(p->resource, p->level.total);

	return free < needed || !is_steady(p, p->measured_free, free);
}

void disk_pressure_end_measurement(struct disk_pressure *p, uint64_t free,
				   const struct measured_job *jobs, uint32_t count)
{
	const bool is_late = !p->has_baseline && is_too_late(p, free);
	const bool replaces_first = p->has_estimates && is_steady(p, p->free_at_last_end, free);

	if (is_late) {
		estimate_growth(jobs, count, loss_until(p, free));
		p->has_estimates = true;
		p->estimated_from_free = p->reference_free;
		p->reference_free = p->measured_free;
	} else if (!p->has_baseline || replaces_first) {
		disk_pressure_count_from(p, free);
	}
	p->has_baseline = true;
	p->free_at_last_end = free;
	for (uint32_t i = 0; i < count; i++) {
		if (jobs[i].holding == NULL)
			continue;
		record_job(&jobs[i], is_late);
		if (replaces_first)
			job_holding_forget_growth(jobs[i].holding);
	}
	/* A measurement that began earlier may have passed the cause before that had grown. */
	if (p->has_estimates && p->was_critical)
		use_estimates(p, jobs, count);
	p->awaits_next_measurement = p->has_estimates;
}

uint64_t job_holding_growth(const struct job_holding *holding)
{
	return holding->used - holding->baseline;
}

bool disk_pressure_is_from_jobs(const struct disk_pressure *p, uint64_t growth)
{
	const uint64_t lost = loss_until(p, p->level.free);

	return p->is_low && growth >= reserve_of(p->resource, p->level.total) && growth >= lost / 2;
}

/* The first measurement shows no growth. What is lost during one may be missing from it. */
bool disk_pressure_is_from_elsewhere(const struct disk_pressure *p, uint64_t growth)
{
	const uint64_t lost = loss_until(p, p->measured_free);
	const bool is_clear =
		disk_pressure_is_critical(p) || lost >= 2 * reserve_of(p->resource, p->level.total);

	return p->is_measured_again && !p->has_estimates && is_clear && growth < lost / 2;
}
