/* The job state machine: assignment, results, retries, losses and operator actions. */
#include "sched/shared/job/job.h"

#include <signal.h>
#include <stdarg.h>
#include <stdio.h>
#include <sys/param.h>

#include "core/base/backoff.h"
#include "core/base/must.h"
#include "core/base/text.h"
#include "core/proto/rpc.h"
#include "sched/shared/job/cause_rules.h"
#include "sched/shared/job/output_verdict.h"
#include "sched/shared/job/parallel_steps.h"
#include "sched/shared/job/records/attempt_history.h"
#include "sched/shared/proto/exec/check_rule.h"
#include "sched/shared/proto/files/job_inputs.h"

bool job_must_wait(const struct job *job)
{
	return job->awaits_turn || (job->spec.dependencies.len > 0 && !job->progress.follows) ||
	       job_inputs_are_pending(&job->spec.exec_options.files.inputs);
}

struct attempt job_attempt(const struct job *job)
{
	const struct exec_options *options = &job->spec.exec_options;
	const bool is_preliminary =
		job_image_is_pending(&options->image) || exec_options_await_here_check(options);
	const uint32_t flag = is_preliminary ? ATTEMPT_RESOLVES_IMAGE : 0;

	return (struct attempt){.job = job->id, .step = job->step | flag, .number = job->attempt};
}

void job_set_reason(struct job *job, enum end_reason reason, const char *text)
{
	job->end_reason = reason;
	snprintf(job->reason, sizeof(job->reason), "%s", text);
}

static void set_reason(struct job *job, const char *text)
{
	job_set_reason(job, text[0] ? END_REASON_OTHER : END_REASON_NONE, text);
}

void job_explain(struct job *job, const char *format, ...)
{
	char text[JOB_REASON_MAX];
	va_list args;

	va_start(args, format);
	vsnprintf(text, sizeof(text), format, args);
	va_end(args);
	set_reason(job, text);
}

void job_copy_reason(struct job *job, const struct job *from)
{
	job_set_reason(job, from->end_reason, from->reason);
}

static void set_scheduled_reason(struct job *job)
{
	job_explain(job, "scheduled for %s", text_time(job->due_us).s);
}

/* For a job that is to wait for a worker: that replaces the files of the attempts that it repeats. */
static void forget_unpacked_files(struct job *job)
{
	if (job->is_step_view)
		unpacked_files_remove(&job->results.unpacked, job->step);
	else if (job_spec_step_count(&job->spec) == 1 || job_spec_is_gang(&job->spec))
		job->results.unpacked = (struct unpacked_files){0};
}

void job_transition(struct job *job, enum job_state to)
{
	must(job_can_transition(job->state, to));
	if (!job_state_is_ended(to) && !job_is_array(job))
		job->results.confirmed_us = job->results.deleted_us = 0;
	if (to == JOB_QUEUED || to == JOB_SCHEDULED)
		forget_unpacked_files(job);
	checkpoint_follow_transition(job, to);
	job->state = to;
}

static void end_job(struct job *job, enum job_state to, const char *reason, uint64_t stamp_us)
{
	job_transition(job, to);
	must(job_state_is_ended(to));
	job->awaits_turn = false;
	job->ended_us = stamp_us;
	set_reason(job, reason);
}

/* Archives the job unless it has `keep`. */
static void end_successfully(struct job *job, const char *reason, uint64_t stamp_us)
{
	end_job(job, JOB_EXECUTED, reason, stamp_us);
	if (!job->spec.keep)
		job_transition(job, JOB_DONE);
}

/* After `job skip`, the job may be waiting, or have ended already. */
static void fail_for_missing_output(struct job *job, const char *reason, uint64_t stamp_us)
{
	if (job->state == JOB_PENDING || job->state == JOB_SCHEDULED)
		job_transition(job, JOB_QUEUED);
	if (!job_state_is_ended(job->state))
		end_job(job, job->state == JOB_ABORTING ? JOB_ABORTED : JOB_FAILED, "", stamp_us);
	job_set_reason(job, END_REASON_MISSING_OUTPUT, reason);
	job->exit_code = EXIT_RUN_FAILED;
}

