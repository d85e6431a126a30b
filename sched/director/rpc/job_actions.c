/* Request handlers for operator actions on a job: cancel, stop, abort, resume, retry, skip,
 * archive and requeue. A request to set takes the same path, and ends in job_set.c. */
#include "sched/director/rpc/job_actions.h"

#include <stdio.h>
#include <string.h>

#include "core/base/must.h"
#include "core/base/text.h"
#include "sched/director/control/access/authorize.h"
#include "sched/director/control/arrays/arrays.h"
#include "sched/director/control/context.h"
#include "sched/director/control/jobs/deferred_actions.h"
#include "sched/director/control/jobs/job_lookup.h"
#include "sched/director/control/jobs/steps.h"
#include "sched/director/control/limits/limit_checks.h"
#include "sched/director/control/queue/wait_reason.h"
#include "sched/director/control/reply.h"
#include "sched/director/control/results/checkpoint_loss.h"
#include "sched/director/control/results/checkpoint_resume.h"
#include "sched/director/control/workers/announce.h"
#include "sched/director/control/workers/leases.h"
#include "sched/director/control/workers/worker_command.h"
#include "sched/director/rpc/job_change.h"
#include "sched/director/rpc/job_set.h"
#include "sched/shared/api/jobs.h"
#include "sched/shared/job/gang.h"

static void commit_with_warning(struct director *d, const struct job_entry *entry,
				const struct job *job, const char *action, const char *warning,
				bool is_retry, const struct reply_target *reply)
{
	struct pending_batch *batch = job_change_stage(d, entry, job);

	pending_batch_on_commit(batch, &(struct commit_action){.kind = ON_COMMIT_REPLY_OK,
							       .reply = *reply,
							       .subject = job->id,
							       .warning = warning,
							       .is_retry = is_retry});
	txn_end_attempts_on_commit(batch, entry);
	job_change_audit(d, batch, job, action, reply);
}

static void commit_action(struct director *d, const struct job_entry *entry, const struct job *job,
			  const char *action, const struct reply_target *reply)
{
	commit_with_warning(d, entry, job, action, NULL, false, reply);
}

static bool is_running_gang(const struct job *job)
{
	return job_spec_is_gang(&job->spec) && job->parallel_steps.len > 0;
}

/* --- Cancel --- */

/* An attempt with on_lost = hold outlives its lease. If its worker never returns, only a second
 * cancel ends the job. */
static bool may_abandon(const struct director *d, const struct job_entry *entry)
{
	return entry->state == JOB_CANCELLING && job_entry_is_unknown(entry) && entry->worker &&
	       d->now_us >= leases_attempt_expiry_us(d, entry);
}

/* Cancel a job that is already cancelling: resend the command for each attempt, or abandon it.
 * Returns true if `job` changed. */
static bool repeat_cancel(struct director *d, const struct job_entry *entry, struct job *job)
{
	bool abandoned = false;

	for (entry = entry->next_step ? entry->next_step : entry; entry; entry = entry->next_step) {
		if (!may_abandon(d, entry)) {
			worker_command_cancel(d, entry);
			continue;
		}
		abandoned = true;
		if (is_running_gang(job))
			gang_force_cancel_task(job, entry->step, txn_stamp(d), txn_step_buffers(d));
		else if (entry->parent)
			parallel_force_cancel_step(job, entry->step, txn_stamp(d),
						   txn_step_buffers(d));
		else
			job_force_cancel(job, "", txn_stamp(d));
		job_explain(job, "cancelled; its worker never came back");
	}
	return abandoned;
}

/* Only sets a flag. A turn then cancels the elements, on this director or the next. */
static void cancel_array(struct director *d, const struct job_entry *entry, struct job *job,
			 const struct reply_target *reply)
{
	must(job_is_array(job));
	if (job->progress.cancelled) {
		reply_ok(reply, d->outbox);
		return;
	}
	job->progress.cancelled = true;
	commit_action(d, entry, job, "cancel", reply);
}

