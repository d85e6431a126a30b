/* Adds the queued jobs to a timeline, one after another. */
#include "sched/director/placement/forecast.h"

#include <sys/param.h>

#define FORECAST_WORK_MAX 250000u
/* This gives forecasts at most about a tenth of the time. */
#define WORK_PER_REUSE_MS 5000u
/* Sums of time limits end here, long before they overflow. */
#define HORIZON_US (UINT64_C(3650) * 86400 * 1000000)

static uint64_t add_job(struct timeline *timeline, const struct job_flow *flow)
{
	const struct placement_requirements req =
		placement_flow_requirements(timeline->table, flow);
	struct span span = {.size = &flow->job_class->node_size};
	const uint32_t nodes = MAX(span.size->nodes, 1);

	timeline_list_choices(timeline, &req);
	if (timeline->choice_count < nodes)
		return TIME_UNKNOWN;
	for (uint32_t i = 0; i < timeline->choice_count; i++)
		timeline->choices[i].start_us = timeline_room_us(
			timeline, timeline->choices[i].line, span.size, TIME_UNKNOWN);
	timeline_sort_choices(timeline);
	span.start_us = timeline->choices[nodes - 1].start_us;
	if (span.start_us > timeline->now_us + HORIZON_US)
		return TIME_UNKNOWN;
	span.end_us =
		span.size->duration_us ? span.start_us + span.size->duration_us : TIME_UNKNOWN;
	for (uint32_t i = 0; i < nodes; i++)
		timeline_add(timeline->choices[i].line, span);
	return span.start_us;
}

void forecast_make(struct forecast *forecast, const struct job_index *index, uint64_t now_us)
{
	struct candidate candidates[PLAN_DEPTH];
	const uint32_t count =
		candidates_list(&index->fair_queue, PLAN_DEPTH, PLAN_DEPTH, candidates);
	struct timeline timeline;

	forecast->count = 0;
	timeline_init(&timeline, index->workers, now_us);
	for (uint32_t i = 0; i < count && timeline.work < FORECAST_WORK_MAX; i++) {
		if (!fair_queue_allows(&index->fair_queue, candidates[i].flow, 1))
			continue;
		const uint64_t start_us = add_job(&timeline, candidates[i].flow);

		if (start_us == TIME_UNKNOWN)
			continue;
		forecast->jobs[forecast->count] = ((const struct job_entry *)candidates[i].job)->id;
		forecast->starts_us[forecast->count++] = start_us;
	}
	forecast->reuse_ms = timeline.work / WORK_PER_REUSE_MS;
	timeline_fini(&timeline);
}

uint64_t forecast_start_us(const struct forecast *forecast, struct id job)
{
	for (uint32_t i = 0; i < forecast->count; i++)
		if (id_equal(forecast->jobs[i], job))
			return forecast->starts_us[i];
	return 0;
}
