/* Checks and commits a new priority, timeout or max_parallel. */
#include "sched/director/rpc/job_set.h"

#include <stdio.h>
#include <string.h>

#include "core/base/text.h"
#include "sched/director/control/access/authorize.h"
#include "sched/director/control/arrays/arrays.h"
#include "sched/director/control/context.h"
#include "sched/director/control/jobs/timeout_changes.h"
#include "sched/director/control/limits/limit_checks.h"
#include "sched/director/control/queue/wait_reason.h"
#include "sched/director/control/reply.h"
#include "sched/director/control/workers/windows.h"
#include "sched/director/rpc/job_change.h"
#include "sched/shared/job/launch.h"
#include "sched/shared/job/records/codec.h"

/* Why the running attempt of `step` cannot take the new timeout, or NULL. */
static const char *check_attempt_timeout(const struct job_entry *step, const struct job_spec *old,
					 const struct job_spec *changed)
{
	const bool has_warning = job_spec_warn_after_ms(old, step->step) > 0;

	if (changed->timeout_ms == old->timeout_ms)
		return NULL;
	/* UPGRADE_FROM(0.6.0): delete this test; its workers may have such a keeper. */
	if (worker_entry_has_outdated_keeper(step->worker))
		return "the job runs under an outdated keeper, which cannot change its timeout";
	if (!has_warning && job_spec_warn_after_ms(changed, step->step) > 0)
		return "the running step would need a warning, but its timeout has been too short "
		       "for --warn-before";
	return NULL;
}

/* Why a new timeout would not take effect, or NULL. `job` has the old one. */
static const char *check_timeout(const struct director *d, const struct job_entry *entry,
				 const struct job *job, const struct job_spec *changed,
				 char text[REASON_TEXT_MAX])
{
	const struct job_spec *spec = &job->spec;

	for (const struct job_entry *step = entry; step; step = step->next_step) {
		if (!timeout_changes_affect(step, spec))
			continue;
		if (wait_reason_unreachable(d, entry, text))
			return text;
		const char *reason = check_attempt_timeout(step, spec, changed);

		if (reason)
			return reason;
	}
	if (changed->timeout_ms == spec->timeout_ms)
		return NULL;
	for (uint32_t i = job->step; i < job_spec_step_count(spec); i++)
		if (job_spec_step(spec, i).timeout_ms == 0)
			return launch_check_spec(changed);
	return "each remaining step of the job has its own timeout, which cannot be changed";
}

static const char *check_set(const struct director *d, const struct job_entry *entry,
			     const struct job *job, const struct job_set_request *args)
{
	const bool may_retry = job->state == JOB_FAILED || job->state == JOB_ABORTED;
	/* It may run again, as after a preemption. */
	const bool is_being_stopped = job->state == JOB_FAILING || job->state == JOB_ABORTING;
	const char *reason = job_action_check(JOB_ACTION_STOP, job->state);

	if (reason && reason[0] && !may_retry && !is_being_stopped)
		return reason; /* it has ended, or is being cancelled */
	if (may_retry && job_change_check_element(d, entry, JOB_ACTION_RETRY))
		return job_change_check_element(d, entry, JOB_ACTION_RETRY);
	if (args->has_max_parallel && !job_is_array(job))
		return "--max-parallel applies only to a whole array";
	if (!job_is_array(job))
		return args->all_elements ? "the job is not an array, so it has no elements" : NULL;
	if (job->progress.cancelled && !may_retry)
		return "the array is being cancelled";
	if (!may_retry && !args->all_elements && job_set_changes_elements(args) &&
	    arrays_count_elements(d, entry, job).waiting == 0)
		return "the array has no new elements left to start; use --all-elements, or name "
		       "one element as ID.INDEX";
	return NULL;
}

static struct job changed_job(const struct job *job, const struct job_set_request *args)
{
	struct job changed = *job;

	if (args->has_priority)
		changed.spec.priority = args->priority;
	if (args->timeout_ms > 0)
		changed.spec.timeout_ms = args->timeout_ms;
	if (args->has_max_parallel)
		changed.spec.array.max_parallel = args->max_parallel;
	changed.always.digest = 0; /* so that its original submission replaces it */
	return changed;
}

