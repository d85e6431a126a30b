/* The state transitions of a multi-node job. */
#include "sched/shared/job/gang.h"

#include <sys/param.h>

#include "core/base/bytes_ops.h"
#include "core/base/must.h"
#include "core/proto/rpc.h"
#include "sched/shared/job/output_verdict.h"
#include "sched/shared/proto/exec/slurm_job.h"

static void store_tasks(struct job *job, const struct parallel_step *tasks,
			struct parallel_buffers buffers)
{
	job->parallel_steps =
		parallel_steps_encode(job->restart_pending, tasks, job_spec_task_count(&job->spec),
				      buffers.parallel_steps);
}

void gang_assign(struct job *job, struct parallel_step *tasks, uint64_t stamp_us,
		 struct parallel_buffers buffers)
{
	job->step_results = (struct bytes){0};
	job_assign(job, tasks[0].worker, tasks[0].worker_boot, stamp_us);
	for (uint32_t rank = 0; rank < job_spec_task_count(&job->spec); rank++) {
		tasks[rank].step = rank;
		tasks[rank].state = JOB_EXECUTING;
		tasks[rank].attempt = job->attempt;
		tasks[rank].rejections = job->rejections;
		tasks[rank].assigned_us = stamp_us;
	}
	output_verdict_start_over(job);
	store_tasks(job, tasks, buffers);
}

static bool has_given_back_task(const struct job *job, const struct parallel_step *tasks)
{
	for (uint32_t rank = 0; rank < job_spec_task_count(&job->spec); rank++)
		if (job_state_is_assigned(tasks[rank].state) &&
		    tasks[rank].worker_boot == GANG_BOOT_NONE)
			return true;
	return false;
}

void gang_give_back_task(struct job *job, uint32_t rank, uint64_t due_us, const char *reason,
			 struct parallel_buffers buffers)
{
	struct parallel_step tasks[STEPS_MAX];

	parallel_steps_list(job, tasks);
	tasks[rank].worker_boot = GANG_BOOT_NONE;
	tasks[rank].due_us = due_us;
	job_explain(job, "%s", reason);
	store_tasks(job, tasks, buffers);
}

void gang_resume_task(struct job *job, uint32_t rank, uint64_t worker_boot,
		      struct parallel_buffers buffers)
{
	struct parallel_step tasks[STEPS_MAX];

	parallel_steps_list(job, tasks);
	must(tasks[rank].worker_boot == GANG_BOOT_NONE);
	tasks[rank].worker_boot = worker_boot;
	if (!has_given_back_task(job, tasks))
		job_set_reason(job, END_REASON_NONE, "");
	store_tasks(job, tasks, buffers);
}

bool gang_task_was_given_back(const struct job *view)
{
	return view->is_step_view && job_spec_is_gang(&view->spec) && view->due_us != 0;
}

bool gang_script_awaits_tasks(const struct job *job)
{
	const struct bytes command = job_spec_step(&job->spec, 0).command;

	return slurm_invocation_parse(command).role == SLURM_ROLE_SUPERVISOR;
}

/* Returns the number of tasks that are still assigned. */
static uint32_t follow_job_state(const struct job *job, struct parallel_step *tasks)
{
	uint32_t assigned = 0;

	for (uint32_t rank = 0; rank < job_spec_task_count(&job->spec); rank++) {
		if (!job_state_is_assigned(tasks[rank].state))
			continue;
		tasks[rank].state = job->state == JOB_FAILING ? JOB_ABORTING : job->state;
		assigned++;
	}
	return assigned;
}

void gang_terminate(struct job *job, enum job_state state, struct parallel_buffers buffers)
{
	struct parallel_step tasks[STEPS_MAX];

	parallel_steps_list(job, tasks);
	job_transition(job, state);
	follow_job_state(job, tasks);
	store_tasks(job, tasks, buffers);
}

static void describe_failure(struct job *job, const struct job *view)
{
	/* For these, a client names the task from the step results. */
	if (view->end_reason == END_REASON_NONE || view->end_reason == END_REASON_TIMEOUT ||
	    view->end_reason == END_REASON_OUT_OF_MEMORY || view->end_reason == END_REASON_SHORTAGE)
		job_copy_reason(job, view);
	else
		job_explain(job, "task %u: %.110s", view->step, view->reason);
	if (view->end_reason == END_REASON_DATA_LOSS) /* it must still count as an exit code */
		job->end_reason = END_REASON_DATA_LOSS;
	job->exit_code = view->exit_code;
	job->signal = view->signal;
}