static void run_cancel(struct director *d, const struct job_entry *entry, struct job *job,
		       const struct reply_target *reply)
{
	char reason[JOB_REASON_MAX];
	const bool already_cancelling = job->state == JOB_CANCELLING;

	if (job->state == JOB_CANCELLED ||
	    (job->state == JOB_CANCELLING && !repeat_cancel(d, entry, job))) {
		reply_ok(reply, d->outbox);
		return;
	}
	if (!already_cancelling && job_action_check(JOB_ACTION_CANCEL, job->state)) {
		reply_conflict(d, reply, job_action_check(JOB_ACTION_CANCEL, job->state));
		return;
	}
	if (job_is_array(job) && !job_state_is_ended(job->state)) {
		cancel_array(d, entry, job, reply);
		return;
	}
	snprintf(reason, sizeof(reason), "cancelled by %s",
		 principal_text(reply->caller.uid, reply->caller.name).s);
	if (!already_cancelling)
		steps_cancel_job(d, job, reason);
	commit_action(d, entry, job, "cancel", reply);
}

/* --- Other actions. Functions that return a string return NULL or an error message. --- */

/* Resolve a step's name or 1-based number; "" is the current step. Returns the step count if
 * there is no match. */
static uint32_t find_step(const struct job *job, const char *name)
{
	uint32_t count = job_spec_step_count(&job->spec), number;

	if (!name[0])
		return job->step;
	for (uint32_t i = 0; i < count; i++) {
		struct job_step step = job_spec_step(&job->spec, i);

		if (strcmp(step.name, name) == 0)
			return i;
	}
	return text_to_u32(name, &number) == OK && number > 0 && number <= count ? number - 1
										 : count;
}

static const char *skip_step(struct director *d, struct job *job, const char *name)
{
	uint32_t step = find_step(job, name);

	if (step == job_spec_step_count(&job->spec))
		return "the job has no such step: see `witan job show`";
	if (job->parallel_steps.len == 0)
		return job_skip(job, step, txn_stamp(d), &d->scratch.step_results);
	if (!name[0])
		return "the job has parallel steps in progress; specify which step to skip";
	return parallel_skip_step(job, step, txn_stamp(d), txn_step_buffers(d));
}

static const char *check_array_action(const struct director *d, const struct job_entry *entry,
				      const struct job *job, enum job_action action)
{
	const bool active = !job_state_is_ended(job->state);

	if (!job_is_array(job))
		return NULL;
	if (action == JOB_ACTION_SKIP || (action == JOB_ACTION_ABORT && active))
		return "cannot abort or skip an array; stop or cancel it as a whole, or name one "
		       "element as ID.INDEX";
	if (action == JOB_ACTION_RETRY && active && arrays_count_elements(d, entry, job).failed > 0)
		return "the array has not ended; retry it when it has, or retry one element now as "
		       "ID.INDEX";
	if (action != JOB_ACTION_RETRY || job->state != JOB_FAILED)
		return NULL;
	const struct array_counts counts = arrays_count_elements(d, entry, job);

	if (counts.failed + counts.waiting == 0)
		return "cancelled elements are not retried, and no other has failed; submit their "
		       "indexes again, or retry one as ID.INDEX";
	return NULL;
}

static bool is_cancelled_element(const struct job *job)
{
	return job->state == JOB_CANCELLED && job_is_element(job);
}

static const char *check_gang_action(const struct job *job, enum job_action action)
{
	if (action == JOB_ACTION_SKIP && job_spec_is_gang(&job->spec))
		return "the tasks of a multi-node job cannot be skipped";
	if (action != JOB_ACTION_ABORT && is_running_gang(job))
		return "a running multi-node job can only be aborted, requeued or cancelled";
	return NULL;
}

/* Once it has ended, another job may have taken its name. */
static const char *check_always_action(const struct job *job, enum job_action action)
{
	if (!job->spec.always || action == JOB_ACTION_CANCEL || action == JOB_ACTION_ARCHIVE)
		return NULL;
	return job_state_is_ended(job->state)
		       ? "a job with `always` is not retried; submit it again"
		       : "a job with `always` cannot be paused or ended that way; requeue or "
			 "cancel it";
}

