#include "sched/job/parallel_steps.h"

#include <stdio.h>
#include <string.h>

#include "core/base/must.h"

enum { PARALLEL_STEP_FIELDS = 9 };

/* --- bytes: [anew, strand, strand…] --- */

static struct parallel_step decode_step(struct unpack *u)
{
	struct parallel_step member = {0};
	uint32_t n = unpack_array(u, PARALLEL_STEP_FIELDS), state;

	member.step = unpack_u32(u);
	state = unpack_u32(u);
	member.attempt = unpack_u32(u);
	member.worker = unpack_id(u);
	member.worker_boot = unpack_u64(u);
	member.rejections = unpack_u32(u);
	member.assigned_us = unpack_u64(u);
	member.failed_tries = unpack_u32(u);
	member.due_us = unpack_u64(u);
	if (unpack_err(u) == OK)
		unpack_skip(u, n - PARALLEL_STEP_FIELDS);
	if (member.step >= STEPS_MAX || state == JOB_NONE || state >= JOB_STATE_COUNT)
		unpack_fail(u, ERR_MALFORMED);
	if (unpack_err(u) != OK)
		return (struct parallel_step){0};
	member.state = (enum job_state)state;
	if (job_state_is_assigned(member.state) &&
	    (member.attempt == 0 || id_is_none(member.worker)))
		unpack_fail(u, ERR_MALFORMED);
	if (member.state == JOB_SCHEDULED && (member.failed_tries == 0 || member.due_us == 0))
		unpack_fail(u, ERR_MALFORMED);
	return member;
}

struct bytes parallel_steps_decode(struct unpack *u, bool *restart_pending)
{
	struct bytes start = u->remaining;
	uint32_t n = unpack_array(u, 0), min_step = 0;

	if (n > STEPS_MAX + 1)
		unpack_fail(u, ERR_TOO_BIG);
	*restart_pending = n > 0 && unpack_bool(u);
	for (uint32_t i = 1; i < n && unpack_err(u) == OK; i++) {
		struct parallel_step member = decode_step(u);

		if (member.step < min_step)
			unpack_fail(u, ERR_MALFORMED);
		min_step = member.step + 1;
	}
	if (n == 1)
		unpack_fail(u, ERR_MALFORMED);
	if (unpack_err(u) != OK || n == 0)
		return (struct bytes){0};
	start.len -= u->remaining.len;
	return start;
}

static struct bytes parallel_steps_encode(bool restart_pending, const struct parallel_step *steps,
					  uint32_t n, struct buffer *out)
{
	struct pack p;

	buffer_clear(out);
	pack_init(&p, out);
	pack_array(&p, n + 1);
	pack_bool(&p, restart_pending);
	for (uint32_t i = 0; i < n; i++) {
		const struct parallel_step *member = &steps[i];

		pack_array(&p, PARALLEL_STEP_FIELDS);
		pack_u64(&p, member->step);
		pack_u64(&p, member->state);
		pack_u64(&p, member->attempt);
		pack_id(&p, member->worker);
		pack_u64(&p, member->worker_boot);
		pack_u64(&p, member->rejections);
		pack_u64(&p, member->assigned_us);
		pack_u64(&p, member->failed_tries);
		pack_u64(&p, member->due_us);
	}
	must(pack_err(&p) == OK);
	return buffer_bytes(out);
}

bool parallel_steps_find(struct bytes encoded, uint32_t step, struct parallel_step *out)
{
	struct parallel_step member = {.step = step + 1};
	struct unpack u;
	uint32_t n;

	if (encoded.len == 0)
		return false;
	unpack_init(&u, encoded);
	n = unpack_array(&u, 2);
	(void)unpack_bool(&u);
	for (uint32_t i = 1; i < n && member.step != step; i++)
		member = decode_step(&u);
	if (member.step == step)
		*out = member;
	return member.step == step;
}

/* --- which steps --- */

/* The first behind the block that the job is in. */
static uint32_t block_end(const struct job *job)
{
	return job_spec_block_end(&job->spec, job->step);
}

