/* Jobs that wait for other jobs to end. */
#include "sched/director/control/jobs/dependencies.h"

#include <stdio.h>

#include "core/base/must.h"
#include "sched/director/control/arrays/corresponding.h"
#include "sched/director/control/arrays/elements.h"
#include "sched/director/control/context.h"
#include "sched/director/control/jobs/job_numbers.h"
#include "sched/director/control/jobs/prerequisite.h"
#include "sched/director/control/txn.h"
#include "sched/shared/job/spec/dependency.h"
#include "sched/shared/proto/end_reason.h"

/* Unlike times of submission, numbers keep their order when a clock is corrected. */
const struct job_entry *dependencies_find_same_name(const struct director *d, struct owner owner,
						    const char *name, uint32_t below)
{
	const uint32_t hash = job_name_hash(name);
	const struct job_entry *entry;
	struct job other;

	TAILQ_FOREACH_REVERSE(entry, &d->jobs.active.entries, job_entry_list, link)
	{
		if ((name[0] && entry->name_hash != hash) ||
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
			prerequisite_check(d, job, &dependency, failure);

		if (status == PREREQUISITE_MET)
			return false;
		is_pending |= status == PREREQUISITE_PENDING;
	}
	if (!is_pending)
		memcpy(reason, failure, JOB_REASON_MAX);
	return is_pending;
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
			enum end_reason reason, const char *text)
{
	if (!prerequisite_failure_keeps_pending(d, job))
		job_cancel_for(job, reason, text, txn_stamp(d));
	else if (job->state == JOB_PENDING)
		job_set_reason(job, reason, text);
	else
		return;
	(void)txn_stage_job(d, entry, job);
}

/* For an array whose dependencies all apply to single elements. */
static void follow_arrays(struct director *d, struct job_entry *entry, struct job *job,
			  const struct dependency_list *remaining)
{
	if (!job->progress.follows) {
		job->progress.follows = true;
		stage_remaining(d, entry, job, remaining);
	} else if (!elements_are_cancelled(job) &&
		   corresponding_advance(d, job_index_as_array(&d->jobs, entry), job) ==
			   CORRESPONDING_REST_FAILED &&
		   !prerequisite_failure_keeps_pending(d, job)) {
		job->progress.rest_cancelled = true;
		(void)txn_stage_job(d, entry, job);
	}
}

/* Remove the prerequisites that are met. Release the job if none remain; give it up if one
 * failed. Returns true if that took the work of a whole turn. */
static bool evaluate_dependent(struct director *d, struct job_entry *entry)
{
	struct dependency_list remaining = {0};
	struct job_dependency dependency;
	char reason[JOB_REASON_MAX] = "";
	bool is_changed = false;
	uint32_t followed = 0;
	struct job job;

	must_ok(txn_read_job(d, entry, &job)); /* the entry was built from this record */
	if (job.state == JOB_PENDING && end_reason_is_unmet_dependency(job.end_reason))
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
				: prerequisite_check(d, &job, &dependency, reason);

		if (status != PREREQUISITE_MET && corresponding_applies(d, &job, &dependency)) {
			status = PREREQUISITE_PENDING;
			reason[0] = '\0';
			followed++;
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
		stage_unmet(d, entry, &job, END_REASON_UNMET_DEPENDENCY, reason);
	} else if (is_changed || remaining.count <= rewrite_at) {
		stage_remaining(d, entry, &job, &remaining);
	} else if (followed == remaining.count) {
		follow_arrays(d, entry, &job, &remaining);
	} else {
		dependency_index_await(&d->jobs.dependencies, entry->id,
				       remaining.count - rewrite_at);
	}
	dependency_list_fini(&remaining);
	return followed > 0;
}

void dependencies_job_committed(struct director *d, const struct job_entry *entry)
{
	struct dependency_index *index = &d->jobs.dependencies;
	const struct array_state *parent = job_index_parent_array(&d->jobs, entry);
	struct job job;

	dependency_index_mark_dirty(index, entry->id);
	if (parent)
		dependency_index_mark_dirty(index, parent->job);
	if (parent || job_index_as_array(&d->jobs, entry))
		dependency_index_mark_dependents(index, parent ? parent->job : entry->id,
						 DEPENDENCY_CORRESPONDING);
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

/* Evaluate up to SWEEP_PER_TURN queued dependents. */
static void dependencies_turn(struct director *d)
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

static uint64_t dependencies_deadline_us(const struct director *d)
{
	return dependency_index_has_dirty(&d->jobs.dependencies) ? d->now_us : UINT64_MAX;
}

const struct director_module dependencies_module = {
	.turn = dependencies_turn,
	.deadline_us = dependencies_deadline_us,
};