/* Every step has succeeded or was skipped. */
static void end_after_last_step(struct job *job, const char *reason, uint64_t stamp_us)
{
	char missing[JOB_REASON_MAX];

	if (output_verdict_is_whole(job, missing))
		end_successfully(job, reason, stamp_us);
	else
		fail_for_missing_output(job, missing, stamp_us);
}

static void unassign(struct job *job, enum job_state to)
{
	job_transition(job, to);
	job->worker = id_none;
	job->worker_boot = 0;
}

/* --- steps --- */

/* A report from an older spool has neither figure. After any other end, no bytes mean an empty archive. */
static bool has_saved_nothing(const struct attempt_report *report)
{
	return report->results_keep_s > 0 && report->results_bytes == 0 &&
	       (report->signal == SIGKILL || report->code == EXIT_RUN_FAILED);
}

/* Only a job that was admitted without counting these bytes can lack the room. */
static struct output_gaps gaps_that_fit(const struct job_spec *spec, struct output_gaps gaps)
{
	const size_t room = PATTERN_SET_SIZE(spec->exec_options.files.download.len);

	gaps.missing.len = MIN(gaps.missing.len, room);
	if (job_spec_size(spec) > ELEMENT_SIZE_MAX)
		gaps.missing.len = 0;
	return gaps;
}

static struct step_result step_result_of(const struct job *job, const struct attempt_report *report)
{
	struct step_result result = {.state = report->code == 0 && report->signal == 0 &&
							      !job->was_drained
						      ? STEP_SUCCEEDED
						      : STEP_FAILED,
				     .worker = job->worker,
				     .attempt = job->attempt,
				     .exit_code = report->code,
				     .started_us = report->started_wall_us,
				     .ended_us = report->ended_wall_us,
				     .out_size = report->out_size,
				     .err_size = report->err_size,
				     .gaps = gaps_that_fit(&job->spec, report->gaps)};

	if (job->tracks_results && job->is_step_view && !job_step_has_own_placement(job, job->step))
		result.last_attempt = job->last_attempt;
	result.has_missed_path = output_gaps_have_path(report->gaps);
	result.archive_is_cache = report->gaps.is_measured && report->results_bytes == 0;
	result.saved_nothing = job->tracks_results && has_saved_nothing(report);
	return result;
}

static void record_step_result(struct job *job, const struct attempt_report *report,
			       struct buffer *scratch)
{
	const struct step_result result = step_result_of(job, report);

	if (job_has_shared_workdir(job))
		job->step_results =
			step_results_set(job->step_results, job->step, &result, scratch);
}

bool job_workdir_is_lost(const struct job *job)
{
	uint32_t count = job_spec_step_count(&job->spec);

	for (uint32_t i = 0; i < count && id_is_none(job->workdir_worker); i++)
		if (step_results_at(job->step_results, i).state == STEP_SUCCEEDED &&
		    !job_step_has_own_placement(job, i))
			return true;
	return false;
}

void job_reset_steps(struct job *job, struct buffer *scratch)
{
	job->step_results = step_results_reset(job->step_results, scratch);
	job->step = job_next_step(job, 0);
	job->failed_tries = 0;
	job->workdir_worker = id_none;
	job->workdir_attempt = 0;
	job->parallel_steps = (struct bytes){0};
	job->restart_pending = false;
	output_verdict_start_over(job);
	must(job->step < job_spec_step_count(&job->spec));
}

/* --- attempts --- */

static void set_paused_reason(struct job *job)
{
	char label[STEP_LABEL_MAX];

	job_explain(job, "paused before step %s: witan job resume %.8s",
		    job_step_label(job, job->step, label), id_text(job->id).s);
}

