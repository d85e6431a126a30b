/* The rule for keeping files. */
#include "sched/director/control/results/file_need.h"

#include "core/base/minmax.h"
#include "sched/director/control/context.h"
#include "sched/director/control/results/checkpoints.h"
#include "sched/director/control/results/inputs.h"
#include "sched/director/control/role/wall_clock.h"

/* `default_keep_s` applies if the record has none. */
static uint64_t expiry_us(const struct director *d, const struct job_entry *entry,
			  uint64_t default_keep_s)
{
	const struct array_state *own = job_index_as_array(&d->jobs, entry);
	const struct array_state *array = job_index_parent_array(&d->jobs, entry);
	const uint64_t keep_s = own ? own->results.keep_s : entry->results_keep_s;
	uint64_t ended_us = entry->ended_us;

	if (array && array->entry && !array->entry->ended)
		return UINT64_MAX;
	if (array && array->entry)
		ended_us = max_u64(ended_us, array->entry->ended_us);
	return ended_us + (keep_s > 0 ? keep_s : default_keep_s) * SECOND_US;
}

uint64_t results_expiry_us(const struct director *d, const struct job_entry *entry)
{
	return expiry_us(d, entry, d->config.output_keep_s);
}

static bool has_passed(const struct director *d, uint64_t wall_us)
{
	return wall_clock_expiry_us(d) > wall_us;
}

bool results_have_expired(const struct director *d, const struct job_entry *entry,
			  uint64_t default_keep_s)
{
	return has_passed(d, expiry_us(d, entry, default_keep_s));
}

static bool has_expired(const struct director *d, const struct job_entry *entry)
{
	return entry->ended && has_passed(d, results_expiry_us(d, entry));
}

/* Once a dependent or a drain has asked for a copy, the worker may have dropped its archive. So the
 * copy stays pinned for as long as the results are needed. */
static bool are_results_pinned(const struct director *d, const struct job_entry *entry,
			       const struct file_need *need)
{
	if (job_index_as_array(&d->jobs, entry))
		return false; /* its elements have the archives */
	if (need->for_dependent)
		return true;
	if (entry->replicate)
		return need->verdict != FILE_DELETED;
	return need->for_owner && (entry->has_copy || entry->has_moved_results);
}

static struct file_need need_of_results(const struct director *d, const struct job_entry *entry)
{
	struct file_need need = {.verdict = FILE_NEEDED};

	if (!entry->ended) {
		need.is_pinned = entry->moves_interim_results;
		return need;
	}
	const enum results_fate fate = results_fate(d, entry);
	const bool has_succeeded = entry->state == JOB_DONE || entry->state == JOB_EXECUTED;

	need.for_owner = fate == RESULTS_UNCLAIMED && !has_expired(d, entry);
	need.for_dependent = has_succeeded && inputs_has_dependents(d, entry);
	if (fate == RESULTS_DELETED)
		need.verdict = FILE_DELETED;
	else if (!need.for_owner && !need.for_dependent)
		need.verdict = FILE_CACHE;
	need.is_pinned = are_results_pinned(d, entry, &need);
	return need;
}

/* Their attempt counts as one that has saved nothing, so no download confirms them. */
static struct file_need need_of_unpacked(const struct director *d, const struct job_entry *entry)
{
	if (!entry->has_unpacked)
		return (struct file_need){.verdict = FILE_CACHE};
	if (entry->ended && results_fate(d, entry) == RESULTS_DELETED)
		return (struct file_need){.verdict = FILE_DELETED};
	if (has_expired(d, entry))
		return (struct file_need){.verdict = FILE_CACHE};
	return (struct file_need){.verdict = FILE_NEEDED, .for_owner = entry->ended};
}

static struct file_need need_of_checkpoint(const struct director *d, const struct job_entry *entry)
{
	if (!entry->has_checkpoint_holder || !checkpoints_job_may_continue(d, entry) ||
	    has_expired(d, entry))
		return (struct file_need){.verdict = FILE_CACHE};
	return (struct file_need){.verdict = FILE_NEEDED, .is_pinned = true};
}

struct file_need file_need(const struct director *d, const struct job_entry *entry,
			   enum file_kind kind)
{
	switch (kind) {
	case FILE_RESULTS:
		return need_of_results(d, entry);
	case FILE_UNPACKED:
		return need_of_unpacked(d, entry);
	case FILE_CHECKPOINT:
		return need_of_checkpoint(d, entry);
	}
	return (struct file_need){.verdict = FILE_NEEDED};
}
