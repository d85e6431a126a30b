/* Jobs that wait for other jobs to end. */
#include "sched/director/control/jobs/dependencies.h"

#include <stdio.h>

#include "core/base/must.h"
#include "sched/director/control/context.h"
#include "sched/director/control/jobs/arrays.h"
#include "sched/job/dependency.h"
#include "sched/proto/end_reason.h"
#include "sched/proto/slurm_job.h"

enum prerequisite_status { PREREQUISITE_PENDING, PREREQUISITE_MET, PREREQUISITE_FAILED };

/* Unlike times of submission, numbers keep their order when a clock is corrected. */
const struct job_entry *dependencies_find_same_name(const struct director *d, struct owner owner,
						    const char *name, uint32_t below)
{
	const uint32_t hash = job_name_hash(name);
	const struct job_entry *entry;
	struct job other;

	TAILQ_FOREACH_REVERSE(entry, &d->jobs.active.entries, job_entry_list, link)
	{
		if (entry->name_hash != hash ||
		    strcmp(entry->flow->submitter->owner->key, owner.key) != 0)
			continue;
		if (job_numbers_of(d, &(struct job){.id = entry->id}) < below &&
		    txn_read_job(d, entry, &other) == OK && strcmp(other.spec.name, name) == 0)
			return entry;
	}
	return NULL;
}

static bool has_started(const struct job_entry *entry)
{
	return entry->ended || job_state_is_assigned(entry->state);
}

/* Slurm would keep such a job pending for ever, so its end here meets no condition of a Slurm job.
 * With --kill-on-invalid-dep=yes, Slurm cancels it too, and that counts like any other cancel. */
static bool would_stay_pending_in_slurm(const struct job *job)
{
	return end_text_is_unmet_dependency(job->reason) &&
	       !slurm_command_has_option(job->spec.command, BYTES("--kill-on-invalid-dep=yes"));
}

/* Writes `reason` only for PREREQUISITE_FAILED. */
static enum prerequisite_status check_prerequisite(const struct director *d,
						   const struct job *dependent,
						   const struct job_dependency *dependency,
						   char reason[JOB_REASON_MAX])
{
	struct job job;
	struct id id;

	must_ok(id_parse(dependency->job, &id));
	struct job_entry *entry = job_index_find(&d->jobs, id);
	if (entry && !job_entry_is_committed(entry))
		return PREREQUISITE_PENDING;
	if (entry &&
	    !(dependency->condition == DEPENDENCY_STARTED ? has_started(entry) : entry->ended))
		return PREREQUISITE_PENDING;
	if (entry && entry->ended && dependency->condition != DEPENDENCY_SINGLETON &&
	    is_slurm_command(dependent->spec.command) && txn_read_job(d, entry, &job) == OK &&
	    would_stay_pending_in_slurm(&job)) {
		snprintf(reason, JOB_REASON_MAX, END_TEXT_PREREQUISITE "%.8s never ran",
			 dependency->job);
		return PREREQUISITE_FAILED;
	}
	if (dependency->condition != DEPENDENCY_SUCCEEDED &&
	    dependency->condition != DEPENDENCY_CORRESPONDING &&
	    dependency->condition != DEPENDENCY_FAILED)
		return PREREQUISITE_MET;
	if (!entry || txn_read_job(d, entry, &job) != OK) {
		snprintf(reason, JOB_REASON_MAX,
			 END_TEXT_PREREQUISITE_GONE "%.8s is no longer available", dependency->job);
		return PREREQUISITE_FAILED;
	}
	if (job_succeeded(&job) != (dependency->condition == DEPENDENCY_FAILED))
		return PREREQUISITE_MET;
	snprintf(reason, JOB_REASON_MAX, END_TEXT_PREREQUISITE "%.8s %s", dependency->job,
		 job_succeeded(&job)          ? "did not fail"
		 : job.state == JOB_FAILED    ? "failed"
		 : job.state == JOB_ABORTED   ? "was aborted"
		 : job.state == JOB_CANCELLED ? "was cancelled"
					      : "did not succeed");
	return PREREQUISITE_FAILED;
}