/* Enter the first state after any dependencies are met. */
static void enter_initial_state(struct job *job)
{
	if (job_spec_step(&job->spec, 0).pause_before) {
		job->state = JOB_STOPPED;
		set_paused_reason(job);
	} else {
		job->state = job->due_us ? JOB_SCHEDULED : JOB_QUEUED;
		if (job->due_us)
			set_scheduled_reason(job);
	}
}

void job_submit(struct job *job)
{
	must(job->state == JOB_NONE);
	job->due_us = job->spec.not_before_us;
	job->progress.next_index = job->spec.array.first;
	if (job_must_wait(job))
		job->state = JOB_PENDING;
	else
		enter_initial_state(job);
	if (job->spec.hold && job->state != JOB_STOPPED)
		job_stop(job);
	job->spec.hold = false;
}

void job_release(struct job *job)
{
	must(job->state == JOB_PENDING);
	must(!job_must_wait(job));
	set_reason(job, "");
	enter_initial_state(job);
}

void job_mark_due(struct job *job)
{
	job_transition(job, JOB_QUEUED);
	job->due_us = 0;
	if (job->attempt == 0)
		set_reason(job, "");
}

/* Attempt numbers are unique across the job, including its parallel steps. */
static uint32_t next_attempt_number(struct job *job)
{
	uint32_t *last = job->is_step_view ? &job->last_attempt : &job->attempt;

	must(*last < UINT32_MAX);
	return ++*last;
}

void job_skip_attempts(struct job *job, uint32_t number)
{
	uint32_t *last = job->is_step_view ? &job->last_attempt : &job->attempt;

	*last = MAX(*last, number);
}

void job_assign(struct job *job, struct id worker, uint64_t worker_boot, uint64_t stamp_us)
{
	job->preempted = false;
	must(!id_is_none(worker));
	job_transition(job, JOB_EXECUTING);
	job->attempt = next_attempt_number(job);
	if (job_spec_step_count(&job->spec) == 1) /* only the last attempt's results count */
		job->results = (struct job_results){0};
	job->worker = worker;
	job->worker_boot = worker_boot;
	job->assigned_us = stamp_us;
	if (job_has_shared_workdir(job) && id_is_none(job->workdir_worker) &&
	    !job_step_has_own_placement(job, job->step)) {
		job->workdir_worker = worker;
		job->workdir_attempt = job->attempt;
	}
	set_reason(job, "");
}

/* Unpin the job from its worker if no step has used the shared workdir yet. */
static void release_unused_workdir(struct job *job)
{
	if (job_workdir_exists(job) || parallel_sibling_uses_workdir(job))
		return;
	job->workdir_worker = id_none;
	job->workdir_attempt = 0;
}

void job_requeue(struct job *job, const char *reason)
{
	must(job->attempt > 0);
	must(reason[0] != '\0');
	unassign(job, job->state == JOB_STOPPING ? JOB_STOPPED : JOB_QUEUED);
	release_unused_workdir(job);
	set_reason(job, reason);
}

void job_start_again(struct job *job, uint64_t ran_us, const char *reason)
{
	always_count_end(job, ran_us);
	job->rejections = 0;
	job_requeue(job, reason);
	if (always_delay_us(job) > 0)
		job_transition(job, JOB_SCHEDULED);
}

void job_withdraw(struct job *job)
{
	must(!job->is_step_view);
	job_requeue(job, "waiting for a free slot");
	if (--job->attempt > 0)
		return;
	job->assigned_us = 0;
	set_reason(job, "");
}

void job_count_loss(struct job *job, uint32_t limit)
{
	if (job->spec.on_lost != ON_LOST_RESTART || job->spec.always ||
	    job->attempt <= job->losses.last_attempt)
		return;
	job->losses.count++;
	job->losses.last_attempt = job->is_step_view ? job->last_attempt : job->attempt;
	job->losses.limit_reached = limit > 0 && job->losses.count >= limit;
}