static bool is_extension(const struct job *job, const struct job_set_request *args)
{
	return job_state_is_assigned(job->state) && job->state != JOB_ABORTING &&
	       job->spec.timeout_ms > 0 && args->timeout_ms > job->spec.timeout_ms;
}

static const char *check_windows(const struct director *d, const struct job_entry *entry,
				 const struct job *changed, char text[REASON_TEXT_MAX])
{
	const struct window *window =
		windows_find_reached(d, entry, job_size_duration_us(&changed->spec, changed->step));

	if (!window)
		return NULL;
	snprintf(text, REASON_TEXT_MAX,
		 "the job would run into maintenance window %s at %.20s; give it less time, or "
		 "move the window",
		 window->name, text_time(window->record.start_us).s);
	return text;
}

/* Returns true if it has refused the change. */
static bool refuse_set(struct director *d, const struct job_entry *entry, const struct job *job,
		       const struct job_set_request *args, const struct reply_target *reply)
{
	const struct job changed = changed_job(job, args);
	const char *reason = check_set(d, entry, job, args);
	char text[REASON_TEXT_MAX];

	if (!reason && args->timeout_ms > 0)
		reason = check_timeout(d, entry, job, &changed.spec, text);
	if (!reason && is_extension(job, args))
		reason = check_windows(d, entry, &changed, text);
	if (reason) {
		reply_conflict(d, reply, reason);
		return true;
	}
	reason = limit_checks_change(d, job, &changed.spec, &reply->caller, text);
	if (!reason && is_extension(job, args))
		reason = authorize_job_extension(&reply->caller);
	if (reason)
		reply_refuse(d, reply, EXIT_DENIED, reason);
	return reason != NULL;
}

/* An element that is given its array's value follows the array again. */
static void mark_own_settings(const struct director *d, const struct job_set_request *args,
			      struct job *element)
{
	struct job array;

	if (!job_record_read(d->map, element->array_id, &array))
		return;
	if (args->has_priority)
		element->has_own_priority = args->priority != array.spec.priority;
	if (args->timeout_ms > 0)
		element->has_own_timeout = args->timeout_ms != array.spec.timeout_ms;
}

static struct pending_batch *stage_set(struct director *d, const struct job_entry *entry,
				       const struct job *job, const struct job_set_request *args,
				       const struct reply_target *reply)
{
	struct job changed = changed_job(job, args);
	char text[REASON_TEXT_MAX];

	if (job_is_element(job))
		mark_own_settings(d, args, &changed);
	struct pending_batch *batch = job_change_stage(d, entry, &changed);

	job_change_audit(d, batch, job, "set", reply);
	if (is_extension(job, args)) {
		snprintf(text, sizeof(text), "%s from %s to %s", id_text(job->id).s,
			 limit_text(LIMIT_UNIT_MS, job->spec.timeout_ms).s,
			 limit_text(LIMIT_UNIT_MS, args->timeout_ms).s);
		txn_audit(d, batch, reply, "job extend", text);
	}
	return batch;
}

/* The job may have changed while its workers confirmed the timeout. */
static struct pending_batch *commit_confirmed_set(struct director *d, struct job_entry *entry,
						  const struct job_set_request *args,
						  const struct reply_target *reply)
{
	struct job job;

	if (!authorize_read_own_job(d, entry, &job, reply) ||
	    refuse_set(d, entry, &job, args, reply))
		return NULL;
	return stage_set(d, entry, &job, args, reply);
}

static bool has_affected_attempt(const struct job_entry *entry, const struct job_spec *spec)
{
	for (; entry; entry = entry->next_step)
		if (timeout_changes_affect(entry, spec))
			return true;
	return false;
}

/* Even an unchanged timeout is confirmed, because the request may repeat one that was not. */
void job_set_run(struct director *d, const struct job_entry *entry, const struct job *job,
		 const struct job_set_request *args, const struct reply_target *reply)
{
	if (refuse_set(d, entry, job, args, reply))
		return;
	if (args->timeout_ms > 0 && has_affected_attempt(entry, &job->spec))
		timeout_changes_begin(d, job_index_find(&d->jobs, job->id), job->spec.timeout_ms,
				      args, reply);
	else
		reply_ok_on_commit(stage_set(d, entry, job, args, reply), reply);
}

void job_set_commit_confirmed(struct director *d)
{
	timeout_changes_run(d, commit_confirmed_set);
}