/* Every task has certainly ended. */
static void end_attempt(struct job *job, const struct parallel_step *tasks, uint64_t stamp_us)
{
	bool finished_first = job->preempted && job->state == JOB_ABORTING;
	const bool restarts = job->restart_pending;
	const bool retries = job->failed_tries < job_spec_step(&job->spec, 0).retries &&
			     job->end_reason != END_REASON_SHORTAGE;

	job->parallel_steps = (struct bytes){0};
	job->restart_pending = false;
	for (uint32_t rank = 0; rank < job_spec_task_count(&job->spec); rank++)
		finished_first &= tasks[rank].state == JOB_EXECUTED;
	if (job->state == JOB_EXECUTING || finished_first) {
		job->state = JOB_EXECUTING; /* as before a preemption */
		job->preempted = job->requeue = false;
		job->exit_code = job->signal = 0;
		(void)job_advance(job, job_spec_task_count(&job->spec), "", stamp_us);
	} else if (job->state == JOB_ABORTING && job->requeue) {
		if (!job->preempted) {
			job->losses = (struct job_losses){0};
			job->shortages = (struct job_shortages){0};
		}
		job_finish_requeue(job);
	} else if (job->state != JOB_FAILING ||
		   (!restarts && (!retries || job->losses.limit_reached))) {
		job_transition(job, job->state == JOB_FAILING    ? JOB_FAILED
				    : job->state == JOB_ABORTING ? JOB_ABORTED
								 : JOB_CANCELLED);
		job->ended_us = stamp_us;
	} else {
		job_transition(job, JOB_QUEUED);
		job->worker = id_none;
		job->worker_boot = 0;
		job->failed_tries += !restarts;
		const bool may_wait = !restarts || job->end_reason == END_REASON_SHORTAGE;

		if (may_wait && job_start_delay_us(job) > 0) {
			job_transition(job, JOB_SCHEDULED);
			job->due_us = stamp_us + job_start_delay_us(job);
		}
	}
}

/* Whether a preemption, a drain or a refusal is about to start the job again. */
static bool is_yielding(const struct job *job)
{
	if (job->state == JOB_ABORTING)
		return job->preempted;
	return job->state == JOB_FAILING && job->restart_pending &&
	       job->losses.last_attempt != job->attempt && job->end_reason != END_REASON_SHORTAGE;
}

/* No task starts before all have their image or directory, and no Slurm script before all nodes have
 * joined. For a job that does not restart when it is lost, a restart is pending only if a task was given back. */
static bool cannot_have_run(const struct job *job)
{
	if (job->spec.exec_options.image.awaits_pulls)
		return true;
	return job->restart_pending && gang_script_awaits_tasks(job);
}

/* Whether a task was given back, and none of those that have ended since, up to `view`, had started. */
static bool is_still_unstarted(const struct job *job, const struct parallel_step *tasks,
			       const struct job *view, bool has_result)
{
	if (!job->restart_pending)
		return false;
	for (uint32_t rank = 0; rank < job_spec_task_count(&job->spec); rank++)
		if (tasks[rank].state == JOB_EXECUTED)
			return false;
	return has_result ? end_reason_is_unstarted(view->end_reason) : view->was_given_back;
}

/* The job has the totals of all tasks, and the start and output of the first. */
static void merge_totals(struct job *job, const struct job *view)
{
	job->usage = view->usage;
	job->losses = view->losses;
	/* The tasks that are stopped in one attempt count once. */
	if (job->state != JOB_FAILING || job->end_reason != END_REASON_SHORTAGE)
		job->shortages = view->shortages;
	job->writes = view->writes;
	job->results = view->results;
	job->rejections = MAX(job->rejections, view->rejections);
	if (view->step != 0)
		return;
	job->started_us = view->started_us;
	job->out_size = view->out_size;
	job->err_size = view->err_size;
	job->out_tail = view->out_tail;
	job->err_tail = view->err_tail;
}