/* Of the alternatives together. Writes `reason` only if there are some, and all have failed. */
static bool alternatives_are_pending(const struct director *d, const struct job *job,
				     char reason[JOB_REASON_MAX])
{
	struct dependency_reader reader = dependencies_read(job->spec.dependencies);
	char failure[JOB_REASON_MAX] = "";
	bool is_pending = false;

	if (reader.left > DEPENDENCY_SHORT_LIST_MAX)
		return false;
	for (struct job_dependency dependency; dependencies_next(&reader, &dependency);) {
		if (!dependency.is_alternative)
			continue;
		const enum prerequisite_status status =
			check_prerequisite(d, job, &dependency, failure);

		if (status == PREREQUISITE_MET)
			return false;
		is_pending |= status == PREREQUISITE_PENDING;
	}
	if (!is_pending)
		memcpy(reason, failure, JOB_REASON_MAX);
	return is_pending;
}

/* NULL unless the prerequisite is an array with all these indexes, whose other elements succeeded. */
static const struct job_list *failed_elements(const struct director *d,
					      const struct job_dependency *dependency,
					      const struct job_array *indexes)
{
	struct id id;

	must_ok(id_parse(dependency->job, &id));
	const struct job_entry *entry = job_index_find(&d->jobs, id);
	const struct array_state *array = entry ? job_index_as_array(&d->jobs, entry) : NULL;

	if (!array || array->ended[ELEMENT_FAILED].count > EARLY_CANCELS_MAX)
		return NULL;
	const struct job_list *failed = &array->ended[ELEMENT_FAILED];
	const uint32_t succeeded =
		array->progress.succeeded + array->ended[ELEMENT_SUCCEEDED].count;

	if (succeeded + failed->count != job_array_count(&array->range))
		return NULL;
	for (uint32_t i = indexes->first; i <= indexes->last; i = job_array_next(indexes, i))
		if (!job_array_contains(&array->range, i))
			return NULL;
	return failed;
}

/* Cancel the job's elements that have the index of a failed one. That must commit before the job
 * is released. PREREQUISITE_FAILED means that only the whole job can be cancelled. */
static enum prerequisite_status cancel_corresponding(struct director *d,
						     const struct job_entry *entry,
						     const struct job *job,
						     const struct job_dependency *dependency)
{
	struct array_state *elements = job_index_as_array(&d->jobs, entry);
	const struct job_list *failed =
		elements ? failed_elements(d, dependency, &elements->range) : NULL;
	struct job other;

	if (!failed)
		return PREREQUISITE_FAILED;
	for (const struct job_entry *e = job_list_first(failed); e; e = job_list_next(e)) {
		if (txn_read_job(d, e, &other) != OK)
			return PREREQUISITE_FAILED;
		if (!job_array_contains(&elements->range, other.array_index) ||
		    job_index_find(&d->jobs, job_array_element_id(job->id, other.array_index)))
			continue;
		if (!arrays_may_cancel_element(d, elements))
			return PREREQUISITE_FAILED;
		(void)arrays_cancel_element(d, elements, job, other.array_index,
					    END_TEXT_PREREQUISITE_ELEMENT
					    "of this index did not succeed");
		if (!txn_has_capacity(d))
			break;
	}
	return elements->pending_writes > 0 ? PREREQUISITE_PENDING : PREREQUISITE_MET;
}

static void stage_remaining(struct director *d, struct job_entry *entry, struct job *job,
			    const struct dependency_list *remaining)
{
	AUTO_BUFFER encoded = BUFFER_INIT(JOB_RECORD_MAX);

	must_ok(dependencies_encode(remaining->items, remaining->count, &encoded));
	job->spec.dependencies = buffer_bytes(&encoded);
	if (job->state == JOB_PENDING && !job_must_wait(job))
		job_release(job);
	(void)txn_stage_job(d, entry, job);
}

