/* The thresholds and the arithmetic of disk_pressure.h. */
#include "sched/worker/keeper/disk_pressure.h"

#include <stdlib.h>
#include <sys/param.h>

#include "core/base/limits.h"
#include "core/base/must.h"
#include "sched/shared/proto/files/disk_reserve.h"

#define RESERVED_INODES 2048u
/* A change by less than this part of an amount is not worth acting on. */
#define NOISE_DIVISOR 8u

/* A measurement waits this many times as long as the last has taken, unless a new stage has begun. */
#define FILLING_REST_FACTOR 10u
#define ROUTINE_REST_FACTOR 100u
#define REST_MIN_US         UINT64_C(20000)
/* A job is measured whenever its age doubles, within these bounds. */
#define ROUTINE_MIN_US UINT64_C(250000)
#define ROUTINE_MAX_US (60 * SECOND_US)
#define IDLE_US        SECOND_US
/* Jobs that write in bursts pause for less, and it is time enough to stop one and delete its files. */
#define BURST_US SECOND_US

static uint64_t excess(uint64_t a, uint64_t b)
{
	return a - min_u64(a, b);
}

/* A job whose files have been unpacked down to the reserve may still use a part of that. */
uint64_t disk_threshold(enum disk_resource resource, uint64_t total, enum disk_stage stage)
{
	const bool is_bytes = resource == RESOURCE_BYTES;
	const uint64_t low = is_bytes ? disk_low_bytes(total) : disk_low_inodes(total);
	const uint64_t reserve = is_bytes ? disk_reserve_bytes(total)
					  : min_u64(RESERVED_INODES, total / DISK_RESERVE_DIVISOR);
	const uint64_t thresholds[] = {[DISK_HAS_ROOM] = UINT64_MAX,
				       [DISK_IS_LOW] = low,
				       [DISK_NEEDS_CACHES] = low / 2,
				       [DISK_IS_CRITICAL] = reserve / 2,
				       [DISK_IS_EXHAUSTED] = reserve / 8};

	return thresholds[stage];
}

enum disk_stage disk_stage_of(enum disk_resource resource, struct disk_level level)
{
	enum disk_stage stage = DISK_IS_EXHAUSTED;

	while (stage > DISK_HAS_ROOM && level.free >= disk_threshold(resource, level.total, stage))
		stage--;
	return stage;
}

static uint64_t margin(const struct disk_pressure *p)
{
	return disk_threshold(p->resource, p->level.total, DISK_IS_CRITICAL);
}

/* Less growth than this explains no shortage. */
static uint64_t min_growth(const struct disk_pressure *p)
{
	return 2 * margin(p);
}

/* Whether a job could still grow enough from here to explain a shortage. */
static bool has_room_to_judge(const struct disk_pressure *p, uint64_t free)
{
	return free >= 2 * min_growth(p);
}

static uint64_t loss(const struct disk_pressure *p)
{
	return excess(p->baseline_free, p->level.free);
}

void disk_pressure_update(struct disk_pressure *p, struct disk_level level)
{
	p->level = level;
	p->stage = disk_stage_of(p->resource, level);
	p->baseline_free = max_u64(p->baseline_free, level.free);
}

static void count_loss_from(struct disk_pressure *p, struct disk_level level)
{
	p->baseline_free = max_u64(level.free, p->level.free);
	p->baseline_consumed = level.consumed;
	p->baseline_us = p->measurement.began_us;
	p->apparent_growth = 0;
}

void disk_pressure_restart(struct disk_pressure *p, struct disk_level level)
{
	count_loss_from(p, level);
	p->measurement.level = level;
	p->measurement.stage = MIN(p->measurement.stage, disk_stage_of(p->resource, level));
	p->previous_free = level.free;
	p->previous_us = UINT64_MAX;
	p->routine_due_us = UINT64_MAX;
	p->latest_start_us = 0;
}

void disk_pressure_note_start(struct disk_pressure *p, uint64_t started_us)
{
	if (started_us <= p->latest_start_us)
		return;
	p->latest_start_us = started_us;
	p->routine_due_us = min_u64(p->routine_due_us, started_us + ROUTINE_MIN_US);
}

/* --- When to measure --- */

uint64_t disk_pressure_due_us(const struct disk_pressure *p)
{
	const uint64_t ended_us = p->measurement.ended_us;
	const uint64_t took_us = ended_us - p->measurement.began_us;
	const uint64_t earlier = p->measurement.level.free;
	const uint64_t lost = excess(earlier, p->level.free);
	const uint64_t change = lost + excess(p->level.free, earlier);
	uint64_t due_us = p->routine_due_us;

	if (p->level.total == 0)
		return UINT64_MAX;
	if (p->stage > p->measurement.stage)
		return 0;
	if (change > earlier / NOISE_DIVISOR || (p->stage >= DISK_IS_CRITICAL && lost > 0))
		return ended_us + max_u64(took_us * FILLING_REST_FACTOR, REST_MIN_US);
	if (p->stage >= DISK_IS_LOW && loss(p) > margin(p) / NOISE_DIVISOR)
		due_us = min_u64(due_us, ended_us + IDLE_US);
	return max_u64(due_us, ended_us + took_us * ROUTINE_REST_FACTOR);
}