uint32_t parallel_steps_list(const struct job *job, struct parallel_step out[STEPS_MAX])
{
	uint32_t n = 0, end;
	struct unpack u;

	if (job->parallel_steps.len > 0) {
		unpack_init(&u, job->parallel_steps);
		n = unpack_array(&u, 2) - 1;
		(void)unpack_bool(&u);
		for (uint32_t i = 0; i < n; i++)
			out[i] = decode_step(&u);
		must(unpack_err(&u) == OK); /* parallel_steps_decode has read them all */
		return n;
	}
	end = block_end(job);
	for (uint32_t i = job->step; i < end; i++)
		if (step_results_at(job->step_results, i).state != STEP_SKIPPED)
			out[n++] = (struct parallel_step){.step = i, .state = JOB_QUEUED};
	return n;
}

bool job_in_parallel_block(const struct job *job)
{
	uint32_t count = 0, end;

	if (job->spec.steps.len == 0 || job->is_step_view)
		return false;
	if (job->parallel_steps.len > 0)
		return true;
	end = block_end(job);
	for (uint32_t i = job->step; i < end; i++)
		count += step_results_at(job->step_results, i).state != STEP_SKIPPED;
	return count > 1;
}

bool parallel_sibling_uses_workdir(const struct job *job)
{
	struct parallel_step steps[STEPS_MAX];
	uint32_t n = job->is_step_view && job->parallel_steps.len > 0
			     ? parallel_steps_list(job, steps)
			     : 0;

	for (uint32_t i = 0; i < n; i++)
		if (steps[i].step != job->step && job_state_is_assigned(steps[i].state) &&
		    steps[i].attempt >= job->workdir_attempt &&
		    id_equal(steps[i].worker, job->workdir_worker))
			return true;
	return false;
}

/* --- the whole --- */

/* By what its strands are: the first that applies. EXECUTED: each ended well. */
static enum job_state aggregate_state(enum job_state previous, const struct parallel_step *steps,
				      uint32_t n)
{
	uint32_t counts[JOB_STATE_COUNT] = {0};
	bool aborting = previous == JOB_ABORTING || previous == JOB_ABORTED;

	for (uint32_t i = 0; i < n; i++)
		counts[steps[i].state]++;
	if (counts[JOB_CANCELLING])
		return JOB_CANCELLING;
	if (counts[JOB_ABORTING])
		return JOB_ABORTING;
	if (counts[JOB_STOPPING])
		return JOB_STOPPING;
	if (counts[JOB_CANCELLED])
		return JOB_CANCELLED;
	if (counts[JOB_ABORTED] || (aborting && counts[JOB_STOPPED] + counts[JOB_FAILED]))
		return JOB_ABORTED;
	if (counts[JOB_FAILED] &&
	    counts[JOB_EXECUTING] + counts[JOB_QUEUED] + counts[JOB_SCHEDULED])
		return JOB_FAILING;
	if (counts[JOB_EXECUTING])
		return JOB_EXECUTING;
	if (counts[JOB_STOPPED])
		return JOB_STOPPED;
	if (counts[JOB_QUEUED])
		return JOB_QUEUED;
	if (counts[JOB_SCHEDULED])
		return JOB_SCHEDULED;
	return counts[JOB_FAILED] ? JOB_FAILED : JOB_EXECUTED;
}

/* Nothing begins any more until the others have ended. */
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

/* Its directory is lost, and nothing of it runs any more. */
static void restart_after_workdir_loss(struct job *job, uint64_t stamp_us,
				       struct parallel_buffers buffers)
{
	bool aborting = job->state == JOB_ABORTING;

