/* Whether one dependency of a job is met. */
#include "sched/director/control/jobs/prerequisite.h"

#include <stdio.h>

#include "core/base/must.h"
#include "sched/director/control/arrays/elements.h"
#include "sched/director/control/context.h"
#include "sched/director/control/jobs/job_numbers.h"
#include "sched/shared/old_data/slurm_dependencies.h"
#include "sched/shared/proto/end_reason.h"
#include "sched/shared/proto/exec/slurm_job.h"

static struct slurm_invocation slurm_of(const struct job *job)
{
	return slurm_invocation_parse(job->spec.command);
}

/* Slurm would keep such a job pending for ever, so its end here meets no condition of a Slurm job.
 * With --kill-on-invalid-dep=yes, Slurm cancels it too, and that counts like any other cancel. */
static bool would_stay_pending_in_slurm(const struct job *job)
{
	return end_reason_is_unmet_dependency(job->end_reason) &&
	       slurm_of(job).on_invalid_dependency != SLURM_INVALID_DEPENDENCY_KILL;
}

bool prerequisite_has_old_rules(const struct director *d, const struct job *job)
{
	return job_numbers_is_old(d, job) &&
	       old_slurm_client_submitted(job->spec.exec_options.secrets);
}

bool prerequisite_failure_keeps_pending(const struct director *d, const struct job *job)
{
	return slurm_of(job).on_invalid_dependency == SLURM_INVALID_DEPENDENCY_WAIT &&
	       !prerequisite_has_old_rules(d, job);
}

static bool needs_result(enum dependency_condition condition)
{
	return condition == DEPENDENCY_SUCCEEDED || condition == DEPENDENCY_CORRESPONDING ||
	       condition == DEPENDENCY_FAILED;
}

/* For a prerequisite that has ended. */
static enum prerequisite_status check_result(const struct director *d, const struct job *dependent,
					     enum dependency_condition condition,
					     const struct job *job, char reason[JOB_REASON_MAX])
{
	if (condition != DEPENDENCY_SINGLETON && slurm_of(dependent).role != SLURM_ROLE_NONE &&
	    would_stay_pending_in_slurm(job) && !prerequisite_has_old_rules(d, dependent)) {
		const bool cancel_would_do =
			!needs_result(condition) || condition == DEPENDENCY_FAILED;

		snprintf(reason, JOB_REASON_MAX, "prerequisite job %s never ran%s",
			 job_name_text(job).s,
			 cancel_would_do ? " (submit it with --kill-on-invalid-dep=yes to count "
					   "that as an end)"
					 : "");
		return PREREQUISITE_FAILED;
	}
	if (!needs_result(condition) || job_succeeded(job) != (condition == DEPENDENCY_FAILED))
		return PREREQUISITE_MET;
	snprintf(reason, JOB_REASON_MAX, "prerequisite job %s %s", job_name_text(job).s,
		 job_succeeded(job)            ? "did not fail"
		 : job->state == JOB_FAILED    ? "failed"
		 : job->state == JOB_ABORTED   ? "was aborted"
		 : job->state == JOB_CANCELLED ? "was cancelled"
					       : "did not succeed");
	return PREREQUISITE_FAILED;
}

enum prerequisite_status prerequisite_check(const struct director *d, const struct job *dependent,
					    const struct job_dependency *dependency,
					    char reason[JOB_REASON_MAX])
{
	AUTO_JOB_VIEW view = {0};
	struct id id;

	must_ok(id_parse(dependency->job, &id));
	const struct job_entry *entry = job_index_find(&d->jobs, id);

	if (entry && !job_entry_is_committed(entry))
		return PREREQUISITE_PENDING;
	if (entry && !entry->ended)
		return dependency->condition == DEPENDENCY_STARTED &&
				       job_state_is_assigned(entry->state)
			       ? PREREQUISITE_MET
			       : PREREQUISITE_PENDING;
	if (job_view_find(d, id, &view)) {
		job_view_present(d, &view);
		if (!job_view_is_committed(d, &view) || !job_state_is_ended(view.job.state))
			return PREREQUISITE_PENDING;
		return check_result(d, dependent, dependency->condition, &view.job, reason);
	}
	if (!needs_result(dependency->condition))
		return PREREQUISITE_MET;
	snprintf(reason, JOB_REASON_MAX, "the result of prerequisite %.8s is no longer available",
		 dependency->job);
	return PREREQUISITE_FAILED;
}

void prerequisite_describe_warning(const struct director *d, const struct job *job, char *out,
				   size_t size)
{
	struct dependency_reader reader = dependencies_read(job->spec.dependencies);
	struct id id;

	if (!job_is_array(job) || prerequisite_has_old_rules(d, job))
		return;
	for (struct job_dependency dependency; dependencies_next(&reader, &dependency);) {
		if (dependency.condition != DEPENDENCY_CORRESPONDING)
			continue;
		must_ok(id_parse(dependency.job, &id));
		const struct job_entry *entry = job_index_find(&d->jobs, id);
		const struct array_state *other =
			entry ? job_index_as_array(&d->jobs, entry) : NULL;

		if (!other || job_array_contains_all(&other->range, &job->spec.array))
			continue;
		const uint32_t number = job_numbers_of(d, &(struct job){.id = id});

		snprintf(out, size,
			 "array %u lacks some of this job's indexes, and if it fails, the other "
			 "elements may still run; afterok:%u cancels them all instead",
			 number, number);
		return;
	}
}