bool job_restarts_when_lost(const struct job *job)
{
	return job->spec.on_lost == ON_LOST_RESTART && !job->losses.limit_reached;
}

bool job_restarts_after_shortage(const struct job *job)
{
	return job->spec.on_lost == ON_LOST_RESTART && job_shortages_allow_restart(job->shortages);
}

static void fail_lost_job(struct job *job, const char *reason, uint64_t stamp_us)
{
	job_fail(job, reason, stamp_us);
	if (job->losses.limit_reached)
		job_explain(job, "lost %u attempt%s (max_lost_attempts): %.80s", job->losses.count,
			    job->losses.count == 1 ? "" : "s", reason);
}

/* A task only ends; gang.c then requeues its job. */
static bool is_being_requeued(const struct job *job)
{
	return job->state == JOB_ABORTING && !job->is_step_view && (job->requeue || job->preempted);
}

void job_finish_requeue(struct job *job)
{
	const uint32_t failed_tries = job->preempted ? job->failed_tries : 0;
	const char *reason =
		job->preempted ? end_reason_wire_text(END_REASON_PREEMPTED) : "requeued";
	const bool stops = !job->requeue; /* it was preempted, and must wait for its user */

	job->requeue = false;
	job_transition(job, JOB_ABORTED);
	job_retry(job);
	job->failed_tries = failed_tries;
	set_reason(job, reason);
	if (stops)
		job_stop(job);
}

void job_mark_lost(struct job *job, enum job_loss loss, const char *reason, uint64_t stamp_us,
		   struct buffer *scratch)
{
	bool elsewhere = job_step_has_own_placement(job, job->step) &&
			 !id_equal(job->worker, job->workdir_worker);
	bool workdir_lost = loss == JOB_LOSS_WORKER && !elsewhere;

	must(reason[0] != '\0');
	if (job->spec.always && stamp_us >= job->assigned_us + ALWAYS_STEADY_US)
		job->failed_tries = 0;
	if (job->state == JOB_CANCELLING) {
		job_force_cancel(job, reason, stamp_us);
	} else if (is_being_requeued(job)) {
		if (workdir_lost)
			job_reset_steps(job, scratch);
		release_unused_workdir(job);
		job_finish_requeue(job);
	} else if (job->state == JOB_ABORTING) {
		end_job(job, JOB_ABORTED, reason, stamp_us);
	} else if (!job_restarts_when_lost(job)) {
		fail_lost_job(job, reason, stamp_us);
	} else {
		if (workdir_lost && !job->is_step_view)
			job_reset_steps(job, scratch);
		release_unused_workdir(job);
		if (job_state_is_assigned(job->state))
			unassign(job, job->state == JOB_STOPPING ? JOB_STOPPED : JOB_QUEUED);
		set_reason(job, reason);
	}
	if (workdir_lost && job->is_step_view) {
		/* The restart has to wait until the other parallel steps have ended. */
		job->restart_pending = job->state != JOB_CANCELLED;
	} else if (workdir_lost && job_state_is_ended(job->state)) {
		job->workdir_worker = id_none;
		job->workdir_attempt = 0;
	}
}

void job_mark_drained(struct job *job, const struct attempt_report *report, const char *reason,
		      uint64_t stamp_us, struct buffer *scratch)
{
	job->was_drained = true;
	if (!job_restarts_when_lost(job))
		record_step_result(job, report, scratch);
	/* A leave may yet be refused. If it is not, the job loses its workdir with the worker. */
	const enum job_loss loss =
		report->end_reason == END_REASON_LEFT ? JOB_LOSS_ATTEMPT : JOB_LOSS_WORKER;

	job_mark_lost(job, loss, reason, stamp_us, scratch);
}

