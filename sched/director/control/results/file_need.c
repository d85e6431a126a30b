/* The rule for keeping files. */
#include "sched/director/control/results/file_need.h"

#include "sched/director/control/context.h"
#include "sched/director/control/results/inputs.h"
#include "sched/director/control/results/output_terms.h"
#include "sched/director/control/results/result_terms.h"
#include "sched/director/control/role/schema_upgrade.h"
#include "sched/director/control/txn.h"
#include "sched/shared/job/records/result_sources.h"

/* The copy for a dependent or a drain stays pinned for as long as the results are needed, because
 * their worker may have left since. */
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

/* A running attempt has those of the earlier ones in its directory. */
static bool may_have_interim_results(const struct job_entry *entry)
{
	return entry->has_checkpoint && entry->attempt > 0 && !job_state_is_assigned(entry->state);
}

static struct file_need need_of_results(const struct director *d, const struct job_entry *entry)
{
	struct file_need need = {.verdict = FILE_NEEDED};

	if (!entry->ended) {
		need.is_pinned = entry->moves_interim_results;
		need.is_spare = !need.is_pinned && may_have_interim_results(entry);
		return need;
	}
	const enum results_fate fate = results_fate(d, entry);
	const bool has_succeeded = entry->state == JOB_DONE || entry->state == JOB_EXECUTED;

	need.for_owner = fate == RESULTS_UNCLAIMED && !result_terms_have_expired(d, entry);
	need.for_dependent = has_succeeded && inputs_has_dependents(d, entry);
	if (fate == RESULTS_DELETED)
		need.verdict = FILE_DELETED;
	else if (!need.for_owner && !need.for_dependent)
		need.verdict = FILE_CACHE;
	need.is_pinned = are_results_pinned(d, entry, &need);
	need.is_spare = need.for_owner && !need.is_pinned && !job_index_as_array(&d->jobs, entry);
	return need;
}

/* Their attempt counts as one that has saved nothing, so no download confirms them. */
static struct file_need need_of_unpacked(const struct director *d, const struct job_entry *entry)
{
	if (!entry->has_unpacked)
		return (struct file_need){.verdict = FILE_CACHE};
	if (entry->ended && results_fate(d, entry) == RESULTS_DELETED)
		return (struct file_need){.verdict = FILE_DELETED};
	if (result_terms_have_expired(d, entry))
		return (struct file_need){.verdict = FILE_CACHE};
	return (struct file_need){.verdict = FILE_NEEDED, .for_owner = entry->ended};
}

/* For a job or element that has ended. */
static bool may_be_retried(const struct director *d, const struct job_entry *entry)
{
	const struct array_state *array = job_index_parent_array(&d->jobs, entry);

	if (entry->state != JOB_FAILED && entry->state != JOB_ABORTED)
		return false;
	if (!array)
		return true;
	if (!array->entry || array->progress.cancelled)
		return false;
	return !array->entry->ended || array->entry->state == JOB_FAILED;
}

static struct file_need need_of_checkpoint(const struct director *d, const struct job_entry *entry)
{
	if (!entry->has_checkpoint)
		return (struct file_need){.verdict = FILE_CACHE};
	if (!entry->ended)
		return (struct file_need){.verdict = FILE_NEEDED, .is_pinned = true};
	/* An end that is not committed may be undone. */
	if (!job_entry_is_committed(entry))
		return (struct file_need){.verdict = FILE_NEEDED};
	if (!may_be_retried(d, entry))
		return (struct file_need){.verdict = FILE_CACHE};
	return (struct file_need){.verdict = FILE_NEEDED};
}

/* Not with several steps or tasks, because a worker treats output without an archive as cache. Nor
 * below the level at which output can be copied, where a leave would be refused. */
static bool stays_with_results(const struct director *d, const struct job_entry *entry)
{
	if (entry->has_steps || schema_upgrade_committed(d) < SCHEMA_OUTPUT_COPIES)
		return false;
	return entry->output_kib > OUTPUT_TAIL_MAX / 1024 && need_of_results(d, entry).for_owner;
}

/* The last attempt has printed it, but an earlier one has saved the results. */
static bool stays_without_archive(const struct director *d, const struct job_entry *entry)
{
	struct job job;

	return stays_with_results(d, entry) && txn_read_job(d, entry, &job) == OK &&
	       result_sources_have_stand_in(&job);
}

static struct file_need need_of_output(const struct director *d, const struct job_entry *entry,
				       bool is_needed)
{
	if (!is_needed)
		return (struct file_need){.verdict = FILE_CACHE};
	return (struct file_need){.verdict = FILE_NEEDED,
				  .for_owner = entry->ended,
				  .is_spare = entry->ended && !job_index_as_array(&d->jobs, entry)};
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
	case FILE_UNREAD_OUTPUT:
		return need_of_output(d, entry, output_terms_is_needed(d, entry));
	case FILE_OUTPUT:
		return need_of_output(
			d, entry, output_terms_is_needed(d, entry) || stays_with_results(d, entry));
	case FILE_MARKED_OUTPUT:
		return need_of_output(d, entry,
				      output_terms_is_needed(d, entry) ||
					      stays_without_archive(d, entry));
	}
	return (struct file_need){.verdict = FILE_NEEDED};
}
