/* Applies step results and operator actions to a parallel block, and updates the job to match. */
#include "sched/shared/job/parallel_block.h"

#include <string.h>

#include "core/base/grow.h"
#include "core/base/must.h"

/* Keep waiting steps from starting while a restart is pending. */
static void stop_waiting_steps(struct parallel_step *steps, uint32_t n)
{
	for (uint32_t i = 0; i < n; i++)
		if (steps[i].state == JOB_QUEUED || steps[i].state == JOB_SCHEDULED)
			steps[i].state = JOB_STOPPED;
}

static void end_job(struct job *job, enum job_state state, uint64_t stamp_us)
{
	job_transition(job, state);
	job->ended_us = stamp_us;
}

/* Apply `on_lost` once the last assigned step has ended. */
static void restart_after_workdir_loss(struct job *job, uint64_t stamp_us,
				       struct parallel_buffers buffers)
{
	bool aborting = job->state == JOB_ABORTING;

	if (aborting || !job_restarts_when_lost(job)) {
		/* A later `job retry` starts from the first step. */
		job->parallel_steps = (struct bytes){0};
		job->restart_pending = false;
		job->workdir_worker = id_none;
		job->workdir_attempt = 0;
		end_job(job, aborting ? JOB_ABORTED : JOB_FAILED, stamp_us);
		return;
	}
	job_reset_steps(job, buffers.step_results);
	if (job->state == JOB_STOPPING)
		job_transition(job, JOB_STOPPED);
	else if (job->state != JOB_QUEUED)
		job_transition(job, JOB_QUEUED);
}

static void set_wait_reason(struct job *job, const struct parallel_step *steps, uint32_t n)
{
	char text[STEP_LABEL_MAX];
	uint32_t i = 0;

	if (job->state == JOB_STOPPED)
		job_explain(job, "stopped: witan job resume %.8s", id_text(job->id).s);
	if (job->state != JOB_SCHEDULED)
		return;
	while (i < n && steps[i].state != JOB_SCHEDULED)
		i++;
	must(i < n);
	job_explain(job, "try %u of %llu of step %s failed", steps[i].failed_tries,
		    job_spec_step(&job->spec, steps[i].step).retries + 1ull,
		    job_step_label(job, steps[i].step, text));
}

/* Derive the job's state from `steps` and store them. Advances past the block if all succeeded. */
static void update_job_from_steps(struct job *job, struct parallel_step *steps, uint32_t n,
				  uint64_t stamp_us, struct parallel_buffers buffers)
{
	char reason[JOB_REASON_MAX];
	enum job_state state;
	uint32_t first_assigned = 0;

	while (first_assigned < n && !job_state_is_assigned(steps[first_assigned].state))
		first_assigned++;
	if (job->restart_pending && first_assigned < n)
		stop_waiting_steps(steps, n);
	state = parallel_aggregate_state(job->state, steps, n);
	if (first_assigned < n || !job_state_is_ended(state))
		job->worker = first_assigned < n ? steps[first_assigned].worker : id_none;
	if (job->restart_pending && first_assigned == n) {
		restart_after_workdir_loss(job, stamp_us, buffers);
		return;
	}
	job->parallel_steps = (struct bytes){0};
	if (state == JOB_EXECUTED) {
		memcpy(reason, job->reason, sizeof(reason));
		job->worker = id_none;
		(void)job_advance(job, parallel_block_end(job), reason, stamp_us);
		return;
	}
	if (state != job->state && job_state_is_ended(state))
		end_job(job, state, stamp_us);
	else if (state != job->state)
		job_transition(job, state);
	set_wait_reason(job, steps, n);
	if (state != JOB_CANCELLED)
		job->parallel_steps = parallel_steps_encode(job->restart_pending, steps, n,
							    buffers.parallel_steps);
}

static struct parallel_step step_from_view(const struct job *view)
{
	return (struct parallel_step){.step = view->step,
				      .state = view->state,
				      .attempt = view->attempt,
				      .worker = view->worker,
				      .worker_boot = view->worker_boot,
				      .rejections = view->rejections,
				      .assigned_us = view->assigned_us,
				      .failed_tries = view->failed_tries,
				      .devices = view->devices,
				      .due_us = view->state == JOB_SCHEDULED ? view->due_us : 0};
}

static void copy_result(struct job *job, const struct job *view)
{
	job->exit_code = view->exit_code;
	job->signal = view->signal;
	job->started_us = view->started_us;
	job->out_size = view->out_size;
	job->err_size = view->err_size;
	job->out_tail = view->out_tail;
	job->err_tail = view->err_tail;
	job_copy_reason(job, view);
}

void parallel_merge_step(struct job *job, const struct job *view, uint64_t stamp_us,
			 struct parallel_buffers buffers)
{
	struct parallel_step steps[STEPS_MAX];
	uint32_t n = parallel_steps_list(job, steps);
	bool failed = false, found = false;