/* Exponential backoff, capped at STEP_BACKOFF_MAX_MS. */
uint64_t job_retry_backoff_us(const struct job *job)
{
	uint32_t first_ms = job_spec_step(&job->spec, job->step).backoff_ms;

	must(job->failed_tries > 0);
	return backoff_nth(first_ms, job->failed_tries - 1, STEP_BACKOFF_MAX_MS) * UINT64_C(1000);
}

static bool waits_after_shortage(const struct job *job)
{
	return job->end_reason == END_REASON_SHORTAGE && !job->is_step_view;
}

bool job_has_start_delay(const struct job *job)
{
	return job->failed_tries > 0 || waits_after_shortage(job);
}

bool job_waits_for_neighbours(const struct job *job)
{
	return waits_after_shortage(job) && job->shortages.lone_count == 0 &&
	       !job_spec_is_gang(&job->spec);
}

uint64_t job_start_delay_us(const struct job *job)
{
	if (job->spec.always)
		return always_delay_us(job);
	if (job_waits_for_neighbours(job))
		return job_shortages_longest_delay_us(job->shortages);
	return waits_after_shortage(job) ? job_shortages_least_delay_us(job->shortages)
					 : job_retry_backoff_us(job);
}

bool job_retry_may_move(const struct job *job)
{
	if (job->spec.affinity[0])
		return false;
	return !job_has_shared_workdir(job) || job_step_has_own_placement(job, job->step);
}

struct id job_failed_worker(const struct job *job)
{
	struct past_attempt attempts[ATTEMPT_HISTORY_MAX];
	struct id worker = id_none;
	uint32_t number = 0;

	for (uint32_t i = attempt_history_list(job->history, attempts); i-- > 0;) {
		if (attempts[i].step != job->step && !job_spec_is_gang(&job->spec))
			continue;
		if (attempts[i].number < number)
			break;
		number = attempts[i].number;
		if (cause_rule(attempts[i].cause)->uses_retry)
			worker = attempts[i].worker;
	}
	return worker;
}

uint64_t job_started_us(const struct job *job)
{
	struct past_attempt attempts[ATTEMPT_HISTORY_MAX];
	const uint32_t count = attempt_history_list(job->history, attempts);

	/* The tasks of a multi-node job share a number. */
	for (uint32_t i = count; i > 0 && attempts[i - 1].number == attempts[count - 1].number; i--)
		if (attempt_was_interrupted(&attempts[i - 1]))
			return attempts[i - 1].started_us;
	return job->started_us;
}

uint64_t job_ended_us(const struct job *job)
{
	return job->real_end_us ? job->real_end_us : job->ended_us;
}

uint64_t job_ran_until_us(const struct job *job)
{
	struct past_attempt attempts[ATTEMPT_HISTORY_MAX];
	uint64_t end_us = 0;

	if (!job_state_is_ended(job->state))
		return 0;
	for (uint32_t i = attempt_history_list(job->history, attempts); i-- > 0;)
		end_us = MAX(end_us, attempts[i].ended_us);
	return end_us + SECOND_US <= job_ended_us(job) ? end_us : 0;
}

void job_spare_last_retry(struct job *job)
{
	const uint32_t retries = job_spec_step(&job->spec, job->step).retries;

	if (retries > 0 && job->failed_tries == retries && job->spec.on_lost == ON_LOST_RESTART &&
	    job->attempt - job->failed_tries <= JOB_FREE_TRIALS_MAX)
		job->failed_tries--;
}

static const char *limit_note(enum attempt_cause cause)
{
	if (cause == ATTEMPT_TIMEOUT)
		return " (timeout)";
	if (cause == ATTEMPT_CHECK_FAILED)
		return " (its check kept failing)";
	return cause == ATTEMPT_OUT_OF_MEMORY ? " (out of memory)" : "";
}

/* A task or a parallel step is scheduled only for a retry, so it waits only for a slot. */
static void requeue_after_shortage(struct job *job, const char *reason)
{
	if (job->state == JOB_STOPPING)
		unassign(job, JOB_STOPPED);
	else if (job_shortages_least_delay_us(job->shortages) > 0 && !job->is_step_view)
		unassign(job, JOB_SCHEDULED);
	else
		unassign(job, JOB_QUEUED);
	job_set_reason(job, END_REASON_SHORTAGE, reason);
}