	if (aborting || job->spec.on_lost != ON_LOST_RESTART) {
		job->parallel_steps =
			(struct bytes){0}; /* a retry begins anew, when somebody wants it */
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

/* Whatever waits says why. */
static void set_wait_reason(struct job *job, const struct parallel_step *steps, uint32_t n)
{
	char text[STEP_LABEL_MAX];
	uint32_t i = 0;

	if (job->state == JOB_STOPPED)
		snprintf(job->reason, sizeof(job->reason), "stopped: witan job resume %.8s",
			 id_text(job->id).s);
	if (job->state != JOB_SCHEDULED)
		return;
	while (i < n && steps[i].state != JOB_SCHEDULED)
		i++;
	must(i < n);
	snprintf(job->reason, sizeof(job->reason), "try %u of %u of step %s failed",
		 steps[i].failed_tries, job_spec_step(&job->spec, steps[i].step).retries + 1,
		 job_step_label(job, steps[i].step, text));
}

/* The whole follows its strands. */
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
	state = aggregate_state(job->state, steps, n);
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
		(void)job_advance(job, block_end(job), reason, stamp_us);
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

/* --- one of them --- */

void parallel_view_step(struct job *job, const struct parallel_step *member)
{
	must(!job->is_step_view);
	job->is_step_view = true;
	job->last_attempt = job->attempt;
	job->step = member->step;
	job->state = member->state;
	job->attempt = member->attempt;
	job->worker = member->worker;
	job->worker_boot = member->worker_boot;
	job->rejections = member->rejections;
	job->assigned_us = member->assigned_us;
	job->failed_tries = member->failed_tries;
	job->due_us = member->due_us;
}

bool parallel_select_step(struct job *job, uint32_t step)
{
	struct parallel_step steps[STEPS_MAX];
	uint32_t n = parallel_steps_list(job, steps), i = 0;

	while (i < n && steps[i].step != step)
		i++;
	if (i < n)
		parallel_view_step(job, &steps[i]);
	return i < n;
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
	memcpy(job->reason, view->reason, sizeof(job->reason));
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
	job->step_results = view->step_results;
	job->workdir_worker = view->workdir_worker;
	job->workdir_attempt = view->workdir_attempt;
	job->restart_pending = view->restart_pending;
	if (!failed) /* the first that failed says why the job did */
		copy_result(job, view);
	update_job_from_steps(job, steps, n, stamp_us, buffers);
	if (job->state == JOB_EXECUTED || job->state == JOB_DONE)
		job->step = view->step; /* whose result it has */
}

/* --- a person's acts --- */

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
							      [JOB_ACTION_RETRY] = "tried again"};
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
		snprintf(job->reason, sizeof(job->reason), "%s", reasons[action]);
	update_job_from_steps(job, steps, n, stamp_us, buffers);
}

const char *parallel_skip_step(struct job *job, uint32_t step, uint64_t stamp_us,
			       struct parallel_buffers buffers)
{
	struct step_result result = step_results_at(job->step_results, step);
	struct parallel_step steps[STEPS_MAX];
	uint32_t n = parallel_steps_list(job, steps), index = 0, succeeded = 0;
	const char *reason;

	must(job->parallel_steps.len > 0);
	while (index < n && steps[index].step != step)
		index++;
	reason = job_skip_check(result.state,
				index < n && job_state_is_assigned(steps[index].state));
	if (reason)
		return reason[0] ? reason : NULL;
	result.state = STEP_SKIPPED;
	job->step_results =
		step_results_set(job->step_results, step, &result, buffers.step_results);
	if (index == n)
		return NULL; /* one that is still to come */
	n--;
	memmove(&steps[index], &steps[index + 1], (n - index) * sizeof(*steps));
	for (uint32_t i = 0; i < n; i++)
		succeeded += steps[i].state == JOB_EXECUTED;
	if (succeeded < n) {
		update_job_from_steps(job, steps, n, stamp_us, buffers);
		return NULL;
	}
	job->parallel_steps = (struct bytes){0};
	if (job->state == JOB_SCHEDULED)
		job_transition(job, JOB_QUEUED);
	job_advance_idle(job, block_end(job), stamp_us);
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

/* --- a record's --- */

bool parallel_block_is_valid(const struct job *job)
{
	struct parallel_step steps[STEPS_MAX];
	uint32_t n, end, assigned = 0;

	if (job->parallel_steps.len == 0)
		return true;
	n = parallel_steps_list(job, steps);
	end = block_end(job);
	for (uint32_t i = 0; i < n; i++) {
		if (steps[i].step < job->step || steps[i].step >= end ||
		    steps[i].attempt > job->attempt)
			return false;
		assigned += job_state_is_assigned(steps[i].state);
	}
	return job->state != JOB_EXECUTED && aggregate_state(job->state, steps, n) == job->state &&
	       (assigned > 0 || !job->restart_pending);
}
