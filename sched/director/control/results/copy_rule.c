/* Derives the need for a copy from its job's entry and record. */
#include "sched/director/control/results/copy_rule.h"

#include "sched/director/control/context.h"
#include "sched/director/control/results/result_rule.h"
#include "sched/director/control/txn.h"
#include "sched/job/records/result_sources.h"

/* The worker may have dropped its archive since, so a copy takes over the promise. */
bool copy_is_needed(const struct director *d, const struct job_entry *entry)
{
	if (!entry->ended)
		return entry->moves_interim_results;
	if (job_index_as_array(&d->jobs, entry))
		return false;
	if (results_await_dependent(d, entry))
		return true;
	if (entry->replicate)
		return results_fate(d, entry) != RESULTS_DELETED;
	return (entry->has_copy || entry->has_moved_results) && results_await_owner(d, entry);
}

bool copy_is_kept(const struct director *d, const struct job_entry *entry, struct attempt attempt)
{
	struct job job;

	if (entry->ended && !entry->has_checkpoint)
		return copy_is_needed(d, entry);
	return txn_read_job(d, entry, &job) == OK && result_sources_may_include(&job, attempt) &&
	       (!entry->ended || copy_is_needed(d, entry));
}

bool copy_is_evictable(const struct job_entry *entry)
{
	return entry->has_checkpoint && job_state_is_assigned(entry->state);
}

/* The entry shows a staged change, but the job's record does not, and so may list another attempt's
 * archive. The commit reviews the copy. */
static bool awaits_commit(const struct job_entry *entry)
{
	return entry->has_checkpoint && !job_entry_is_committed(entry);
}

bool copy_is_due_for_release(const struct director *d, const struct job_entry *entry,
			     const struct result_copy *copy)
{
	if (awaits_commit(entry))
		return false;
	return copy->needed && (copy_is_evictable(entry) || !copy_is_kept(d, entry, copy->attempt));
}

void copy_note_in_entry(const struct director *d, struct job_entry *entry,
			const struct result_copy *copy)
{
	struct job job;

	if (entry->has_copy || awaits_commit(entry))
		return;
	if (!entry->has_checkpoint) {
		entry->has_copy = entry->ended && copy->needed;
		return;
	}
	if (txn_read_job(d, entry, &job) != OK ||
	    !result_sources_include(&job, copy->attempt, copy->worker))
		return;
	if (copy_is_evictable(entry)) {
		entry->moves_interim_results = false;
	} else if (copy->needed || copy_state_is_stored(copy->state)) {
		entry->has_copy = entry->ended;
		entry->moves_interim_results = !entry->ended;
	}
}