/* Handle a failed step. Returns true if the retry starts at once on the same worker. */
static bool retry_or_fail_step(struct job *job, const struct attempt_report *report,
			       uint64_t stamp_us)
{
	const enum attempt_cause cause =
		job->state == JOB_ABORTING
			? ATTEMPT_ABORTED
			: cause_of_failure(report->end_reason, report->code, report->signal);
	struct job_step step = job_spec_step(&job->spec, job->step);
	char label[STEP_LABEL_MAX];

	if (report->end_reason == END_REASON_SHORTAGE) {
		job->shortages.count++;
		job->shortages.lone_count += job->ran_alone;
	}
	if (cause == ATTEMPT_SHORTAGE && job_restarts_after_shortage(job)) {
		requeue_after_shortage(job, report->reason);
		return false;
	}
	if (job->failed_trial && !job_spec_is_gang(&job->spec))
		job_spare_last_retry(job);
	if (!cause_rule(cause)->uses_retry || job->failed_tries >= step.retries ||
	    job_spec_is_gang(&job->spec)) {
		end_job(job, job->state == JOB_ABORTING ? JOB_ABORTED : JOB_FAILED, "", stamp_us);
		job_set_reason(job, report->end_reason, report->reason);
		return false;
	}
	job->failed_tries++;
	job_explain(job, "try %u of %llu%s%s ended with code %d%s", job->failed_tries,
		    step.retries + 1ull, job_has_shared_workdir(job) ? " of step " : "",
		    job_has_shared_workdir(job) ? job_step_label(job, job->step, label) : "",
		    job->exit_code, limit_note(cause));
	if (job->state == JOB_STOPPING) {
		unassign(job, JOB_STOPPED);
	} else if (job_retry_backoff_us(job) > 0) {
		unassign(job, JOB_SCHEDULED);
	} else if (job_retry_may_move(job)) {
		unassign(job, JOB_QUEUED);
	} else {
		job->attempt = next_attempt_number(job);
		job->assigned_us = stamp_us;
		return true;
	}
	return false;
}

/* A parallel block always goes through the queue, because each of its steps needs a slot. */
bool job_advance(struct job *job, uint32_t from_step, const char *reason, uint64_t stamp_us)
{
	uint32_t next = job_next_step(job, from_step);
	char label[STEP_LABEL_MAX];

	if (next == job_spec_step_count(&job->spec)) {
		end_after_last_step(job, reason, stamp_us);
		return false;
	}
	job->step = next;
	job->failed_tries = 0;
	job->rejections = 0;
	job_step_label(job, next, label);
	bool pause = job_spec_step(&job->spec, next).pause_before;
	if (job->state == JOB_ABORTING) {
		end_job(job, JOB_ABORTED, "", stamp_us);
		job_explain(job, "aborted before step %s", label);
	} else if (job->state == JOB_STOPPING || pause) {
		pause = job->state != JOB_STOPPING;
		unassign(job, JOB_STOPPED);
		job_explain(job, "%s before step %s: witan job resume %.8s",
			    pause ? "paused" : "stopped", label, id_text(job->id).s);
	} else if (id_is_none(job->worker) || !id_equal(job->worker, job->workdir_worker) ||
		   job_step_has_own_placement(job, next) || job_in_parallel_block(job)) {
		unassign(job, JOB_QUEUED);
		job_explain(job, "continuing with step %s", label);
	} else {
		job->assigned_us = stamp_us;
		set_reason(job, "");
		return true;
	}
	return false;
}

