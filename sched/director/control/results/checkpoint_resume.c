/* A further try uses the entry's `checkpoint_move`, like that of a drain. */
#include "sched/director/control/results/checkpoint_resume.h"

#include "core/base/minmax.h"
#include "sched/director/control/context.h"
#include "sched/director/control/results/checkpoint_loss.h"
#include "sched/director/control/results/checkpoints.h"
#include "sched/director/control/results/result_copies.h"
#include "sched/director/control/txn.h"

/* NULL unless the entry is an array with checkpoints. */
static struct job_entry *first_failed_element(const struct director *d,
					      const struct job_entry *entry)
{
	const struct array_state *array = job_index_as_array(&d->jobs, entry);

	return array && entry->has_checkpoint ? job_list_first(&array->ended[ELEMENT_FAILED])
					      : NULL;
}

static enum checkpoint_check check_job(struct director *d, struct job_entry *entry)
{
	struct job job;

	if (!entry->lacks_checkpoint)
		return CHECKPOINT_IS_USABLE;
	if (!checkpoints_is_held(d, entry) || entry->has_lost_checkpoint ||
	    txn_read_job(d, entry, &job) != OK || checkpoint_is_relayed(&job.checkpoint))
		return CHECKPOINT_IS_LOST;
	if (checkpoint_holder_is_away(d, &job))
		return CHECKPOINT_IS_ABSENT;
	if (entry->checkpoint_move == CHECKPOINT_MOVE_FAILED)
		return CHECKPOINT_IS_UNSTORED;
	entry->checkpoint_move = CHECKPOINT_MOVE_QUEUED;
	result_copies_queue_checkpoint(d, entry, CHECKPOINT_LATER_TRY);
	return CHECKPOINT_IS_COPYING;
}

enum checkpoint_check checkpoint_resume_check(struct director *d, struct job_entry *entry)
{
	struct job_entry *first = first_failed_element(d, entry);
	enum checkpoint_check worst = check_job(d, entry);

	for (struct job_entry *element = first; element; element = job_list_next(element))
		worst = (enum checkpoint_check)max_u64(worst, check_job(d, element));
	if (worst == CHECKPOINT_IS_USABLE || worst == CHECKPOINT_IS_COPYING)
		return worst;
	/* The next request gets new tries. */
	entry->checkpoint_move = CHECKPOINT_MOVE_NONE;
	for (struct job_entry *element = first; element; element = job_list_next(element))
		element->checkpoint_move = CHECKPOINT_MOVE_NONE;
	return worst;
}

bool checkpoint_resume_discard_of_elements(struct director *d, const struct job_entry *entry)
{
	struct job_entry *next = first_failed_element(d, entry);
	struct job job;

	while (next) {
		struct job_entry *element = next;

		next = job_list_next(element);
		if (!element->has_checkpoint_holder || txn_read_job(d, element, &job) != OK ||
		    !checkpoint_loss_is_unreadable(d, &job))
			continue;
		if (!job_entry_is_committed(element) || !txn_has_capacity(d))
			return false;
		checkpoint_loss_discard_unreadable(d, &job);
		(void)txn_stage_job(d, element, &job);
	}
	return txn_has_capacity(d);
}