/* Cancel the job, unless it asks to stay pending. A stopped job gets its reason once it is resumed. */
static void stage_unmet(struct director *d, struct job_entry *entry, struct job *job,
			const char reason[JOB_REASON_MAX])
{
	if (!slurm_command_has_option(job->spec.command, BYTES("--kill-on-invalid-dep=no")))
		job_cancel(job, reason, txn_stamp(d));
	else if (job->state == JOB_PENDING)
		memcpy(job->reason, reason, JOB_REASON_MAX);
	else
		return;
	(void)txn_stage_job(d, entry, job);
}

/* Remove the prerequisites that are met. Release the job if none remain; give it up if one
 * failed. Returns true if that took the work of a whole turn. */
static bool evaluate_dependent(struct director *d, struct job_entry *entry)
{
	struct dependency_list remaining = {0};
	struct job_dependency dependency;
	char reason[JOB_REASON_MAX] = "";
	bool is_changed = false, was_costly = false;
	struct job job;

	must_ok(txn_read_job(d, entry, &job)); /* the entry was built from this record */
	if (job.state == JOB_PENDING && end_text_is_unmet_dependency(job.reason))
		return false;
	struct dependency_reader reader = dependencies_read(job.spec.dependencies);
	/* A long list is rewritten only when half of it is met, which keeps the total cost linear. */
	const uint32_t rewrite_at =
		reader.left > DEPENDENCY_SHORT_LIST_MAX ? reader.left / 2 : reader.left - 1;
	const bool keeps_alternatives = alternatives_are_pending(d, &job, reason);

	while (!reason[0] && dependencies_next(&reader, &dependency)) {
		if (dependency.is_alternative && !keeps_alternatives)
			continue;
		enum prerequisite_status status =
			dependency.is_alternative
				? PREREQUISITE_PENDING
				: check_prerequisite(d, &job, &dependency, reason);

		if (status == PREREQUISITE_FAILED &&
		    dependency.condition == DEPENDENCY_CORRESPONDING) {
			status = cancel_corresponding(d, entry, &job, &dependency);
			was_costly = true;
			if (status != PREREQUISITE_FAILED)
				reason[0] = '\0';
		}
		if (status != PREREQUISITE_PENDING) {
			if (dependency.condition != DEPENDENCY_SINGLETON)
				continue;
			const struct job_entry *next = dependencies_find_same_name(
				d, OWNER_OF(d->map, &job), job.spec.name, job_numbers_of(d, &job));

			if (!next)
				continue;
			id_format(next->id, dependency.job);
			is_changed = true;
		}
		dependency_list_append(&remaining, &dependency);
	}
	if (reason[0]) {
		stage_unmet(d, entry, &job, reason);
	} else if (is_changed || remaining.count <= rewrite_at) {
		stage_remaining(d, entry, &job, &remaining);
	} else {
		dependency_index_await(&d->jobs.dependencies, entry->id,
				       remaining.count - rewrite_at);
	}
	dependency_list_fini(&remaining);
	return was_costly;
}

void dependencies_job_committed(struct director *d, const struct job_entry *entry)
{
	struct dependency_index *index = &d->jobs.dependencies;
	const struct array_state *parent = job_index_parent_array(&d->jobs, entry);
	struct job job;

	dependency_index_mark_dirty(index, parent ? parent->job : entry->id);
	if (has_started(entry))
		dependency_index_mark_dependents(index, entry->id, DEPENDENCY_STARTED);
	if (!entry->ended || !dependency_index_has_dependents(index, entry->id))
		return;
	dependency_index_job_ended(index, entry->id);
	if (txn_read_job(d, entry, &job) == OK) /* those that can no longer run */
		dependency_index_mark_dependents(index, entry->id,
						 job_succeeded(&job) ? DEPENDENCY_FAILED
								     : DEPENDENCY_SUCCEEDED);
}

void dependencies_turn(struct director *d)
{
	struct id id;

	for (uint32_t left = SWEEP_PER_TURN; left > 0 && txn_has_capacity(d) &&
					     dependency_index_pop_dirty(&d->jobs.dependencies, &id);
	     left--) {
		struct job_entry *entry = job_index_find(&d->jobs, id);

		must(entry);
		if (!job_entry_is_committed(entry))
			continue; /* its commit queues it again */
		if (evaluate_dependent(d, entry))
			break;
	}
}
