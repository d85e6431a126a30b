/* Queries on one entry of the job index. */
#include "core/base/minmax.h"
#include "sched/director/model/job_index.h"

struct job_entry *job_entry_from_timer(struct timer_node *timer)
{
	return timer ? (struct job_entry *)((char *)timer - offsetof(struct job_entry, timer))
		     : NULL;
}

struct attempt job_entry_attempt(const struct job_entry *entry)
{
	const uint32_t flag = entry->resolves_image ? ATTEMPT_RESOLVES_IMAGE : 0;

	return (struct attempt){
		.job = entry->id, .step = entry->step | flag, .number = entry->attempt};
}

struct job_entry *job_entry_root(struct job_entry *entry)
{
	return entry->parent ? entry->parent : entry;
}

/* The first parallel step that satisfies `predicate`, or NULL. An entry without parallel steps is
 * tested itself. */
static const struct job_entry *job_entry_find_step(const struct job_entry *entry,
						   bool (*predicate)(const struct job_entry *))
{
	const struct job_entry *step = entry->parent ? NULL : entry->next_step;

	if (!step)
		return predicate(entry) ? entry : NULL;
	while (step && !predicate(step))
		step = step->next_step;
	return step;
}

static bool is_queued(const struct job_entry *entry)
{
	return entry->state == JOB_QUEUED;
}

const struct job_entry *job_entry_queued_step(const struct job_entry *entry)
{
	const struct job_entry *step = job_entry_find_step(entry, is_queued);

	return step ? step : entry;
}

bool job_entry_is_committed(const struct job_entry *entry)
{
	return entry->pending_token == 0 &&
	       !(entry->parent ? entry->parent : entry)->pending_submit;
}

static bool is_unreachable(const struct job_entry *entry)
{
	return job_state_is_assigned(entry->state) &&
	       (!entry->worker || !worker_entry_is_attached(entry->worker) || entry->stale);
}

const struct job_entry *job_entry_unreachable_step(const struct job_entry *entry)
{
	return job_entry_find_step(entry, is_unreachable);
}

bool job_entry_is_unknown(const struct job_entry *entry)
{
	return job_entry_unreachable_step(entry) != NULL;
}

/* A cancel or an abort has already decided about the attempt. A stop lets it run to its end. */
static bool is_stale(const struct job_entry *entry)
{
	return (entry->state == JOB_EXECUTING || entry->state == JOB_STOPPING) && entry->worker &&
	       entry->worker->registered && entry->stale;
}

bool job_entry_is_stale(const struct job_entry *entry)
{
	return job_entry_find_step(entry, is_stale) != NULL;
}

const struct job_size *job_entry_held_size(const struct job_entry *entry)
{
	const struct allocation *allocation = entry->allocation;

	return allocation && allocation->runs_alone ? &allocation->held
						    : &entry->flow->job_class->size;
}

uint64_t job_entry_run_us(const struct job_entry *entry, uint64_t wall_us)
{
	/* The worker's clock may be behind. */
	const uint64_t start_us = max_u64(entry->started_us, entry->assigned_us);

	return entry->worker && entry->started_us > 0 ? wall_us - min_u64(start_us, wall_us) : 0;
}

bool job_entry_has_timed_out(const struct job_entry *entry, const struct job_spec *spec,
			     uint64_t wall_us)
{
	if (!entry->worker)
		return false;
	const uint64_t step_ms = job_spec_step(spec, entry->step).timeout_ms;
	const uint64_t timeout_ms = step_ms ? step_ms : spec->timeout_ms;

	return timeout_ms > 0 && job_entry_run_us(entry, wall_us) / 1000 >= timeout_ms;
}