/* An empty message means that the action is already in effect. That cannot be confirmed while the
 * worker is unreachable. */
static const char *check_action(const struct director *d, const struct job_entry *entry,
				const struct job *job, enum job_action action,
				char text[REASON_TEXT_MAX])
{
	const char *reason = check_array_action(d, entry, job, action);

	if (!reason)
		reason = check_always_action(job, action);
	if (reason)
		return reason;
	if (action == JOB_ACTION_RETRY && is_cancelled_element(job))
		return job_change_check_element(d, entry, action);
	if (action == JOB_ACTION_RESUME && entry->state == JOB_PENDING &&
	    job_index_in_stopped_array(&d->jobs, entry))
		return "its array is stopped; resume the whole array";
	if (action == JOB_ACTION_ABORT && job_state_for_actions(job) == JOB_ABORTING &&
	    job->requeue)
		return "the job is being requeued; use `witan job cancel` instead";
	reason = job_action_check(action, job_state_for_actions(job));
	if ((!reason || !reason[0]) && wait_reason_unreachable(d, entry, text))
		return text;
	if (!reason)
		reason = job_change_check_element(d, entry, action);
	return reason ? reason : check_gang_action(job, action);
}

static bool all_commands_have_ended(const struct job_entry *entry)
{
	for (entry = entry->next_step ? entry->next_step : entry; entry; entry = entry->next_step)
		if (job_state_is_assigned(entry->state) && !job_entry_command_has_ended(entry))
			return false;
	return true;
}

/* A requeue aborts a running job, which then queues itself again. It retries any other, and for
 * those the message is empty. */
static const char *check_requeue(const struct director *d, const struct job_entry *entry,
				 const struct job *job, char text[REASON_TEXT_MAX])
{
	if (job_is_array(job) || (job->parallel_steps.len > 0 && !is_running_gang(job)))
		return "cannot requeue a whole array or parallel steps; use `witan job retry`";
	if (!job_state_is_assigned(job->state))
		return "";
	if (wait_reason_unreachable(d, entry, text))
		return text;
	if (all_commands_have_ended(entry))
		return "its command has already ended; wait for the job, and use `witan job retry` "
		       "if it fails";
	return job->state == JOB_ABORTING ? NULL : job_action_check(JOB_ACTION_ABORT, job->state);
}

/* For an element that has ended. */
static void retry_element(struct director *d, struct job_view *view)
{
	const struct job_entry *entry = view->entry;
	const struct array_state *elements = job_index_parent_array(&d->jobs, entry);
	const struct job old = view->job;
	struct job *job = &view->job, array;

	must_ok(txn_read_job(d, elements->entry, &array));
	if (old.state != JOB_CANCELLED) {
		steps_replace_upload(d, job, &array.spec.exec_options.files.upload);
		steps_prepare_resize(d, job, &job->spec, &array.spec);
		steps_retry_job(d, job);
		elements_inherit_limits(job, &array);
		/* Parallel steps have states of their own, so they cannot await a turn. */
		job->awaits_turn = job->parallel_steps.len == 0 && job->attempt > 0;
		job->state = job->awaits_turn ? JOB_PENDING : job->state;
		return;
	}
	/* A cancelled job has given up its secrets and its workdir, so it starts over. */
	array.progress.rest_cancelled = false;
	elements_derive(d, elements, &array, old.array_index, view);
	view->entry = entry;
	job->submitted_us = old.submitted_us;
	job->attempt = old.attempt;
	job->history = old.history;
	job->usage = old.usage;
	job->has_own_priority = old.has_own_priority;
	job->has_own_timeout = old.has_own_timeout;
	job->spec.priority = old.spec.priority;
	job->spec.timeout_ms = old.spec.timeout_ms;
	elements_inherit_settings(job, &array);
}