	must(view->is_step_view && !job->is_step_view);
	for (uint32_t i = 0; i < n; i++) {
		if (steps[i].step != view->step) {
			failed = failed || steps[i].state == JOB_FAILED;
			continue;
		}
		steps[i] = step_from_view(view);
		found = true;
	}
	must(found);
	if (view->last_attempt > job->attempt)
		job->assigned_us = view->assigned_us;
	job->attempt = view->last_attempt;
	job->usage = view->usage;
	job->losses = view->losses;
	job->shortages = view->shortages;
	job->writes = view->writes;
	job->results = view->results;
	job->step_results = view->step_results;
	job->workdir_worker = view->workdir_worker;
	job->workdir_attempt = view->workdir_attempt;
	job->restart_pending = view->restart_pending;
	if (!failed) /* the job keeps the result of the first failure */
		copy_result(job, view);
	update_job_from_steps(job, steps, n, stamp_us, buffers);
	if (job->state == JOB_EXECUTED || job->state == JOB_DONE)
		job->step = view->step; /* the step whose result the job shows */
}

static enum job_state state_after_action(enum job_action action, enum job_state state)
{
	bool waiting = state == JOB_QUEUED || state == JOB_SCHEDULED;
	bool assigned = job_state_is_assigned(state);

	switch (action) {
	case JOB_ACTION_CANCEL:
		return assigned                    ? JOB_CANCELLING
		       : job_state_is_ended(state) ? state
						   : JOB_CANCELLED;
	case JOB_ACTION_ABORT:
		return assigned ? JOB_ABORTING : waiting ? JOB_STOPPED : state;
	case JOB_ACTION_STOP:
		return assigned ? JOB_STOPPING : waiting ? JOB_STOPPED : state;
	case JOB_ACTION_RESUME:
		return assigned ? JOB_EXECUTING : state == JOB_STOPPED ? JOB_QUEUED : state;
	case JOB_ACTION_RETRY:
		return state == JOB_EXECUTED ? state : JOB_QUEUED;
	case JOB_ACTION_SKIP:
	case JOB_ACTION_ARCHIVE:
	case JOB_ACTION_COUNT:
		break;
	}
	must(false);
	return state;
}

static void apply_to_step(struct parallel_step *member, enum job_action action)
{
	enum job_state to = state_after_action(action, member->state);

	if (to == member->state)
		return;
	must(job_can_transition(member->state, to));
	member->state = to;
	member->due_us = 0;
	if (action == JOB_ACTION_RETRY)
		member->failed_tries = member->rejections = 0;
	if (to == JOB_QUEUED)
		member->worker = id_none;
}

void parallel_apply_action(struct job *job, enum job_action action, uint64_t stamp_us,
			   struct parallel_buffers buffers)
{
	static const char *const reasons[JOB_ACTION_COUNT] = {[JOB_ACTION_CANCEL] = "cancelled",
							      [JOB_ACTION_RESUME] = "resumed",
							      [JOB_ACTION_RETRY] = "retried"};
	struct parallel_step steps[STEPS_MAX];
	uint32_t n = parallel_steps_list(job, steps);

	must(job->parallel_steps.len > 0);
	if (action == JOB_ACTION_ARCHIVE) {
		job_archive(job);
		job->parallel_steps = (struct bytes){0};
		return;
	}
	for (uint32_t i = 0; i < n; i++)
		apply_to_step(&steps[i], action);
	if (action == JOB_ACTION_ABORT)
		job_transition(job, JOB_ABORTING);
	else if (action == JOB_ACTION_CANCEL && job_state_is_assigned(job->state))
		job_transition(job, JOB_CANCELLING);
	if (action == JOB_ACTION_CANCEL)
		job->restart_pending = false;
	if (action == JOB_ACTION_RETRY)
		job->ended_us = 0;
	if (reasons[action])
		job_explain(job, "%s", reasons[action]);
	update_job_from_steps(job, steps, n, stamp_us, buffers);
}

const char *parallel_skip_step(struct job *job, uint32_t step, uint64_t stamp_us,
			       struct parallel_buffers buffers)
{
	struct step_result result = step_results_at(job->step_results, step);
	struct parallel_step steps[STEPS_MAX];
	uint32_t n = parallel_steps_list(job, steps), index = 0, succeeded = 0;

	must(job->parallel_steps.len > 0);
	while (index < n && steps[index].step != step)
		index++;
	const char *reason = job_skip_check(result.state,
					    index < n && job_state_is_assigned(steps[index].state));
	if (reason)
		return reason[0] ? reason : NULL;
	result.state = STEP_SKIPPED;
	job->step_results =
		step_results_set(job->step_results, step, &result, buffers.step_results);
	if (index == n)
		return NULL; /* the step is in a later block */
	REMOVE_AT(steps, n, index);
	for (uint32_t i = 0; i < n; i++)
		succeeded += steps[i].state == JOB_EXECUTED;
	if (succeeded < n) {
		update_job_from_steps(job, steps, n, stamp_us, buffers);
		return NULL;
	}
	job->parallel_steps = (struct bytes){0};
	if (job->state == JOB_SCHEDULED)
		job_transition(job, JOB_QUEUED);
	job_advance_idle(job, parallel_block_end(job), stamp_us);
	return NULL;
}

void parallel_force_cancel_step(struct job *job, uint32_t step, uint64_t stamp_us,
				struct parallel_buffers buffers)
{
	struct parallel_step steps[STEPS_MAX];
	uint32_t n = parallel_steps_list(job, steps);

	for (uint32_t i = 0; i < n; i++)
		if (steps[i].step == step && steps[i].state == JOB_CANCELLING)
			steps[i].state = JOB_CANCELLED;
	update_job_from_steps(job, steps, n, stamp_us, buffers);
}
