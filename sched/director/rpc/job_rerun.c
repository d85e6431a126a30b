/* Request handlers for `witan job rerun`.
 *
 * A job that has failed is retried with a new upload or new limits. An array takes them at once, and
 * each failed element takes them from the array when it starts again.
 *
 * Success is final, because dependents and fetched results rely on it. So a job that has succeeded is
 * submitted again as a new one. */
#include "sched/shared/api/job_rerun.h"

#include <string.h>

#include "sched/director/control/access/authorize.h"
#include "sched/director/control/arrays/line_records.h"
#include "sched/director/control/context.h"
#include "sched/director/control/jobs/admission.h"
#include "sched/director/control/jobs/job_lookup.h"
#include "sched/director/control/jobs/job_numbers.h"
#include "sched/director/control/jobs/steps.h"
#include "sched/director/control/reply.h"
#include "sched/director/control/role/failover.h"
#include "sched/director/rpc/handlers.h"
#include "sched/director/rpc/job_actions.h"
#include "sched/director/rpc/key_scope.h"
#include "sched/director/rpc/submit.h"
#include "sched/shared/job/arrays/row_files.h"
#include "sched/shared/job/spec/idempotency.h"

/* New files are new code, which runs with the job's account and secrets. So only a caller who could
 * have submitted the same job may replace them. */
static const char *check_caller(const struct director *d, const struct job *job,
				const struct principal *caller)
{
	const struct owner owner = OWNER_OF(d->map, job);

	if (!owner_is_caller(&owner, caller) && job_succeeded(job))
		return ERROR_REPEAT_NOT_OWNER;
	if (!owner_is_caller(&owner, caller))
		return "only its owner can give a job other files or limits; `witan job retry` "
		       "uses the stored ones";
	if (job->spec.calendar[0] && job_succeeded(job))
		return "the job is a run of a calendar entry; `witan calendar run NAME` starts "
		       "another";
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

static const char *check_changes(const struct job *job, const struct job_rerun_request *args)
{
	if (job_is_element(job))
		return "the elements of an array share their files; name the whole array";
	if (args->upload.size > 0 && job->spec.exec_options.files.upload.size == 0)
		return "the job has no upload to replace; submit it again with --upload";
	if (args->upload.size > 0 && row_files_of(&job->spec).shared.len > 0)
		return "each row has its own files, which cannot be replaced; repeat `witan run`, "
		       "with --resume if it had --results";
	if (rerun_limits_any(&args->limits) && job->spec.layouts.processes > 0)
		return "the limits of this job depend on its number of nodes; submit it again";
	if (args->limits.timeout_ms && !uses_job_timeout(&job->spec))
		return "each step of the job has its own timeout, which cannot be changed";
	if (args->limits.memory && args->limits.memory < JOB_MEMORY_MIN)
		return "the memory limit must be at least 1MiB";
	if (args->limits.max_parallel && !job_is_array(job))
		return "--max-parallel requires an array";
	return NULL;
}

static const char *check_retry(const struct job *job, const struct job_rerun_request *args)
{
	const char *problem = check_changes(job, args);

	if (problem)
		return problem;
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
	const char *conflict = check_retry(&job, &args);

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

/* --- A job that has succeeded --- */

static const char *check_repeat(const struct director *d, const struct job *job,
				const struct job_rerun_request *args,
				const struct principal *caller)
{
	const char *problem = check_changes(job, args);

	if (problem)
		return problem;
	if (!job_succeeded(job))
		return "the job has not succeeded";
	if (job->spec.terminal[0] || job->spec.is_exec)
		return "the job belonged to the command that started it; repeat that command";
	if (job->had_secrets)
		return "the job's secrets were deleted when it ended, as is the environment of a "
		       "Slurm job; submit it again";
	if (job->state == JOB_DONE && !job_numbers_knows_secrets(d, job))
		return "the job is from before the upgrade, so it may have had secrets, which "
		       "are deleted; submit it again";
	if (job->spec.lines.count > 0 && !line_records_are_complete(d, &job->spec.lines, caller))
		return "the cluster deletes the rows of a sweep that has succeeded, and your cache "
		       "on this machine does not have them; submit it again";
	return NULL;
}

/* The result borrows from `job`. */
static struct submit_request build_repetition(const struct job *job,
					      const struct job_rerun_request *args)
{
	struct submit_request submit = {.spec = job->spec, .origin = job->origin};
	struct exec_options *options = &submit.spec.exec_options;

	memcpy(submit.key, args->key, sizeof(submit.key));
	if (id_is_none(submit.origin.original))
		submit.origin.original = job->id;
	submit.spec.not_before_us = 0;
	submit.spec.dependencies = (struct bytes){0};
	submit.spec.input = job_stdin_without_session(&job->spec.input);
	options->image.is_stale = options->image.awaits_pulls = false;
	if (args->upload.size > 0) {
		options->files.upload = args->upload;
		if (job_image_is_in_job_directory(&options->image))
			job_image_unpin(&options->image);
	}
	rerun_limits_apply(&args->limits, &submit.spec);
	return submit;
}

/* Returns true after responding to a request that was accepted before, which needs no original. */
static bool deduplicate(struct director *d, const struct job_rerun_request *args,
			const struct submit_origin *origin)
{
	struct submit_request submit = {0};
	uint64_t key_expiry_us;

	memcpy(submit.key, args->key, sizeof(submit.key));
	const uint64_t digest = key_scope_apply(d, origin, 0, submit.key);

	return admission_deduplicate(d, &submit, digest, &key_expiry_us, &origin->reply);
}

void rpc_handle_job_repeat(struct director *d, const struct rpc_request *request,
			   const struct reply_target *reply)
{
	struct submit_origin origin = {.author_uid = request->uid,
				       .digest =
					       idempotency_digest(request->arguments, request->uid),
				       .reply = *reply,
				       .has_own_uploads = true};
	struct job_rerun_request args;
	struct job job;
	struct id id;

	if (!DECODE_OR_REFUSE(d, request, reply, job_rerun_request_decode, &args))
		return;
	/* The transfer core needs the full id to check the copies of the job's files. */
	if (id_parse(args.prefix, &id) != OK || !args.key[0]) {
		reply_refuse(d, reply, EXIT_USAGE, ERROR_MALFORMED_REQUEST);
		return;
	}
	if (deduplicate(d, &args, &origin))
		return;
	struct job_entry *entry = job_lookup(d, args.prefix, reply);

	if (!entry || !authorize_read_own_job(d, entry, &job, reply))
		return;
	const char *denial = check_caller(d, &job, &reply->caller);

	if (denial) {
		reply_refuse(d, reply, EXIT_DENIED, denial);
		return;
	}
	const struct submit_request submit = build_repetition(&job, &args);

	origin.conflict = check_repeat(d, &job, &args, &reply->caller);
	rpc_submit_job(d, &submit, &origin);
}