/* The attempt is already being terminated. The action decides only what follows it. */
static void apply_during_preemption(struct job *job, enum job_action action)
{
	must(action == JOB_ACTION_STOP || action == JOB_ACTION_RESUME ||
	     action == JOB_ACTION_ABORT);
	job->requeue = action == JOB_ACTION_RESUME;
	if (action == JOB_ACTION_ABORT) {
		job->preempted = false;
		job_set_reason(job, END_REASON_NONE, "");
	}
}

static const char *apply_action(struct director *d, struct job_view *view,
				const struct job_action_request *args)
{
	struct job *job = &view->job;

	if (job_is_being_preempted(job) && args->action != JOB_ACTION_SKIP) {
		apply_during_preemption(job, args->action);
		return NULL;
	}
	if (is_running_gang(job)) {
		gang_terminate(job, JOB_ABORTING, txn_step_buffers(d));
		return NULL;
	}
	if (args->action == JOB_ACTION_SKIP)
		return skip_step(d, job, args->step);
	if (args->action == JOB_ACTION_RETRY) {
		if (job_is_element(job) && job_state_is_ended(job->state))
			retry_element(d, view);
		else
			steps_retry_job(d, job);
		/* An element is derived again, and so is cancelled again if its row is bad. */
		return job->state == JOB_CANCELLED
			       ? "the element's input cannot run, as `witan job show` explains; "
				 "correct it and submit it again"
			       : NULL;
	}
	if (job->parallel_steps.len > 0) {
		parallel_apply_action(job, args->action, txn_stamp(d), txn_step_buffers(d));
		return NULL;
	}
	switch (args->action) {
	case JOB_ACTION_STOP:
		/* It must not keep its share of --max-parallel. */
		if (job_is_element(job) && job->state == JOB_QUEUED)
			job->awaits_turn = true;
		job_stop(job);
		break;
	case JOB_ACTION_ABORT:
		job_abort(job);
		break;
	case JOB_ACTION_RESUME:
		job_resume(job);
		break;
	case JOB_ACTION_ARCHIVE:
		job_archive(job);
		break;
	case JOB_ACTION_RETRY:
	case JOB_ACTION_SKIP:
	case JOB_ACTION_CANCEL:
	case JOB_ACTION_COUNT:
		must(false); /* handled earlier */
	}
	return NULL;
}

static bool refuse_over_limit(struct director *d, const struct job_entry *entry, struct job *job,
			      const struct reply_target *reply)
{
	char text[RPC_ERROR_MAX];
	const uint8_t code = limit_checks_retry(d, entry, job, &reply->caller, text);

	if (code != EXIT_OK)
		reply_refuse(d, reply, code, text);
	return code != EXIT_OK;
}

static bool refuse_while_awaited(struct director *d, const struct job_entry *entry,
				 const struct reply_target *reply)
{
	const struct job_entry *step = job_entry_unreachable_step(entry);

	if (!step || !step->worker || !announce_awaits_worker(d, step->worker))
		return false;
	reply_refuse(d, reply, EXIT_NO_DIRECTOR, ERROR_WORKERS_AWAITED);
	return true;
}

/* What the action leaves undone or gives up, or NULL. Call it before the action. */
static const char *action_warning(const struct director *d, const struct job_view *view,
				  enum job_action action)
{
	const struct array_state *array = job_index_as_array(&d->jobs, view->entry);
	const struct job *job = &view->job;

	if (action == JOB_ACTION_RESUME && array)
		return array_state_has_stopped_element(array)
			       ? "some of its elements stay stopped; resume them with `witan job "
				 "resume --array ID`"
			       : NULL;
	if (action == JOB_ACTION_RETRY && is_cancelled_element(job) &&
	    job->checkpoint.checked_attempt > 0)
		return "it starts over, without its checkpoint and earlier result files, because "
		       "it was cancelled";
	if (action == JOB_ACTION_RETRY && array &&
	    job->progress.failed > job->progress.cancelled_count)
		return "some failed elements have left the job history and are not retried, so the "
		       "array will fail again; to run them, submit it again. A larger "
		       "history_failed_jobs keeps more";
	return NULL;
}

