/* Claims on the room that preemptible jobs use. */
#include "sched/director/placement/preemption.h"

#include <sys/param.h>

#define CLAIM_US UINT64_C(60000000)

static const struct job_size *size_of(const struct job_entry *entry)
{
	return &entry->flow->job_class->size;
}

/* Whether the entry is preemptible, and has not been told to end. */
static bool is_stoppable(struct job_entry *entry, uint64_t now_us)
{
	const uint64_t limit_us = size_of(entry)->duration_us;

	if (limit_us > 0 && job_entry_run_us(entry, now_us) >= limit_us)
		return false;
	return size_of(entry)->preemptible && !entry->stale && !job_entry_root(entry)->is_victim &&
	       (entry->state == JOB_EXECUTING || entry->state == JOB_STOPPING);
}

/* The work that a claim for `size` would lose, or 0 if no further job has to stop. With `victims`,
 * those jobs are added there. */
static uint64_t find_victims(struct timeline *timeline, const struct worker_timeline *line,
			     const struct job_size *size, struct victims *victims)
{
	struct job_entry *newest_first[SLOTS_MAX], *entry;
	struct room room = line->unclaimed;
	uint64_t lost_us = 0;
	uint32_t count = 0;

	timeline->work += 1 + line->worker->used_slots;
	LIST_FOREACH (entry, &line->worker->jobs, worker_link)
		if (is_stoppable(entry, timeline->now_us) && count < SLOTS_MAX)
			newest_first[count++] = entry;
	while (count > 0) {
		struct room rest = room;

		entry = newest_first[--count];
		worker_room_take(line->worker, &rest, size_of(entry));
		/* The tasks of one job are adjacent, and stay or stop together. */
		while (entry->parent && count > 0 &&
		       newest_first[count - 1]->parent == entry->parent)
			worker_room_take(line->worker, &rest, size_of(newest_first[--count]));
		if (worker_room_fits(line->worker, &rest, size)) {
			room = rest;
			continue;
		}
		entry = job_entry_root(entry);
		lost_us += 1 + job_size_tasks(size_of(entry)) *
				       (timeline->now_us - timeline_span(timeline, entry).start_us);
		if (victims && !entry->is_victim && victims->count < VICTIMS_MAX) {
			entry->is_victim = true;
			victims->jobs[victims->count++] = entry;
		}
	}
	return lost_us;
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

static void claim(struct timeline *timeline, struct worker_timeline *line,
		  const struct job_flow *flow, struct victims *victims)
{
	if (find_victims(timeline, line, &flow->job_class->node_size, victims) > 0)
		line->worker->allocations.preempted_us = timeline->now_us;
	worker_room_take(line->worker, &line->unclaimed, &flow->job_class->node_size);
	line->claimant = flow;
	line->worker->allocations.is_claimed = true;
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
		if (!pinned || job_flow_find_excess(pinned->flow, 1).bound != BOUND_NONE)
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
		choice->cost = is_usable ? find_victims(timeline, choice->line, size, NULL) : 0;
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
			       (may_stop || find_victims(timeline, line, size, NULL) == 0)) {
				claim(timeline, line, flow, victims);
				count--;
			}
		}
	return true;
}

uint64_t preemption_keep_claims(const struct timeline *timeline)
{
	uint64_t first_end_us = TIME_UNKNOWN;

	for (uint32_t i = 0; i < timeline->table->count; i++) {
		struct worker_entry *worker = timeline->lines[i].worker;
		const uint64_t since_us = worker->allocations.preempted_us,
			       end_us = since_us + CLAIM_US;

		if (since_us > 0 && since_us <= timeline->now_us && timeline->now_us < end_us) {
			worker->allocations.is_claimed = true;
			first_end_us = MIN(first_end_us, end_us);
		}
	}
	return first_end_us;
}