void disk_pressure_begin_measurement(struct disk_pressure *p, uint64_t now_us)
{
	const uint64_t age_us = excess(now_us, p->latest_start_us);

	p->measurement.began_us = p->measurement.ended_us = now_us;
	p->measurement.level = p->level;
	p->measurement.stage = p->stage;
	p->routine_due_us = now_us + min_u64(max_u64(age_us, ROUTINE_MIN_US), ROUTINE_MAX_US);
}

/* --- Growth --- */

/* Blocks become exclusive when the other file goes, such as a cached input. That is no growth. */
static uint64_t growth_between(struct job_size from, struct job_size to)
{
	return min_u64(excess(to.exclusive, from.exclusive),
		       excess(to.exclusive + to.shared, from.exclusive + from.shared));
}

static void write_off(struct disk_pressure *p, struct measured_job *job)
{
	p->baseline_free = max_u64(excess(p->baseline_free, job->growth), p->level.free);
	p->apparent_growth = excess(p->apparent_growth, job->growth);
	job->holding->baseline = job->size;
	job->growth = 0;
}

static void record_job(struct measured_job *job)
{
	struct job_holding *holding = job->holding;
	const bool has_unknown_start = !holding->is_measured && !id_is_none(job->shared_directory);

	if (has_unknown_start || job->size.exclusive < holding->baseline.exclusive)
		holding->baseline = job->size;
	job->growth = growth_between(holding->baseline, job->size);
}

static void count_directories_once(struct measured_job *jobs, uint32_t count)
{
	for (uint32_t i = 0; i < count; i++) {
		if (id_is_none(jobs[i].shared_directory))
			continue;
		for (uint32_t j = 0; j < i; j++) {
			struct measured_job *slower =
				&jobs[jobs[i].growth > jobs[j].growth ? j : i];

			if (!id_equal(jobs[i].shared_directory, jobs[j].shared_directory))
				continue;
			slower->growth = 0;
			slower->is_duplicate = true;
		}
	}
}

static bool is_one_of_several(uint64_t growth, uint64_t total_growth)
{
	return growth < total_growth - total_growth / 3;
}

/* A job has stopped growing if it has taken far less than an equal share of the latest loss. One of several
 * growers may only be between two bursts. */
static void write_off_if_stopped(struct disk_pressure *p, struct measured_job *job,
				 uint32_t job_count, uint64_t total_growth)
{
	struct job_holding *holding = job->holding;
	const uint64_t earlier_free =
		holding->is_measured ? holding->checked_free : p->previous_free;
	const uint64_t lost = excess(earlier_free, p->measurement.level.free);
	const uint64_t growth = growth_between(holding->checked_size, job->size);
	const bool is_between_bursts = is_one_of_several(job->growth, total_growth) &&
				       p->measurement.began_us < holding->grew_us + BURST_US;

	if (growth < lost / job_count / NOISE_DIVISOR) {
		/* A small write by others must not clear a job that pauses just before the disk is full. */
		if (is_between_bursts ||
		    (!has_room_to_judge(p, earlier_free) && lost < margin(p) / 2)) {
			holding->checked_free = earlier_free;
			return;
		}
		write_off(p, job);
	} else if (growth > 0) {
		holding->grew_us = p->measurement.began_us;
	}
	holding->checked_size = job->size;
	holding->checked_free = p->level.free;
}

/* Space that was freed meanwhile, as by evicting a cache, hides a part of what has been taken. */
static bool exceeds_loss(const struct disk_pressure *p, uint64_t growth)
{
	const uint64_t taken = max_u64(loss(p), excess(p->level.consumed, p->baseline_consumed));

	return growth > taken + taken / NOISE_DIVISOR + margin(p);
}

/* --- The verdict --- */

static struct shortage_decision apply_rule(const struct disk_pressure *p,
					   const struct measured_job *jobs, uint32_t count,
					   bool harms_worker)
{
	struct shortage shortage = {
		.lost = loss(p), .margin = margin(p), .harms_worker = harms_worker};
	struct shortage_job *rows = must_calloc(count, sizeof(*rows));
	uint64_t total = 0;

	for (uint32_t i = 0; i < count; i++) {
		if (jobs[i].holding == NULL || jobs[i].is_leaving)
			continue;
		rows[i] = (struct shortage_job){
			.held = jobs[i].is_duplicate ? 0 : jobs[i].size.exclusive,
			.growth = exceeds_loss(p, jobs[i].growth) ? 0 : jobs[i].growth,
			.is_exposed = true,
			.runs_once = jobs[i].runs_once};
		total += rows[i].growth;
	}
	struct shortage_decision decision = {.action = SHORTAGE_WAIT};

	if (total >= min_growth(p) && !exceeds_loss(p, total))
		decision = shortage_decide(&shortage, rows, count);
	free(rows);
	return decision;
}