#define CHECKPOINT_REFUSAL                                                                         \
	"its latest checkpoint cannot be used; `witan job show` has the reason. To go on "         \
	"without it, add --discard-checkpoint to `witan job resume`, `retry` or `rerun`, or "      \
	"discard_checkpoint=true in the API"

#define UNSTORED_REFUSAL                                                                           \
	"the schedulers cannot store its latest checkpoint; `witan job show` has the reason. "     \
	"Make room, and try again. Only to give up that work, add --discard-checkpoint"

#define ABSENT_REFUSAL                                                                             \
	"the worker that has its latest checkpoint is down. Start it, and try again. Only to "     \
	"give up that work, add --discard-checkpoint"

static const char *describe_check(enum checkpoint_check check)
{
	if (check == CHECKPOINT_IS_UNSTORED)
		return UNSTORED_REFUSAL;
	return check == CHECKPOINT_IS_ABSENT ? ABSENT_REFUSAL : CHECKPOINT_REFUSAL;
}

static bool continues_from_checkpoint(const struct job_view *view, enum job_action action)
{
	if (action == JOB_ACTION_RESUME)
		return !job_is_array(&view->job) && view->job.state == JOB_STOPPED;
	return action == JOB_ACTION_RETRY && !is_cancelled_element(&view->job);
}

/* Returns true if it has responded. */
static bool refuse_for_checkpoint(struct director *d, struct job_view *view,
				  const struct job_action_request *args,
				  const struct reply_target *reply)
{
	if (!continues_from_checkpoint(view, args->action))
		return false;
	if (args->discards_checkpoint) {
		checkpoint_loss_discard_unreadable(d, &view->job);
		if (!job_is_array(&view->job) ||
		    checkpoint_resume_discard_of_elements(d, view->entry))
			return false;
		reply_refuse(d, reply, EXIT_NO_DIRECTOR,
			     "checkpoints are being discarded; try again");
		return true;
	}
	const enum checkpoint_check check =
		checkpoint_resume_check(d, job_index_find(&d->jobs, view->entry->id));

	if (check == CHECKPOINT_IS_USABLE)
		return false;
	if (check == CHECKPOINT_IS_COPYING)
		reply_refuse(d, reply, EXIT_NO_DIRECTOR,
			     "its checkpoint is being stored; try again");
	else
		reply_refuse_as(d, reply, EXIT_ERROR, RPC_ERROR_LOSES_CHECKPOINT,
				describe_check(check));
	return true;
}

static void run_action(struct director *d, struct job_view *view,
		       const struct job_action_request *args, const struct reply_target *reply)
{
	const struct job_entry *entry = view->entry;
	struct job *job = &view->job;
	char text[REASON_TEXT_MAX];
	const char *reason = check_action(d, entry, job, args->action, text);
	const char *warning = action_warning(d, view, args->action);

	if (reason && !reason[0]) {
		reply_ok_with_warning(d, reply, warning);
		return;
	}
	if (!reason && args->action == JOB_ACTION_RETRY && refuse_over_limit(d, entry, job, reply))
		return;
	if (!reason && refuse_for_checkpoint(d, view, args, reply)) /* last: it may discard some */
		return;
	if (!reason)
		reason = apply_action(d, view, args);
	if (reason) {
		reply_conflict(d, reply, reason);
		return;
	}
	commit_with_warning(d, entry, job, job_action_name(args->action), warning,
			    args->action == JOB_ACTION_RETRY, reply);
}

void job_actions_retry(struct director *d, struct job_entry *entry, struct job *job,
		       bool discards_checkpoint, const struct reply_target *reply)
{
	AUTO_JOB_VIEW view = {.job = *job, .entry = entry};
	const struct job_action_request retry = {.action = JOB_ACTION_RETRY,
						 .discards_checkpoint = discards_checkpoint};

	run_action(d, &view, &retry, reply);
}

