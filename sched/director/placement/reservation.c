/* Reservations of workers, and of room within an owner's or a group's limit. */
#include "sched/director/placement/reservation.h"

#include <float.h>
#include <string.h>
#include <sys/param.h>

/* A job gets no reservation once earlier ones have this much of its workers. More reservations
 * shorten the longest wait, but leave more idle, most of all if they are wide. */
#define HELD_PERCENT_MAX      66u
#define HELD_PERCENT_MAX_WIDE 12u
/* A running job is young if the wait is this many times its age. */
#define WAIT_PER_AGE      1.1
#define WAIT_PER_AGE_WIDE 2.0
/* A wide job expects a long one if the chance is at least one in this many. */
#define LONG_JOB_ODDS 16u
/* Before an estimated start, jobs are backfilled if their limit is this fraction of the wait. */
#define WAITS_PER_GAP 32u
#define REVIEW_MIN_US UINT64_C(1000000)

struct search {
	struct timeline *timeline;
	struct job_flow *flow;
	const struct job_size *size; /* on each worker */
	uint32_t nodes;
	uint64_t young_from_us; /* jobs without a limit that started since then... */
	uint64_t soon_us;       /* ...are expected to end by this time */
};

static uint64_t expected_end_us(const struct search *search, struct span span)
{
	const bool is_estimated =
		span.end_us == TIME_UNKNOWN && span.start_us >= search->young_from_us;

	return is_estimated ? search->soon_us : span.end_us;
}

/* Workers that have begun to make room come first, then those with the fewest and youngest jobs.
 * The workers of one multi-node job have the same cost. */
static uint64_t cost_of(const struct search *search, const struct worker_timeline *line)
{
	const struct job_entry *newest = worker_jobs_first(line->worker);

	if (!newest || line->claimant == search->flow)
		return 0;
	const uint64_t age_us =
		search->timeline->now_us - timeline_span(search->timeline, newest).start_us;

	return (uint64_t)(line->previous_hold.flow != search->flow) << 63 |
	       (uint64_t)line->worker->used_slots << 51 | age_us;
}

/* Sort the choices, and return when enough of them have room, or TIME_UNKNOWN. */
static uint64_t find_start_us(const struct search *search)
{
	struct timeline *timeline = search->timeline;

	if (timeline->choice_count < search->nodes)
		return TIME_UNKNOWN;
	for (uint32_t i = 0; i < timeline->choice_count; i++) {
		struct choice *choice = &timeline->choices[i];
		struct worker_timeline *line = choice->line;

		choice->start_us = timeline_room_us(timeline, line, search->size, TIME_UNKNOWN);
		if (choice->start_us > search->soon_us && line->spans[0].end_us == TIME_UNKNOWN) {
			const uint64_t room_us = timeline_room_us(timeline, line, search->size,
								  search->young_from_us);

			choice->start_us = MAX(room_us, search->soon_us);
		}
		choice->cost = cost_of(search, line);
	}
	timeline_sort_choices(timeline);
	return timeline->choices[search->nodes - 1].start_us;
}

void reservation_record_end(const struct job_entry *entry, uint64_t now_us)
{
	struct worker_entry *worker = entry->worker;
	const struct job_size *size = &entry->flow->job_class->size;
	const uint64_t run_us = now_us - MIN(entry->assigned_us, now_us);
	const bool is_obsolete = (double)(now_us - worker->long_job.start_us) >
				 WAIT_PER_AGE_WIDE * (double)worker->long_job.run_us;

	if (size->duration_us == 0 && !size->preemptible &&
	    (is_obsolete || run_us > worker->long_job.run_us)) {
		worker->long_job.start_us = entry->assigned_us;
		worker->long_job.run_us = run_us;
	}
}

/* Whether so many jobs have grown old during the wait that one of the young ones probably will.
 * Just after a wide job all are young, and the next wide job would keep the cluster idle in vain. */
static bool expects_long_job(const struct search *search, uint64_t submitted_us)
{
	const struct timeline *timeline = search->timeline;
	uint32_t count = 0;

	for (uint32_t i = 0; i < timeline->choice_count; i++) {
		const struct worker_entry *worker = timeline->choices[i].line->worker;

		count += worker->long_job.start_us >= submitted_us &&
			 worker->long_job.run_us > timeline->now_us - search->young_from_us;
	}
	return LONG_JOB_ODDS * count * search->nodes >= timeline->choice_count;
}

/* --- Limits --- */

/* Whether the job is within its owner's and its groups' limits once the jobs that should end soon
 * have ended. */
