/* Claims on the room that preemptible jobs use. */
#include "sched/director/placement/preemption.h"

#include <sys/param.h>

static const struct job_size *size_of(const struct job_entry *entry)
{
	return &entry->flow->job_class->size;
}

/* Whether the entry is preemptible, and has not been told to end. */
static bool is_stoppable(struct job_entry *entry)
{
	return size_of(entry)->preemptible && !entry->stale && !job_entry_root(entry)->is_victim &&
	       (entry->state == JOB_EXECUTING || entry->state == JOB_STOPPING);
}

/* 0 if the job fits without a further victim. Otherwise it grows with the work at risk. */
static uint64_t claim_cost(struct timeline *timeline, const struct worker_timeline *line,
			   const struct job_size *size)
{
	struct room room = line->unclaimed;
	uint64_t cost = UINT64_MAX;
	struct job_entry *entry;

	timeline->work += 1 + line->worker->used_slots;
	LIST_FOREACH (entry, &line->worker->jobs, worker_link) {
		if (!is_stoppable(entry))
			continue;
		const uint64_t age_us = timeline->now_us - timeline_span(timeline, entry).start_us;

		worker_room_take(line->worker, &room, size_of(entry));
		cost = MIN(cost, 1 + age_us * job_size_tasks(size_of(job_entry_root(entry))));
	}
	return worker_room_fits(line->worker, &room, size) ? 0 : cost;
}

static bool needs_spare(const struct timeline *timeline, const struct worker_timeline *line,
			const struct job_flow *flow)
{
	return !line->holder_has_claimed && fit_hold_applies(line->worker, flow) &&
	       !worker_hold_admits(&line->worker->allocations.hold, timeline->now_us,
				   &flow->job_class->size);
}

static bool can_claim(const struct timeline *timeline, const struct worker_timeline *line,
		      const struct job_flow *flow)
{
	const struct worker_entry *worker = line->worker;
	const struct job_size *size = &flow->job_class->node_size;

	if (!worker_entry_is_schedulable(timeline->table, worker) ||
	    fit_exceeds_limit(worker, flow, true))
		return false;
	/* The spare room is known only for one job at a time. */
	if (needs_spare(timeline, line, flow) &&
	    (line->claimant || !worker_room_fits(worker, &worker->allocations.hold.spare, size)))
		return false;
	return worker_room_fits(worker, &line->unclaimed, size);
}

static void choose_victims(const struct worker_timeline *line, struct victims *victims)
{
	struct job_entry *newest_first[SLOTS_MAX + PREASSIGNED_MAX], *entry;
	struct room room = line->unclaimed;
	uint32_t count = 0;

	LIST_FOREACH (entry, &line->worker->jobs, worker_link)
		if (is_stoppable(entry) && count < SLOTS_MAX + PREASSIGNED_MAX)
			newest_first[count++] = entry;
	while (count > 0 && victims->count < VICTIMS_MAX) {
		entry = newest_first[--count];
		if (!is_stoppable(entry))
			continue; /* a task of the last victim */
		if (worker_room_fits(line->worker, &room, size_of(entry))) {
			worker_room_take(line->worker, &room, size_of(entry));
			continue;
		}
		job_entry_root(entry)->is_victim = true;
		victims->jobs[victims->count++] = job_entry_root(entry);
	}
}

static void claim(struct timeline *timeline, struct worker_timeline *line,
		  const struct job_flow *flow, struct victims *victims)
{
	const bool needs_victims = claim_cost(timeline, line, &flow->job_class->node_size) > 0;

	worker_room_take(line->worker, &line->unclaimed, &flow->job_class->node_size);
	line->claimant = flow;
	line->worker->allocations.is_claimed = true;
	if (needs_victims)
		choose_victims(line, victims);
}

void preemption_begin(struct timeline *timeline, struct victims *victims)
{
	for (uint32_t i = 0; i < timeline->table->count; i++) {
		struct worker_timeline *line = &timeline->lines[i];
		const struct job_entry *pinned = fit_first_pinned(line->worker);
		const struct job_entry *entry;

		line->unclaimed = worker_room_idle(line->worker);
		timeline->work += line->worker->used_slots;
		LIST_FOREACH (entry, &line->worker->jobs, worker_link)
			if (!size_of(entry)->preemptible || entry->stale)
				worker_room_take(line->worker, &line->unclaimed, size_of(entry));
		if (!pinned)
			continue;
		if (!job_flow_full_group(timeline->table, pinned->flow) &&
		    can_claim(timeline, line, pinned->flow))
			claim(timeline, line, pinned->flow, victims);
		else /* other jobs must leave it room all the same */
			worker_room_take(line->worker, &line->unclaimed, size_of(pinned));
	}
}

bool preemption_claim(struct timeline *timeline, const struct job_flow *flow, uint32_t count,
		      struct victims *victims)
{
	const struct job_size *size = &flow->job_class->node_size;
	uint32_t usable = 0;

	for (uint32_t i = 0; i < timeline->choice_count; i++) {
		struct choice *choice = &timeline->choices[i];
		const bool is_usable = can_claim(timeline, choice->line, flow);

		choice->start_us = is_usable ? timeline->now_us : TIME_UNKNOWN;
		choice->cost = is_usable ? claim_cost(timeline, choice->line, size) : 0;
		usable += is_usable;
	}
	if (usable < MAX(size->nodes, 1))
		return false;
	timeline_sort_choices(timeline);
	if (size->nodes > 1) {
		for (uint32_t i = 0; i < size->nodes; i++)
			claim(timeline, timeline->choices[i].line, flow, victims);
		return true;
	}
	for (int may_stop = 0; may_stop < 2; may_stop++)
		for (uint32_t i = 0; i < usable; i++) {
			struct worker_timeline *line = timeline->choices[i].line;

			while (count > 0 && can_claim(timeline, line, flow) &&
			       (may_stop || claim_cost(timeline, line, size) == 0)) {
				claim(timeline, line, flow, victims);
				count--;
			}
		}
	return true;
}