/* It has no attempt to end, so only its delay is dropped. */
static void restart_now(struct director *d, struct job_view *view, const struct reply_target *reply)
{
	if (view->job.state == JOB_SCHEDULED)
		job_mark_due(&view->job);
	view->job.failed_tries = 0;
	commit_action(d, view->entry, &view->job, "requeue", reply);
}

static void run_requeue(struct director *d, struct job_view *view, const struct reply_target *reply)
{
	const struct job_entry *entry = view->entry;
	struct job *job = &view->job;
	char text[REASON_TEXT_MAX];
	const char *reason = check_requeue(d, entry, job, text);

	if (job->spec.always && !job_state_is_assigned(job->state) &&
	    !job_state_is_ended(job->state)) {
		restart_now(d, view, reply);
		return;
	}
	if (reason && !reason[0]) {
		run_action(d, view, &(struct job_action_request){.action = JOB_ACTION_RETRY},
			   reply);
		return;
	}
	if (reason) {
		reply_conflict(d, reply, reason);
		return;
	}
	if (job->state != JOB_ABORTING && is_running_gang(job))
		gang_terminate(job, JOB_ABORTING, txn_step_buffers(d));
	else if (job->state != JOB_ABORTING)
		job_abort(job);
	job->requeue = true;
	job->preempted = false; /* it runs again even if it has just finished */
	commit_action(d, entry, job, "requeue", reply);
}

/* --- What a caller can do --- */

static bool is_possible(const struct director *d, const struct job_entry *entry,
			const struct job *job, enum job_action action)
{
	char text[REASON_TEXT_MAX];

	if (action != JOB_ACTION_CANCEL)
		return !check_action(d, entry, job, action, text);
	if (job->state == JOB_CANCELLING)
		return job_entry_is_unknown(entry); /* see may_abandon() */
	return !job->progress.cancelled && !job_action_check(action, job->state);
}

struct listing_cell job_actions_cell(struct buffer *scratch, const struct director *d,
				     const struct job_entry *entry, const struct job *job,
				     const struct principal *caller)
{
	struct listing_cell list = cell_list();
	char text[REASON_TEXT_MAX];

	if (!owner_allows_job(d->map, job, caller))
		return list;
	for (enum job_action action = 0; action < JOB_ACTION_COUNT; action++)
		if (action != JOB_ACTION_SKIP && is_possible(d, entry, job, action))
			cell_list_add_text(scratch, &list, bytes_str(job_action_name(action)));
	if ((job->spec.always && job->state == JOB_SCHEDULED) ||
	    (!job->requeue && !check_requeue(d, entry, job, text)))
		cell_list_add_text(scratch, &list, BYTES("requeue"));
	return list;
}

bool job_actions_allow_skip(const struct director *d, const struct job_entry *entry,
			    const struct job *job, const struct principal *caller)
{
	return owner_allows_job(d->map, job, caller) && is_possible(d, entry, job, JOB_ACTION_SKIP);
}

/* --- Requests --- */

/* Requeue and set leave `action` at zero, which is JOB_ACTION_CANCEL. */
static bool is_cancel(const struct job_action_request *args)
{
	return args->action == JOB_ACTION_CANCEL && !args->requeue && !args->set.prefix[0];
}

/* Returns true if it has refused to give the element a record. */
static bool refuse_new_record(struct director *d, const struct job_view *view,
			      const struct reply_target *reply)
{
	if (arrays_has_room_for_record(d, job_index_parent_array(&d->jobs, view->entry)))
		return false;
	reply_refuse(d, reply, EXIT_ERROR,
		     "too many elements are changed or cancelled in advance; change, stop or "
		     "cancel the whole array");
	return true;
}

/* Make the record agree with what users see of an element that awaits its array. */
static void follow_array(struct director *d, struct job_view *view)
{
	struct job *job = &view->job, array;

	if (!elements_awaits_array(d, view->entry))
		return;
	must_ok(txn_read_job(d, job_index_parent_array(&d->jobs, view->entry)->entry, &array));
	if (view->entry->ended || job->attempt == 0)
		elements_inherit_settings(job, &array);
	if (view->entry->ended)
		retry_element(d, view);
}