static uint64_t sum_growth(const struct measured_job *jobs, uint32_t count)
{
	uint64_t total = 0;

	for (uint32_t i = 0; i < count; i++)
		total += jobs[i].growth;
	return total;
}

static bool several_jobs_grow(const struct measured_job *jobs, uint32_t count)
{
	uint64_t largest = 0;

	for (uint32_t i = 0; i < count; i++)
		largest = max_u64(largest, jobs[i].growth);
	return is_one_of_several(largest, sum_growth(jobs, count));
}

static bool runs_out_soon(const struct disk_pressure *p)
{
	const uint64_t elapsed_us = excess(p->measurement.began_us, p->baseline_us);

	return p->level.free < loss(p) / max_u64(elapsed_us / BURST_US, 1);
}

static struct disk_verdict judge(struct disk_pressure *p, struct measured_job *jobs, uint32_t count)
{
	/* What is lost during a measurement may be missing from it. */
	const uint64_t lost = excess(p->baseline_free, p->measurement.level.free);
	struct disk_verdict verdict = {.filler = NO_DISK_FILLER};

	if (p->stage == DISK_HAS_ROOM)
		return verdict;
	const struct shortage_decision eventual = apply_rule(p, jobs, count, true);

	verdict.is_from_elsewhere = p->apparent_growth < lost / 2 &&
				    (p->stage >= DISK_IS_CRITICAL || lost >= 2 * min_growth(p));
	if (eventual.action == SHORTAGE_WAIT)
		return verdict;
	verdict.filler = eventual.job;
	if (p->stage >= DISK_IS_CRITICAL)
		verdict.action = apply_rule(p, jobs, count, p->stage == DISK_IS_EXHAUSTED).action;
	if (eventual.action == SHORTAGE_REQUEUE && !jobs[eventual.job].runs_once &&
	    runs_out_soon(p) && several_jobs_grow(jobs, count))
		verdict.action = SHORTAGE_REQUEUE;
	if (verdict.action == SHORTAGE_WAIT)
		return verdict;
	/* One loss stops one job. */
	p->baseline_us = p->measurement.began_us;
	for (uint32_t i = 0; i < count; i++)
		if (i != verdict.filler && jobs[i].holding != NULL)
			write_off(p, &jobs[i]);
	return verdict;
}

static bool can_be_baseline(const struct disk_pressure *p, uint64_t growth, uint64_t now_us)
{
	const uint64_t free = p->level.free;
	const bool is_idle = excess(now_us, p->previous_us) >= IDLE_US &&
			     excess(p->previous_free, free) <= margin(p) / NOISE_DIVISOR;

	if (excess(p->measurement.level.free, free) > free / NOISE_DIVISOR)
		return false; /* the jobs were measured at too different times */
	return p->stage == DISK_HAS_ROOM ||
	       (has_room_to_judge(p, free) && (is_idle || exceeds_loss(p, growth)));
}

struct disk_verdict disk_pressure_end_measurement(struct disk_pressure *p,
						  struct measured_job *jobs, uint32_t count,
						  uint64_t now_us)
{
	uint64_t apparent_growth = 0;

	for (uint32_t i = 0; i < count; i++)
		if (jobs[i].holding != NULL)
			record_job(&jobs[i]);
	count_directories_once(jobs, count);
	const uint64_t total_growth = sum_growth(jobs, count);

	for (uint32_t i = 0; i < count; i++)
		if (jobs[i].holding != NULL)
			write_off_if_stopped(p, &jobs[i], count, total_growth);
	for (const struct measured_job *job = jobs; job < jobs + count; job++)
		apparent_growth += excess(job->size.apparent,
					  job->holding ? job->holding->baseline.apparent : 0);
	const uint64_t growth = sum_growth(jobs, count);

	p->apparent_growth = max_u64(p->apparent_growth, apparent_growth);
	const struct disk_verdict verdict = judge(p, jobs, count);
	const bool is_baseline = can_be_baseline(p, growth, now_us);

	if (is_baseline)
		count_loss_from(p, p->measurement.level);
	for (const struct measured_job *job = jobs; job < jobs + count; job++) {
		if (job->holding == NULL)
			continue;
		job->holding->is_measured = true;
		job->holding->latest = job->size;
		if (is_baseline)
			job->holding->baseline = job->size;
	}
	p->previous_free = p->level.free;
	p->previous_us = p->measurement.ended_us = now_us;
	return verdict;
}
