/* Arrays that follow other arrays index by index. */
#include "sched/director/control/arrays/corresponding.h"

#include "core/base/must.h"
#include "sched/director/control/arrays/arrays.h"
#include "sched/director/control/arrays/elements.h"
#include "sched/director/control/context.h"
#include "sched/director/control/jobs/prerequisite.h"
#include "sched/director/control/txn.h"
#include "sched/shared/old_data/slurm_dependencies.h"

#define INDEXES_PER_TURN 2048u
/* With this many elements ready to start, an array gains nothing by passing over one that waits.
 * If it did, an array that gets no room would end up with a record for every element. */
#define READY_ELEMENTS_MAX 1024u

static struct array_state *find_array(const struct director *d,
				      const struct job_dependency *dependency)
{
	struct id id;

	must_ok(id_parse(dependency->job, &id));
	const struct job_entry *entry = job_index_find(&d->jobs, id);

	return entry ? job_index_as_array(&d->jobs, entry) : NULL;
}

static uint32_t count_finished(const struct array_state *array)
{
	return array->progress.succeeded + array->progress.failed +
	       array->ended[ELEMENT_SUCCEEDED].count + array->ended[ELEMENT_FAILED].count;
}

bool corresponding_applies(const struct director *d, const struct job *job,
			   const struct job_dependency *dependency)
{
	if (dependency->condition != DEPENDENCY_CORRESPONDING || !job_is_array(job))
		return false;
	if (job->progress.follows)
		return true;
	const struct array_state *other = find_array(d, dependency);

	if (!other)
		return false;
	if (prerequisite_has_old_rules(d, job))
		return old_slurm_aftercorr_is_by_index(
			other->entry->ended && job_entry_is_committed(other->entry),
			job_array_count(&other->range) - count_finished(other),
			job_array_contains_all(&other->range, &job->spec.array));
	return array_state_count_ended_records(other) + other->progress.succeeded +
		       other->progress.failed >
	       0;
}

/* How the other arrays stand from an index on. From best to worst. */
enum outlook { OUTLOOK_REACHED, OUTLOOK_UNREACHED, OUTLOOK_HOPELESS };

static enum outlook outlook_of(const struct director *d, const struct job_dependency *dependency,
			       uint32_t index)
{
	struct array_state *other = find_array(d, dependency);
	struct job job;
	uint32_t next;

	if (!other || txn_read_job(d, other->entry, &job) != OK)
		return OUTLOOK_HOPELESS;
	(void)job_index_next_element(&d->jobs, other, &next);
	if (job_succeeded(&job) || (index < next && index <= other->range.last) ||
	    job_index_find(&d->jobs, job_array_element_id(other->job, index)))
		return OUTLOOK_REACHED;
	if (elements_are_cancelled(&job) || (job.state == JOB_FAILED && index > other->range.last))
		return OUTLOOK_HOPELESS;
	return OUTLOOK_UNREACHED;
}

static enum outlook worst_outlook(const struct director *d, const struct job *array, uint32_t index)
{
	struct dependency_reader reader = dependencies_read(array->spec.dependencies);
	enum outlook worst = OUTLOOK_REACHED;

	for (struct job_dependency dependency; dependencies_next(&reader, &dependency);) {
		const enum outlook outlook = outlook_of(d, &dependency, index);

		worst = outlook > worst ? outlook : worst;
	}
	return worst;
}

static enum prerequisite_status check_element(const struct director *d, const struct job *array,
					      uint32_t index, char reason[JOB_REASON_MAX])
{
	enum prerequisite_status worst = PREREQUISITE_MET;
	struct dependency_list list = {0};

	elements_list_prerequisites(d, array, index, &list);
	for (uint32_t i = 0; i < list.count && worst != PREREQUISITE_FAILED; i++) {
		const enum prerequisite_status status =
			prerequisite_check(d, array, &list.items[i], reason);

		worst = status == PREREQUISITE_MET ? worst : status;
	}
	dependency_list_fini(&list);
	return worst;
}

/* `reason` is NULL unless the element is cancelled. */
static void add_record(struct director *d, struct array_state *elements, const struct job *array,
		       uint32_t index, const char *reason)
{
	AUTO_JOB_VIEW view = {0};

	elements_derive(d, elements, array, index, &view);
	if (reason && !job_state_is_ended(view.job.state))
		job_cancel_for(&view.job, END_REASON_UNMET_DEPENDENCY, reason, txn_stamp(d));
	(void)arrays_stage_new_element(d, elements, &view.job);
}

/* --- Elements out of turn --- */

static void list_records_from(const struct array_state *other, uint32_t first,
			      struct index_stack *out)
{
	const struct job_list *const lists[] = {&other->ready,
						&other->changed,
						&other->blocked,
						&other->to_retry,
						&other->active,
						&other->ended[ELEMENT_SUCCEEDED],
						&other->ended[ELEMENT_FAILED],
						&other->ended[ELEMENT_UNSTARTED]};
	const struct job_entry *entry;
	uint32_t index;

	for (size_t i = 0; i < sizeof(lists) / sizeof(*lists); i++)
		TAILQ_FOREACH (entry, &lists[i]->entries, link)
			if (job_array_element_index(other->job, &other->range, entry->id, &index) &&
			    index >= first)
				index_stack_push(out, index);
}