static void merge_view(struct job *job, struct parallel_step *tasks, const struct job *view,
		       bool has_result)
{
	const bool was_lost = view->losses.count > job->losses.count;
	const bool was_short = view->shortages.count > job->shortages.count;
	const bool is_interrupted = job->state == JOB_CANCELLING || job->state == JOB_ABORTING;
	const bool has_timed_out =
		job->state == JOB_FAILING && job->end_reason == END_REASON_TIMEOUT;

	must(view->is_step_view && !job_state_is_assigned(view->state));
	tasks[view->step].state = job_state_is_ended(view->state) ? view->state : JOB_ABORTED;
	merge_totals(job, view);
	/* Without the time that it took to save its files, this failure would have come first. */
	if (view->ended_first && view->state != JOB_EXECUTED && is_yielding(job)) {
		job->state = JOB_EXECUTING;
		job->preempted = job->requeue = false;
	}
	if (job->state == JOB_EXECUTING && view->state != JOB_EXECUTED) {
		job_transition(job, JOB_FAILING);
		/* It may have failed for lack of the task that was given back. */
		job->restart_pending =
			view->state == JOB_QUEUED ||
			(job_restarts_when_lost(job) && has_given_back_task(job, tasks));
		if (view->failed_trial)
			job_spare_last_retry(job);
		describe_failure(job, view);
	} else if (job->state == JOB_FAILING && was_lost) {
		/* The other tasks notice a lost worker long before the director is certain of it. */
		job->restart_pending = true;
		describe_failure(job, view);
		job->exit_code = EXIT_RUN_FAILED;
	} else if (job->state == JOB_FAILING && end_reason_is_own_exit(job->end_reason) &&
		   was_short) {
		/* A task that noticed this may have reported first. */
		job->restart_pending = job_restarts_after_shortage(job);
		describe_failure(job, view);
	} else if (job->state == JOB_FAILING && end_reason_is_own_exit(job->end_reason) &&
		   view->end_reason == END_REASON_OUT_OF_MEMORY) {
		describe_failure(job, view); /* a task that noticed this may have reported first */
	} else if ((is_interrupted || has_timed_out) && view->exit_code != 0 &&
		   (view->step == 0 || job->exit_code == 0)) {
		job->exit_code = view->exit_code;
		job->signal = view->signal;
	}
	if (job_restarts_when_lost(job))
		return;
	const bool may_have_run = was_lost || (!cannot_have_run(job) &&
					       !is_still_unstarted(job, tasks, view, has_result));

	/* If any task may have run, even a refusal must not start the job again. */
	if (may_have_run && (job->restart_pending || view->was_drained || !has_result)) {
		job->exit_code = job->restart_pending ? EXIT_RUN_FAILED : job->exit_code;
		job->restart_pending = false;
		job->losses.count = MAX(job->losses.count, 1);
		job->losses.limit_reached = true;
	}
}

static void store_or_end(struct job *job, struct parallel_step *tasks, uint64_t stamp_us,
			 struct parallel_buffers buffers)
{
	if (follow_job_state(job, tasks) > 0)
		store_tasks(job, tasks, buffers);
	else
		end_attempt(job, tasks, stamp_us);
}

void gang_merge_task(struct job *job, const struct job *view, uint64_t stamp_us,
		     struct parallel_buffers buffers)
{
	struct parallel_step tasks[STEPS_MAX];

	parallel_steps_list(job, tasks);
	job->step_results = view->step_results;
	merge_view(job, tasks, view, step_results_at(job->step_results, view->step).attempt != 0);
	store_or_end(job, tasks, stamp_us, buffers);
}

void gang_finish_tasks(struct job *job, const struct attempt_report *reports, uint32_t count,
		       uint64_t stamp_us, struct parallel_buffers buffers)
{
	struct parallel_step tasks[STEPS_MAX];
	struct step_result results[STEPS_MAX] = {0};
	uint32_t result_count = step_results_list(job->step_results, results);
	const uint32_t task_count = parallel_steps_list(job, tasks);
	const enum job_state state = job->state;

	for (uint32_t i = 0; i < count; i++) {
		const uint32_t rank = reports[i].attempt.step;
		struct job view = *job;

		must(rank < task_count);
		parallel_view_step(&view, &tasks[rank]);
		results[rank] = job_finish_task(&view, &reports[i], stamp_us);
		result_count = MAX(result_count, rank + 1);
		merge_view(job, tasks, &view, true);
	}
	must(job->state == state);
	job->step_results = step_results_encode(results, result_count, buffers.step_results);
	store_or_end(job, tasks, stamp_us, buffers);
}

struct parallel_step gang_record_success(struct job *job, const struct attempt_report *report,
					 uint64_t stamp_us, struct parallel_buffers buffers)
{
	const uint32_t rank = report->attempt.step;
	struct parallel_step task;
	struct job view = *job;

	must(job->state == JOB_EXECUTING);
	job->parallel_steps = parallel_steps_set_state(job->parallel_steps, rank, JOB_EXECUTED,
						       &task, buffers.parallel_steps);
	parallel_view_step(&view, &task);
	view.state = JOB_EXECUTING; /* until now, by invariant 3 */
	const struct step_result result = job_finish_task(&view, report, stamp_us);

	must(view.state == JOB_EXECUTED);
	merge_totals(job, &view);
	job->step_results =
		step_results_set(job->step_results, rank, &result, buffers.step_results);
	return task;
}

void gang_force_cancel_task(struct job *job, uint32_t rank, uint64_t stamp_us,
			    struct parallel_buffers buffers)
{
	struct job view = *job;

	if (!parallel_select_step(&view, rank))
		return;
	job_force_cancel(&view, "", stamp_us);
	gang_merge_task(job, &view, stamp_us, buffers);
}
