/* Compares a submission with its owner's jobs of that name. */
#include "sched/director/rpc/submit_always.h"

#include "sched/director/control/context.h"
#include "sched/director/control/jobs/admission.h"
#include "sched/director/control/jobs/always_jobs.h"
#include "sched/director/control/limits/limit_checks.h"
#include "sched/shared/job/spec/always_digest.h"
#include "sched/shared/job/spec/dependency.h"

static_assert(ALWAYS_JOBS_MAX == 4096, "a message names this limit");

static uint64_t effective_digest(const struct director *d, struct owner owner, struct job_spec spec)
{
	limit_checks_fill_defaults(d, owner, &spec);
	admission_fill_defaults(d, &spec);
	return always_digest(&spec);
}

/* A job is the same if it was submitted alike, even though a default has changed since. It is also the
 * same if it runs alike, as when only one of the two spells out a default.
 *
 * Only the latest of the jobs stays, because it replaces the others. */
bool submit_always_deduplicate(struct director *d, struct submit_request *submit,
			       const struct reply_target *reply)
{
	const struct owner owner = owner_of_caller(d->map, &reply->caller);
	const struct job_entry *entry, *same = NULL;
	uint32_t position = 0, staying_count = 0;
	struct job job;

	submit->always.digest = always_digest(&submit->spec);
	while ((entry = always_jobs_next_named(d, owner.key, submit->spec.name, &position, &job))) {
		if (entry->pending_submit) {
			reply_refuse(d, reply, EXIT_NO_DIRECTOR,
				     "another job of that name is being submitted; try again");
			return true;
		}
		if (entry->state == JOB_CANCELLING)
			continue;
		staying_count++;
		if (!always_keeps_directory(&submit->spec, &job.spec))
			continue;
		if (job.always.digest == submit->always.digest ||
		    always_digest(&job.spec) == effective_digest(d, owner, submit->spec))
			same = entry;
	}
	const bool is_being_replaced = same && staying_count > 1 && same->state != JOB_PENDING;

	if (!same || is_being_replaced)
		return false;
	admission_send_job_id(d, same->id, reply);
	return true;
}

bool submit_always_find_predecessors(struct director *d, struct job_spec *spec,
				     struct buffer *dependencies, const struct reply_target *reply)
{
	const struct owner owner = owner_of_caller(d->map, &reply->caller);
	struct dependency_list list = {0};
	const struct job_entry *entry;
	uint32_t position = 0;
	struct job job;

	while ((entry = always_jobs_next_named(d, owner.key, spec->name, &position, &job))) {
		struct job_dependency dependency = {.condition = DEPENDENCY_ENDED};

		id_format(entry->id, dependency.job);
		dependency_list_append(&list, &dependency);
	}
	const bool is_full = list.count == 0 && d->jobs.always.count >= ALWAYS_JOBS_MAX;
	const enum err err = dependencies_encode(list.items, list.count, dependencies);

	dependency_list_fini(&list);
	spec->dependencies = buffer_bytes(dependencies);
	if (is_full)
		reply_refuse(d, reply, EXIT_ERROR,
			     "the cluster has the limit of 4096 jobs with `always`; cancel one");
	else if (err != OK || job_spec_size(spec) > JOB_SIZE_MAX)
		reply_refuse(d, reply, EXIT_USAGE, ERROR_JOB_TOO_LARGE);
	else
		return true;
	return false;
}