static void start_again_after(struct job *job, const struct attempt_report *report)
{
	const uint64_t ended_us = MAX(report->ended_wall_us, report->started_wall_us);
	const uint64_t ran_us = ended_us - report->started_wall_us;
	/* A check needs about this long to end an attempt that has never worked. */
	const uint64_t unhealthy_us = report->end_reason == END_REASON_CHECK_FAILED
					      ? CHECK_STARTUP_MS * UINT64_C(2000)
					      : 0;
	char reason[JOB_REASON_MAX];
	const int len =
		snprintf(reason, sizeof(reason), "attempt %u ended with code %d%s%s", job->attempt,
			 report->code, report->reason[0] ? ": " : "", report->reason);

	job_start_again(job, ran_us - MIN(ran_us, unhealthy_us),
			(size_t)len < sizeof(reason) ? reason : report->reason);
}

/* Everything but the step's result. Only a job that is no view needs `scratch`. */
static bool apply_report(struct job *job, const struct attempt_report *report, uint64_t stamp_us,
			 struct buffer *scratch)
{
	must(attempt_equal(report->attempt, job_attempt(job)));
	must(report->kind == REPORT_ENDED);
	job->exit_code = report->code;
	job->signal = report->signal;
	job->started_us = report->started_wall_us;
	job->out_size = report->out_size;
	job->err_size = report->err_size;
	job->out_tail = report->out_tail;
	job->err_tail = report->err_tail;
	output_verdict_add_attempt(job, report->gaps, report->code == 0 && report->signal == 0);
	job->usage.cpu_us += report->usage.cpu_us;
	job->usage.peak_memory = MAX(job->usage.peak_memory, report->usage.peak_memory);
	/* Keep the reason: it names the user who cancelled. */
	if (job->state == JOB_CANCELLING) {
		job_transition(job, JOB_CANCELLED);
		job->ended_us = stamp_us;
		return false;
	}
	if (is_being_requeued(job)) {
		/* Without any progress, the job need not return to this worker. */
		if (job->preempted && job_has_shared_workdir(job) &&
		    job->step + job->failed_tries == 0)
			job_reset_steps(job, scratch);
		job_finish_requeue(job);
		return false;
	}
	if (job->spec.always) {
		start_again_after(job, report);
		return false;
	}
	if (report->code != 0 || report->signal != 0)
		return retry_or_fail_step(job, report, stamp_us);
	if (job->is_step_view) {
		end_job(job, JOB_EXECUTED, report->reason, stamp_us);
		return false;
	}
	return job_advance(job, job->step + 1, report->reason, stamp_us);
}

bool job_finish_attempt(struct job *job, const struct attempt_report *report, uint64_t stamp_us,
			struct buffer *scratch)
{
	record_step_result(job, report, scratch);
	return apply_report(job, report, stamp_us, scratch);
}

struct step_result job_finish_task(struct job *view, const struct attempt_report *report,
				   uint64_t stamp_us)
{
	const struct step_result result = step_result_of(view, report);

	must(view->is_step_view);
	(void)apply_report(view, report, stamp_us, NULL);
	return result;
}

void job_complete_array(struct job *job, uint64_t stamp_us)
{
	must(job_is_array(job));
	end_successfully(job, "", stamp_us);
	job->exit_code = 0; /* it may have failed before a retry */
}

void job_fail(struct job *job, const char *reason, uint64_t stamp_us)
{
	must(reason[0] != '\0');
	end_job(job, JOB_FAILED, reason, stamp_us);
	job->exit_code = EXIT_RUN_FAILED;
}

void job_cancel(struct job *job, const char *reason, uint64_t stamp_us)
{
	if (job_state_is_assigned(job->state)) {
		job_transition(job, JOB_CANCELLING);
		set_reason(job, reason);
	} else {
		end_job(job, JOB_CANCELLED, reason, stamp_us);
	}
}

void job_cancel_for(struct job *job, enum end_reason reason, const char *text, uint64_t stamp_us)
{
	end_job(job, JOB_CANCELLED, "", stamp_us);
	job_set_reason(job, reason, text);
}