static bool is_within_limits_soon(const struct fair_queue *queue, const struct search *search)
{
	const struct job_flow *flow = search->flow;
	const struct worker_table *table = queue->workers;
	const struct job_size counted = job_flow_counted_size(flow);
	uint32_t in_group = job_size_tasks(search->size), in_cluster = in_group;
	struct resource_total owned = {0};

	search->timeline->work += 4 * (uint64_t)table->groups[0]->active_jobs;
	for (uint32_t i = 0; i < table->count; i++)
		for (const struct job_entry *entry = worker_jobs_first(table->entries[i]); entry;
		     entry = worker_jobs_next(entry)) {
			if (expected_end_us(search, timeline_span(search->timeline, entry)) >
			    search->soon_us) {
				in_cluster++;
				in_group += entry->flow->job_class->group == flow->job_class->group;
				if (entry->flow->submitter->owner == flow->submitter->owner)
					resource_total_add(&owned, 1, job_entry_held_size(entry));
			}
		}
	const struct limit_excess excess =
		owner_find_excess(&queue->owners, flow->submitter->owner, &owned, &counted, NULL);

	resource_total_fini(&owned);
	return excess.bound == BOUND_NONE && worker_group_allows(table->groups[0], in_cluster) &&
	       worker_group_allows(flow->job_class->group, in_group);
}

/* A waiting pinned job counts as started now, and is always taken for young here. A hold on a limit
 * can defer it, so plans would alternate if it decided who gets that hold. */
static bool has_room_soon(struct search search)
{
	search.young_from_us = MIN(search.young_from_us, search.timeline->now_us);
	return find_start_us(&search) <= search.soon_us;
}

/* Only the first job of an owner or a group keeps room within its limit. Until its start is near,
 * it does so only against lower priorities. Returns true if it keeps any. */
static bool reserve_limits(struct fair_queue *queue, const struct search *search, bool is_allowed)
{
	struct job_flow *flow = search->flow;
	struct owner_entry *owner = flow->submitter->owner;
	struct worker_group *groups[] = {flow->job_class->group, queue->workers->groups[0]};
	const uint32_t tasks = job_size_tasks(search->size);
	struct limit_hold *holds[3];
	uint32_t count = 0;

	if (!flow->is_large)
		return false;
	if (owner_has_size_limits(&queue->owners, owner) && !owner->hold.binds_equals)
		holds[count++] = &owner->hold;
	for (int i = 0; i < 2; i++) {
		if (!worker_group_allows(groups[i], tasks))
			return false;
		if (tasks > 1 && groups[i]->record.max_active > 0 &&
		    !groups[i]->hold.binds_equals && fair_queue_is_within_limits(queue, flow))
			holds[count++] = &groups[i]->hold;
	}
	if (count == 0)
		return false;
	const bool is_near =
		has_room_soon(*search) && (is_allowed || is_within_limits_soon(queue, search));

	for (uint32_t i = 0; i < count; i++)
		if (!holds[i]->flow || (is_near && !limit_hold_binds(holds[i], flow->submitter)))
			*holds[i] = (struct limit_hold){.flow = flow, .binds_equals = is_near};
	return true;
}

/* --- Workers --- */

/* Drop the workers that the owner's limits rule out for now, and those that earlier jobs hold.
 * Returns how many are held for a later time. */
static uint32_t drop_held(const struct search *search, bool keep_weak)
{
	struct timeline *timeline = search->timeline;
	uint32_t kept = 0, waiting = 0;

	for (uint32_t i = 0; i < timeline->choice_count; i++) {
		const struct worker_hold *hold =
			&timeline->choices[i].line->worker->allocations.hold;

		if (fit_exceeds_limit(timeline->choices[i].line->worker, search->flow, true))
			continue;
		if (!hold->flow || (keep_weak && hold->is_weak && !search->size->preemptible &&
				    !worker_hold_binds(hold, search->flow->submitter)))
			timeline->choices[kept++] = timeline->choices[i];
		else
			waiting += hold->ready_us > timeline->now_us;
	}
	timeline->choice_count = kept;
	return waiting;
}

/* What is left beside the waiting job. Of the jobs that are only expected to end, it waits for as
 * few as it can, and for the oldest: otherwise each pass would give the same room away again. */
static struct room find_spare(const struct search *search, const struct worker_entry *worker,
			      uint64_t start_us, uint64_t ready_us)
{
	struct room spare = worker_room_idle(worker);
	const struct job_entry *entry;

	worker_room_take(worker, &spare, search->size);
	LIST_FOREACH (entry, &worker->jobs, worker_link) {
		const struct span span = timeline_span(search->timeline, entry);

		if (expected_end_us(search, span) > start_us &&
		    !job_size_preempts(search->size, span.size))
			worker_room_take(worker, &spare, span.size);
	}
	LIST_FOREACH (entry, &worker->jobs, worker_link) {
		const struct span span = timeline_span(search->timeline, entry);
		const bool may_stay =
			span.end_us > ready_us && expected_end_us(search, span) <= start_us;

		if (may_stay && !job_size_preempts(search->size, span.size) &&
		    worker_room_fits(worker, &spare, span.size))
			worker_room_take(worker, &spare, span.size);
	}
	return spare;
}

/* The latest timeline_room_us() of the chosen workers. */
static uint64_t all_have_room_us(const struct search *search, const struct choice *chosen,
				 uint64_t ignored_from_us)
{
	uint64_t latest_us = 0;

	for (uint32_t i = 0; i < search->nodes; i++) {
		const uint64_t room_us = timeline_room_us(search->timeline, chosen[i].line,
							  search->size, ignored_from_us);

		latest_us = MAX(latest_us, room_us);
	}
	return latest_us;
}

