/* The thresholds of disk_pressure.h. */
#include "sched/keeper/disk_pressure.h"

#include <string.h>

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
	if (holding->forgets_growth)
		holding->baseline = job->used;
	holding->has_baseline = true;
	holding->forgets_growth = false;
	holding->baseline = min_u64(holding->baseline, job->used);
	holding->used = job->used;
}

/* A job's changed files count only if they explain a loss that created files and ended jobs do not.
 * Returns the number of such suspects. */
static uint32_t estimate_growth(const struct measured_job *jobs, uint32_t count, uint64_t loss)
{
	uint64_t explained = 0;
	uint32_t suspect_count = 0;

	for (uint32_t i = 0; i < count; i++)
		explained += jobs[i].created + (jobs[i].holding == NULL ? jobs[i].changed : 0);
	for (uint32_t i = 0; i < count; i++) {
		const struct measured_job *job = &jobs[i];

		if (job->holding == NULL)
			continue;
		job->holding->estimates[ESTIMATE_CREATED] = job->created;
		if (explained < loss / 2 && explained + job->changed >= loss / 2) {
			job->holding->estimates[ESTIMATE_CHANGED] = job->changed;
			suspect_count++;
		}
	}
	return suspect_count;
}

static uint64_t total_growth(const struct measured_job *jobs, uint32_t count)
{
	uint64_t growth = 0;

	for (uint32_t i = 0; i < count; i++)
		if (jobs[i].holding != NULL)
			growth += job_holding_growth(jobs[i].holding);
	return growth;
}

/* A job is not the cause if the disk went on filling without it. */
static void drop_refuted_estimates(struct disk_pressure *p, const struct measured_job *jobs,
				   uint32_t count)
{
	const uint64_t lost =
		p->free_at_first_end - min_u64(p->measured_free, p->free_at_first_end);

	for (uint32_t i = 0; i < count; i++) {
		struct job_holding *holding = jobs[i].holding;

		if (holding == NULL || job_holding_growth(holding) >= lost / MEASURED_DIVISOR)
			continue;
		p->suspect_count -= holding->estimates[ESTIMATE_CHANGED] > 0;
		memset(holding->estimates, 0, sizeof(holding->estimates));
	}
}

/* Each kind of estimate counts only if the better evidence does not explain the loss. */
static void use_estimates(struct disk_pressure *p, const struct measured_job *jobs, uint32_t count)
{
	drop_refuted_estimates(p, jobs, count);
	for (enum growth_estimate kind = 0; kind < GROWTH_ESTIMATE_COUNT; kind++) {
		if (disk_pressure_is_from_jobs(p, total_growth(jobs, count)))
			break;
		/* To stop one of several suspects would be a guess, also if the others have ended. */
		if (kind == ESTIMATE_CHANGED && p->suspect_count > 1)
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

static void count_loss_from(struct disk_pressure *p, uint64_t free)
{
	p->reference_free = free;
	p->has_estimates = false;
}

void disk_pressure_forget_loss(struct disk_pressure *p)
{
	count_loss_from(p, p->level.free);
	p->awaits_next_measurement = true;
}

void job_holding_forget_growth(struct job_holding *holding)
{
	holding->baseline = holding->used;
	holding->forgets_growth = true;
}

static bool is_steady(uint64_t before, uint64_t after)
{
	return after >= before - before / MEASURED_DIVISOR;
}

/* Whether a job could still grow enough to be found before the disk is critical. */
static bool has_room_to_judge(const struct disk_pressure *p, uint64_t free)
{
	return free >= reserve_of(p->resource, p->level.total) +
			       disk_level_critical(p->resource, p->level.total);
}

void disk_pressure_end_measurement(struct disk_pressure *p, uint64_t free,
				   const struct measured_job *jobs, uint32_t count)
{
	const bool is_first = !p->has_baseline;
	const bool was_steady = is_steady(is_first ? p->measured_free : p->free_at_last_end, free);
	const bool can_be_baseline = was_steady && has_room_to_judge(p, free);
	const bool is_late = is_first && !can_be_baseline;
	const bool replaces_first = p->has_estimates && can_be_baseline;

	if (is_late) {
		p->suspect_count = estimate_growth(jobs, count, loss_until(p, free));
		p->has_estimates = true;
		p->estimated_from_free = p->reference_free;
		p->reference_free = p->measured_free;
		p->free_at_first_end = free;
	} else if (is_first || replaces_first) {
		count_loss_from(p, free);
	}
	p->has_baseline = true;
	p->free_at_last_end = free;
	for (uint32_t i = 0; i < count; i++) {
		if (jobs[i].holding == NULL)
			continue;
		jobs[i].holding->forgets_growth |= replaces_first;
		record_job(&jobs[i], is_late);
	}
	/* A measurement that began earlier may have passed the cause before that had grown. */
	if (p->has_estimates && p->was_critical)
		use_estimates(p, jobs, count);
	p->awaits_next_measurement = p->has_estimates && !was_steady;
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