void job_force_cancel(struct job *job, const char *reason, uint64_t stamp_us)
{
	must(job->state == JOB_CANCELLING);
	end_job(job, JOB_CANCELLED, reason, stamp_us);
}

/* --- operator actions --- */

bool job_is_being_preempted(const struct job *job)
{
	return job->state == JOB_ABORTING && job->preempted;
}

enum job_state job_state_for_actions(const struct job *job)
{
	if (!job_is_being_preempted(job))
		return job->state;
	return job->requeue ? JOB_EXECUTING : JOB_STOPPING;
}

void job_stop(struct job *job)
{
	if (job->state == JOB_EXECUTING) {
		job_transition(job, JOB_STOPPING);
		return;
	}
	job_transition(job, JOB_STOPPED);
	job_explain(job, "stopped: witan job resume %.8s", id_text(job->id).s);
}

void job_abort(struct job *job)
{
	job_transition(job, JOB_ABORTING);
}

void job_resume(struct job *job)
{
	if (job->state == JOB_STOPPING) {
		job_transition(job, JOB_EXECUTING);
		return;
	}
	if (job->failed_tries > 0 || job->shortages.count > 0)
		job->due_us = 0; /* resuming skips the rest of the backoff */
	if (job_must_wait(job)) {
		job_transition(job, JOB_PENDING);
		set_reason(job, "");
		return;
	}
	job_transition(job, job->due_us ? JOB_SCHEDULED : JOB_QUEUED);
	if (job->due_us)
		set_scheduled_reason(job);
	else
		set_reason(job, "resumed");
}

void job_retry(struct job *job)
{
	unassign(job, JOB_QUEUED);
	job->failed_tries = 0;
	job->rejections = 0;
	job->ended_us = 0;
	job->results_kept_until_us = 0;
	set_reason(job, "retried");
	/* An array can fail while it waits, if all its elements are cancelled. */
	if (job_is_array(job) && (job_must_wait(job) || job->due_us)) {
		job_stop(job);
		job_resume(job);
	}
}

void job_archive(struct job *job)
{
	job->archived_unsuccessful = !job_succeeded(job);
	job->archived_state = job->archived_unsuccessful ? job->state : JOB_NONE;
	job_transition(job, JOB_DONE);
}

void job_advance_idle(struct job *job, uint32_t from_step, uint64_t stamp_us)
{
	bool in_backoff = job->failed_tries > 0;
	uint32_t next = job_next_step(job, from_step);

	job->failed_tries = 0;
	if (in_backoff)
		job->due_us = 0;
	if (next < job_spec_step_count(&job->spec)) {
		job->step = next;
		if (in_backoff && job->state == JOB_SCHEDULED)
			job_transition(job, JOB_QUEUED);
		if (job->state == JOB_QUEUED && job_spec_step(&job->spec, next).pause_before) {
			job_transition(job, JOB_STOPPED);
			set_paused_reason(job);
		}
		return;
	}
	job->exit_code = 0;
	job->signal = 0;
	end_after_last_step(job, "the remaining steps were skipped", stamp_us);
}

const char *job_skip_check(enum step_state state, bool running)
{
	if (state == STEP_SKIPPED)
		return "";
	if (state == STEP_SUCCEEDED)
		return "this step has already succeeded";
	return running ? "this step is running; end it with `witan job abort` first" : NULL;
}

const char *job_skip(struct job *job, uint32_t step, uint64_t stamp_us, struct buffer *scratch)
{
	struct step_result result = step_results_at(job->step_results, step);

	must(step < job_spec_step_count(&job->spec));
	const char *reason = job_skip_check(result.state,
					    step == job->step && job_state_is_assigned(job->state));
	if (reason)
		return reason[0] ? reason : NULL;
	result.state = STEP_SKIPPED;
	job->step_results = step_results_set(job->step_results, step, &result, scratch);
	if (step == job->step)
		job_advance_idle(job, step, stamp_us);
	return NULL;
}