static void run_request(struct director *d, struct job_view *view,
			const struct job_action_request *args, const struct reply_target *reply)
{
	if (!authorize_own_job(d, &view->job, reply))
		return;
	if (job_view_is_derived(view) && refuse_new_record(d, view, reply))
		return;
	if (!is_cancel(args) && refuse_while_awaited(d, view->entry, reply))
		return;
	follow_array(d, view);
	if (args->requeue)
		run_requeue(d, view, reply);
	else if (args->set.prefix[0])
		job_set_run(d, view->entry, &view->job, &args->set, reply);
	else if (is_cancel(args))
		run_cancel(d, view->entry, &view->job, reply);
	else
		run_action(d, view, args, reply);
}

/* A change of an element that is not active depends on its array's record, and may change it. */
static bool is_settled(const struct director *d, const struct job_view *view)
{
	const struct array_state *array = job_index_parent_array(&d->jobs, view->entry);
	const bool is_active = !view->entry->ended && !view->job.awaits_turn;

	return job_view_is_committed(d, view) &&
	       (!array || !array->entry || is_active || job_entry_is_committed(array->entry));
}

/* Returns false if the request has to wait for a commit. */
static bool try_request(struct director *d, struct id job, const struct job_action_request *args,
			const struct reply_target *reply)
{
	AUTO_JOB_VIEW view = {0};

	if (!job_view_find(d, job, &view)) {
		reply_job_gone(d, reply);
		return true;
	}
	if (!is_settled(d, &view))
		return false;
	run_request(d, &view, args, reply);
	return true;
}

static void run_or_defer(struct director *d, const char *reference,
			 const struct job_action_request *args, const struct reply_target *reply)
{
	AUTO_JOB_VIEW view = {0};

	if (!job_lookup_view(d, reference, &view, reply))
		return;
	if (!try_request(d, view.job.id, args, reply))
		deferred_actions_add(d, view.job.id, args, reply);
}

/* For the methods whose only argument is the job. */
static void handle_job_request(struct director *d, const struct rpc_request *request,
			       const struct job_action_request *args,
			       const struct reply_target *reply)
{
	char prefix[JOB_REF_LEN + 1];

	if (DECODE_OR_REFUSE(d, request, reply, job_request_decode, prefix))
		run_or_defer(d, prefix, args, reply);
}

void rpc_handle_job_cancel(struct director *d, const struct rpc_request *request,
			   const struct reply_target *reply)
{
	handle_job_request(d, request, &(struct job_action_request){.action = JOB_ACTION_CANCEL},
			   reply);
}

void rpc_handle_job_requeue(struct director *d, const struct rpc_request *request,
			    const struct reply_target *reply)
{
	handle_job_request(d, request, &(struct job_action_request){.requeue = true}, reply);
}

void rpc_handle_job_action(struct director *d, const struct rpc_request *request,
			   const struct reply_target *reply)
{
	struct job_action_request args = {0};

	if (job_action_request_decode(request->arguments, &args) != OK ||
	    args.action == JOB_ACTION_CANCEL) {
		reply_refuse(d, reply, EXIT_USAGE, ERROR_MALFORMED_REQUEST);
		return;
	}
	run_or_defer(d, args.prefix, &args, reply);
}

void rpc_handle_job_set(struct director *d, const struct rpc_request *request,
			const struct reply_target *reply)
{
	struct job_action_request args = {0};

	if (job_set_request_decode(request->arguments, &args.set) != OK)
		reply_refuse(d, reply, EXIT_USAGE, ERROR_MALFORMED_REQUEST);
	else if (!job_set_changes_elements(&args.set) && !args.set.has_max_parallel)
		reply_refuse(d, reply, EXIT_USAGE,
			     "specify a priority or a timeout, or --max-parallel for an array");
	else
		run_or_defer(d, args.set.prefix, &args, reply);
}

void rpc_job_actions_run_deferred(struct director *d)
{
	deferred_actions_run(d, try_request);
	job_set_commit_confirmed(d);
}
