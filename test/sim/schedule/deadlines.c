/* Follows each job's deadline through a run. */
#include "test/sim/schedule/deadlines.h"

#include <err.h>
#include <stdlib.h>
#include <sys/param.h>

#include "core/base/must.h"
#include "test/sim/schedule/cluster.h"

struct entry {
	const struct workload_job *job;
	uint64_t needs;
	uint64_t deadline_us; /* or NEVER */
	uint64_t set_us;      /* when it got that deadline */
	uint64_t previous_us; /* one that it had more than exit_us before that, or NEVER */
	bool may_await_exit;  /* at the last instant, a competing task had been told to stop */
	struct deadline_stats stats;
};

struct queue {
	struct entry *entries; /* the ordinary jobs that waited at the last instant, or are new */
	uint32_t count, submitted;
	uint64_t tolerance_us;
	struct deadline_stats stats;
};

/* An array goes behind its owner's other jobs after each element. */
static bool goes_before(const struct workload_job *a, const struct workload_job *b)
{
	if (a->priority != b->priority)
		return a->priority > b->priority;
	return a->owner == b->owner && a < b && (!a->array || a->array == b->array);
}

static bool has_started(const struct entry *entry)
{
	return entry->job->start_us != NEVER;
}

/* A competitor that has waited for a preemption runs later than it was planned, and its plan knew
 * only the deadline that held before the preemption. */
static void allow_for_preemption(const struct cluster *c, struct entry *entry)
{
	const uint64_t exit_us = c->workload->exit_us;

	if (entry->set_us + exit_us >= c->now_us)
		entry->deadline_us = entry->previous_us;
	if (entry->deadline_us != NEVER)
		entry->deadline_us += exit_us;
	entry->previous_us = entry->deadline_us;
}

static void advance_deadline(const struct cluster *c, struct entry *entry, uint64_t deadline_us)
{
	if (entry->set_us + c->workload->exit_us < c->now_us)
		entry->previous_us = entry->deadline_us;
	entry->deadline_us = deadline_us;
	entry->set_us = c->now_us;
}

static void update_deadline(const struct cluster *c, const struct queue *queue, struct entry *entry)
{
	const struct workload_job *job = entry->job;
	bool is_cancelled = false, follows_preemption = false;
	uint32_t ahead = 0;

	for (const struct entry *other = queue->entries; other < queue->entries + queue->count;
	     other++) {
		if (other == entry)
			continue;
		if (!(other->needs & entry->needs)) {
			ahead += other < entry && other->job->priority >= job->priority;
		} else if (has_started(other)) {
			follows_preemption |= other->may_await_exit;
			is_cancelled |= !goes_before(job, other->job) || !other->job->limit_us;
			entry->stats.was_passed |= other->job->priority < job->priority;
		} else if (!goes_before(job, other->job)) {
			entry->deadline_us = NEVER;
			return;
		}
	}
	if (follows_preemption)
		allow_for_preemption(c, entry);
	if (is_cancelled || entry->deadline_us == NEVER) {
		entry->deadline_us = entry->previous_us = NEVER;
		entry->stats = (struct deadline_stats){.most_ahead = ahead};
	}
	const uint64_t earliest_us = room_earliest_us(c->workload, &c->running, job, c->now_us);

	if (earliest_us < entry->deadline_us)
		advance_deadline(c, entry, earliest_us);
	for (uint32_t i = 0; i < c->workload->workers && earliest_us == c->now_us; i++)
		entry->stats.has_preempted |= c->killed_us[i] == c->now_us;
}

static void count_met_deadline(struct queue *queue, const struct entry *entry)
{
	queue->stats.was_passed |= entry->stats.was_passed;
	queue->stats.has_preempted |= entry->stats.has_preempted || entry->job->has_preempted;
	queue->stats.most_ahead = MAX(queue->stats.most_ahead, entry->stats.most_ahead);
}

static void check_deadline(const struct cluster *c, const struct queue *queue,
			   const struct entry *entry)
{
	if (entry->deadline_us != NEVER && c->now_us > entry->deadline_us + queue->tolerance_us)
		errx(1,
		     "job %td is first in line and could start at %.3f s, but waits until %.3f s",
		     entry->job - c->workload->jobs, seconds(entry->deadline_us),
		     seconds(c->now_us));
}

/* The workers and limits in which stopped tasks are making room. */
static uint64_t find_vacated(const struct cluster *c)
{
	uint64_t needs = 0;

	for (uint32_t i = 0; i < c->running.count; i++) {
		const struct task *task = &c->running.items[i];

		if (task->was_killed)
			needs |= room_limits(c->workload, task->job) | 1u << task->worker;
	}
	return needs;
}

static void observe(struct cluster *c)
{
	struct queue *queue = c->context;
	uint32_t kept = 0;

	for (; queue->submitted < c->submitted; queue->submitted++) {
		const struct workload_job *job = &c->workload->jobs[queue->submitted];

		if (job->preemptible)
			queue->tolerance_us = c->workload->exit_us;
		else
			queue->entries[queue->count++] =
				(struct entry){.job = job,
					       .needs = room_needs(c->workload, job),
					       .deadline_us = NEVER};
	}
	for (struct entry *entry = queue->entries; entry < queue->entries + queue->count; entry++) {
		check_deadline(c, queue, entry);
		if (!has_started(entry))
			update_deadline(c, queue, entry);
		else if (entry->deadline_us != NEVER)
			count_met_deadline(queue, entry);
	}
	for (uint32_t i = 0; i < queue->count; i++)
		if (!has_started(&queue->entries[i]))
			queue->entries[kept++] = queue->entries[i];
	queue->count = kept;
	const uint64_t vacated = find_vacated(c);

	for (uint32_t i = 0; i < queue->count; i++)
		queue->entries[i].may_await_exit = queue->entries[i].needs & vacated;
}

struct deadline_stats deadlines_check(struct workload *workload)
{
	struct queue queue = {.entries = must_calloc(workload->count, sizeof(struct entry))};

	cluster_run(&(struct cluster){.workload = workload, .observe = observe, .context = &queue});
	free(queue.entries);
	return queue.stats;
}
