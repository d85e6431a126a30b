/* Request handler for `witan job rerun`: a retry with a new upload or new limits. An array takes them
 * at once, and each failed element takes them from the array when it starts again. */
#include "sched/api/job_rerun.h"

#include "sched/director/control/access/authorize.h"
#include "sched/director/control/context.h"
#include "sched/director/control/jobs/admission.h"
#include "sched/director/control/jobs/job_lookup.h"
#include "sched/director/control/jobs/steps.h"
#include "sched/director/control/reply.h"
#include "sched/director/control/role/failover.h"
#include "sched/director/rpc/handlers.h"
#include "sched/director/rpc/job_actions.h"
#include "sched/job/arrays/row_files.h"

/* New files are new code, which runs with the job's account and secrets. So only a caller who could
 * have submitted the same job may replace them. */
static const char *check_caller(const struct director *d, const struct job *job,
				const struct principal *caller)
{
	const struct owner owner = OWNER_OF(d->map, job);

	if (!owner_is_caller(&owner, caller))
		return "only its owner can give a job other files or limits; `witan job retry` "
		       "uses the "
		       "stored ones";
	if (job->spec.service[0] || job->spec.calendar[0])
		return "the job's files are those of its service or calendar entry; store that "
		       "again, and start a new run";
	if (job->spec.user[0] && authorize_job_extension(caller) != NULL)
		return "only root and admins can give other files to a job with --user";
	return NULL;
}

static bool uses_job_timeout(const struct job_spec *spec)
{
	for (uint32_t i = 0; i < job_spec_step_count(spec); i++)
		if (job_spec_step(spec, i).timeout_ms == 0)
			return true;
	return false;
}

static const char *check_job(const struct job *job, const struct job_rerun_request *args)
{
	if (job_is_element(job))
		return "the elements of an array share their files; name the whole array";
	if (args->upload.size > 0 && job->spec.exec_options.files.upload.size == 0)
		return "the job has no upload to replace; submit it again with --upload";
	if (args->upload.size > 0 && row_files_of(&job->spec).shared.len > 0)
		return "each row has its own files, which cannot be replaced; repeat `witan run` "
		       "with --results and --resume";
	if (rerun_limits_any(&args->limits) && job->spec.layouts.processes > 0)
		return "the limits of this job depend on its number of nodes; submit it again";
	if (args->limits.timeout_ms && !uses_job_timeout(&job->spec))
		return "each step of the job has its own timeout, which cannot be changed";
	if (args->limits.memory && args->limits.memory < JOB_MEMORY_MIN)
		return "the memory limit must be at least 1MiB";
	if (args->limits.max_parallel && !job_is_array(job))
		return "--max-parallel requires an array";
	if (!job_state_is_ended(job->state))
		return "the job has not ended; `witan job wait` waits for it";
	return job_action_check(JOB_ACTION_RETRY, job->state);
}

/* Returns false after a refusal. The retry checks the owner's limits. */
static bool apply_limits(struct director *d, struct job *job, const struct rerun_limits *limits,
			 const struct reply_target *reply)
{
	uint8_t code = EXIT_USAGE;

	if (!rerun_limits_any(limits))
		return true;
	rerun_limits_apply(limits, &job->spec);
	struct job_spec checked = job->spec;

	checked.not_before_us = 0; /* it has passed */
	const char *problem = admission_check_spec(d, &checked, &code);

	if (problem)
		reply_refuse(d, reply, code, problem);
	return !problem;
}

void rpc_handle_job_rerun(struct director *d, const struct rpc_request *request,
			  const struct reply_target *reply)
{
	struct job_rerun_request args;
	struct job job;

	if (!DECODE_OR_REFUSE(d, request, reply, job_rerun_request_decode, &args))
		return;
	struct job_entry *entry = job_lookup(d, args.prefix, reply);

	if (!entry || !authorize_read_own_job(d, entry, &job, reply))
		return;
	const struct job_spec earlier = job.spec;
	const char *denial = check_caller(d, &job, &reply->caller);
	const char *conflict = check_job(&job, &args);

	if (denial) {
		reply_refuse(d, reply, EXIT_DENIED, denial);
	} else if (!job_entry_is_committed(entry) || !failover_may_commit(d)) {
		reply_error(reply, EXIT_NO_DIRECTOR, "the job is being changed; try again",
			    d->outbox);
	} else if (conflict) {
		reply_conflict(d, reply, conflict);
	} else if (apply_limits(d, &job, &args.limits, reply)) {
		if (args.upload.size > 0)
			steps_replace_upload(d, &job, &args.upload);
		steps_prepare_resize(d, &job, &earlier, &job.spec);
		job_actions_retry(d, entry, &job, args.discards_checkpoint, reply);
	}
}
