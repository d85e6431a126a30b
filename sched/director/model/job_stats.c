/* A ring of job counts, with one sample per interval. */
#include "sched/director/model/job_stats.h"

#include <sys/param.h>

#include "core/base/clock_step.h"
#include "core/base/must.h"
#include "sched/director/model/worker_group.h"

struct job_gauges job_stats_gauges(const struct job_index *jobs)
{
	uint64_t active = (uint64_t)jobs->active.count + jobs->arrays.active_count;
	const uint32_t preassigned = worker_table_count_preassigned(jobs->workers);
	struct job_gauges gauges = {.queued = jobs->queued_count + preassigned,
				    .running = jobs->workers->groups[0]->active_jobs - preassigned,
				    .ended = jobs->ended.count};

	for (uint32_t i = 1; i < jobs->arrays.capacity; i++) {
		const struct array_state *array = jobs->arrays.slots[i];

		if (!array || !array->entry || array->entry->ended)
			continue;
		active = active - 1 + array_state_count_remaining(array);
		if (array->entry->state == JOB_QUEUED)
			gauges.queued = gauges.queued - 1 + array_state_count_startable(array);
	}
	/* `running` counts each parallel step, so the difference can be too low. */
	gauges.waiting =
		active > gauges.running + gauges.queued ? active - gauges.running : gauges.queued;
	return gauges;
}

static size_t slot_of(const struct job_stats *stats, uint64_t age)
{
	must(age < stats->count);
	return (size_t)((stats->interval - age) % JOB_STATS_SAMPLES_MAX);
}

void job_stats_advance(struct job_stats *stats, const struct job_index *jobs, uint64_t now_us,
		       uint64_t wall_us)
{
	uint64_t interval = now_us / JOB_STATS_INTERVAL_US;

	stats->start_wall_us = wall_us - now_us % JOB_STATS_INTERVAL_US;
	if (stats->count == 0) {
		stats->interval = interval;
		stats->count = 1;
	}
	if (interval <= stats->interval)
		return;
	if (interval - stats->interval > JOB_STATS_SAMPLES_MAX)
		stats->interval = interval - JOB_STATS_SAMPLES_MAX;

	struct job_gauges gauges = job_stats_gauges(jobs);
	while (stats->interval < interval) {
		stats->samples[slot_of(stats, 0)].gauges = gauges;
		stats->interval++;
		stats->count += stats->count < JOB_STATS_SAMPLES_MAX;
		stats->samples[slot_of(stats, 0)] = (struct job_sample){0};
	}
}

/* NULL if the stamp was counted before, as those from before a rewind were, or is older than the series. */
static struct job_sample *sample_for(struct job_stats *stats, uint64_t stamp_us)
{
	uint64_t age = 0;

	if (stamp_us <= stats->counted_us || (stats->batch_us && stamp_us > stats->batch_us))
		return NULL;
	if (stamp_us < stats->start_wall_us)
		age = (stats->start_wall_us - stamp_us - 1) / JOB_STATS_INTERVAL_US + 1;
	return age < stats->count ? &stats->samples[slot_of(stats, age)] : NULL;
}

void job_stats_begin_batch(struct job_stats *stats, uint64_t stamp_us)
{
	stats->batch_us = stamp_us;
	if (stamp_us + CLOCK_STEP_MIN_US < stats->counted_us)
		stats->counted_us = stamp_us - MIN(stamp_us, CLOCK_STEP_MIN_US);
}

void job_stats_count(struct job_stats *stats, const struct job *job)
{
	struct job_sample *submitted = sample_for(stats, job->submitted_us);
	struct job_sample *ended = sample_for(stats, job->ended_us);

	if (submitted && !job_is_element(job))
		submitted->submitted += job_is_array(job) ? job_array_count(&job->spec.array) : 1;
	if (ended && !job_is_array(job)) {
		ended->succeeded += job_succeeded(job);
		ended->failed += job->state == JOB_FAILED || job->state == JOB_ABORTED;
	}
}

void job_stats_end_batch(struct job_stats *stats, uint64_t stamp_us)
{
	stats->counted_us = MAX(stats->counted_us, stamp_us);
}

const struct job_sample *job_stats_sample(const struct job_stats *stats, uint32_t age)
{
	return &stats->samples[slot_of(stats, age)];
}