/* The job index keeps the list current from then on. */
static void list_out_of_turn(const struct director *d, struct array_state *elements,
			     const struct job *array)
{
	struct dependency_reader reader = dependencies_read(array->spec.dependencies);

	for (struct job_dependency dependency; dependencies_next(&reader, &dependency);) {
		const struct array_state *other = find_array(d, &dependency);

		if (other && other->highest_index > other->next_index)
			list_records_from(other, other->next_index, &elements->out_of_turn);
	}
	elements->out_of_turn.is_current = true;
}

/* Returns false if the element has to be decided later. Without room, only one that can start gets
 * a record, and one whose prerequisite has failed is left to be cancelled with the rest. */
static bool decide_out_of_turn(struct director *d, struct array_state *elements,
			       const struct job *array, uint32_t index)
{
	char reason[JOB_REASON_MAX];

	if (index < elements->cleared_index || !job_array_contains(&elements->range, index) ||
	    job_index_find(&d->jobs, job_array_element_id(array->id, index)))
		return true;
	const enum prerequisite_status status = check_element(d, array, index, reason);
	const bool cancels =
		status == PREREQUISITE_FAILED && !prerequisite_failure_keeps_pending(d, array);

	if (status != PREREQUISITE_MET && !arrays_has_room_for_record(d, elements))
		return status == PREREQUISITE_FAILED;
	add_record(d, elements, array, index, cancels ? reason : NULL);
	return true;
}

/* Returns false if some are left for a later evaluation. Without room for records, they wait to be
 * reached in turn. If the rest has failed that will never be, so they start one at a time. */
static bool advance_out_of_turn(struct director *d, struct array_state *elements,
				const struct job *array, bool rest_has_failed)
{
	struct index_stack *stack = &elements->out_of_turn;

	if (!stack->is_current)
		list_out_of_turn(d, elements, array);
	for (uint32_t left = INDEXES_PER_TURN; stack->count > 0; left--) {
		const uint32_t startable = array_state_count_startable(elements);

		if (startable >= READY_ELEMENTS_MAX)
			return false;
		if (!arrays_has_room_for_record(d, elements) && (startable > 0 || !rest_has_failed))
			return false;
		if (left == 0 || !txn_has_capacity(d)) {
			dependency_index_mark_dirty(&d->jobs.dependencies, array->id);
			return false;
		}
		const uint32_t index = stack->items[--stack->count];

		if (!decide_out_of_turn(d, elements, array, index)) {
			index_stack_push(stack, index);
			return false;
		}
	}
	return true;
}

/* --- Elements in turn --- */

enum step { STEP_PASSED, STEP_BLOCKED, STEP_REST_FAILED };

static enum step decide_element(struct director *d, struct array_state *elements,
				const struct job *array, uint32_t index)
{
	char reason[JOB_REASON_MAX];

	if (job_index_find(&d->jobs, job_array_element_id(array->id, index)))
		return STEP_PASSED;
	const enum prerequisite_status status = check_element(d, array, index, reason);

	if (status == PREREQUISITE_MET)
		return STEP_PASSED;
	const enum outlook outlook = worst_outlook(d, array, index);
	const bool cancels =
		status == PREREQUISITE_FAILED && !prerequisite_failure_keeps_pending(d, array);

	if (outlook == OUTLOOK_HOPELESS)
		return STEP_REST_FAILED;
	if (!cancels && (outlook == OUTLOOK_UNREACHED || !arrays_has_room_for_record(d, elements) ||
			 array_state_count_startable(elements) >= READY_ELEMENTS_MAX))
		return STEP_BLOCKED;
	add_record(d, elements, array, index, cancels ? reason : NULL);
	return STEP_PASSED;
}

/* Whether an element without a record has been found ready, and has yet to start. */
static bool has_cleared_element(struct director *d, struct array_state *elements)
{
	uint32_t next;

	return job_index_next_element(&d->jobs, elements, &next) && next < elements->cleared_index;
}

enum corresponding_result corresponding_advance(struct director *d, struct array_state *elements,
						const struct job *array)
{
	enum step step = STEP_PASSED;
	uint32_t index;

	(void)job_index_next_element(&d->jobs, elements, &index);
	if (index < elements->cleared_index)
		index = elements->cleared_index;
	for (uint32_t left = INDEXES_PER_TURN; index <= elements->range.last; left--) {
		if (left == 0 || !txn_has_capacity(d)) {
			dependency_index_mark_dirty(&d->jobs.dependencies, array->id);
			break;
		}
		step = decide_element(d, elements, array, index);
		if (step != STEP_PASSED)
			break;
		index = job_array_next(&elements->range, index);
	}
	job_index_clear_elements(&d->jobs, elements, index);
	if (step != STEP_PASSED && elements->follows &&
	    (!advance_out_of_turn(d, elements, array, step == STEP_REST_FAILED) ||
	     has_cleared_element(d, elements) || elements->pending_writes > 0))
		return CORRESPONDING_WAITS;
	if (step == STEP_REST_FAILED)
		return CORRESPONDING_REST_FAILED;
	return index > elements->range.last && elements->pending_writes == 0 ? CORRESPONDING_DONE
									     : CORRESPONDING_WAITS;
}