/* A worker whose hold admits no more than before need not search the blocked jobs again. */
static void set_hold(struct fair_queue *queue, struct worker_timeline *line,
		     const struct worker_hold *hold)
{
	const struct worker_hold *old = &line->previous_hold;

	line->holder_has_claimed = line->claimant == hold->flow;
	fair_queue_set_hold(queue, line->worker, hold);
	if (old->flow == hold->flow && old->is_weak == hold->is_weak &&
	    old->ready_us >= hold->ready_us && !fair_share_is_on(&queue->owners.share) &&
	    memcmp(&old->spare, &hold->spare, sizeof(hold->spare)) == 0)
		line->worker->searched_serial[1] = line->searched_serial;
}

/* Returns true if time limits guarantee the start. */
static bool hold_workers(struct fair_queue *queue, const struct search *search, uint64_t start_us,
			 struct worker_hold hold)
{
	const struct timeline *timeline = search->timeline;
	const struct choice *chosen = timeline->choices;
	const struct choice *end = timeline->choices + timeline->choice_count;

	/* Of more workers than it needs, it takes those that are busy until then anyway. */
	for (const struct choice *next = chosen + search->nodes; next < end; next++, chosen++) {
		if (chosen->start_us == start_us || next->start_us != start_us)
			break;
		if (start_us == search->soon_us && next->cost != next[-1].cost)
			break; /* it would have to wait for a further job */
	}
	hold.ready_us = all_have_room_us(search, chosen, TIME_UNKNOWN);
	const bool is_certain = hold.ready_us <= start_us;

	if (!is_certain) {
		const uint64_t gap_us = (search->soon_us - timeline->now_us) / WAITS_PER_GAP;

		hold.ready_us = all_have_room_us(search, chosen, search->young_from_us);
		hold.ready_us = MAX(hold.ready_us, timeline->now_us + 1 + gap_us);
	}
	for (uint32_t i = 0; i < search->nodes; i++) {
		hold.spare = find_spare(search, chosen[i].line->worker, start_us, hold.ready_us);
		set_hold(queue, chosen[i].line, &hold);
	}
	return is_certain;
}

uint64_t reservation_make(struct fair_queue *queue, struct timeline *timeline,
			  const struct candidate *candidate, uint64_t position)
{
	struct job_flow *flow = candidate->flow;
	const uint32_t nodes = MAX(flow->job_class->size.nodes, 1),
		       eligible = timeline->choice_count;
	const uint64_t now_us = timeline->now_us;
	const uint64_t wait_us = now_us + 2 - MIN(candidate->job->stamp, now_us);
	const uint64_t review_us = now_us + MAX(wait_us / WAITS_PER_GAP, REVIEW_MIN_US);
	const double wait_per_age = nodes > 1 ? WAIT_PER_AGE_WIDE : WAIT_PER_AGE;
	const uint64_t young_from_us =
		now_us - MIN(now_us, (uint64_t)((double)wait_us / wait_per_age));
	struct search search = {.timeline = timeline,
				.flow = flow,
				.size = &flow->job_class->node_size,
				.nodes = nodes,
				.young_from_us = MAX(young_from_us, candidate->job->stamp),
				.soon_us = now_us + wait_us};
	struct worker_hold hold = {.flow = flow,
				   .position = position,
				   .is_preemptible = search.size->preemptible,
				   .rank = nodes > 1 ? DBL_MAX : candidate->rank};

	if (nodes > 1 && expects_long_job(&search, candidate->job->stamp))
		search.young_from_us = TIME_UNKNOWN;
	const bool is_allowed = fair_queue_allows(queue, flow, 1);
	const bool holds_limit = eligible >= nodes && reserve_limits(queue, &search, is_allowed);

	/* After a failover the plan is unknown until the workers have attached, so nothing passes. */
	if (is_allowed && timeline->lacks_awaited && flow->is_large) {
		drop_held(&search, true);
		for (uint32_t i = 0; i < timeline->choice_count; i++)
			fair_queue_set_hold(queue, timeline->choices[i].line->worker, &hold);
	}
	if (!is_allowed || eligible < nodes)
		return holds_limit ? review_us : TIME_UNKNOWN;
	const uint32_t held_max =
		eligible * (nodes > 1 ? HELD_PERCENT_MAX_WIDE : HELD_PERCENT_MAX) / 100;

	uint32_t held = drop_held(&search, true);
	uint64_t start_us = held <= held_max ? find_start_us(&search) : TIME_UNKNOWN;

	if (start_us == TIME_UNKNOWN) {
		held += drop_held(&search, false);
		if (held > held_max && hold.rank >= timeline->highest_rank)
			return holds_limit ? review_us : TIME_UNKNOWN;
		hold.is_weak = true;
		search.young_from_us = 0;
		start_us = find_start_us(&search);
	}
	if (start_us != TIME_UNKNOWN && hold_workers(queue, &search, start_us, hold) &&
	    !holds_limit)
		return start_us + OVERDUE_US;
	return review_us;
}
