/* Classifies a change of a job, and describes the job for its event. */
#include "sched/director/control/jobs/job_events.h"

#include <stdio.h>

#include "core/base/text.h"
#include "sched/director/control/context.h"
#include "sched/director/control/jobs/accounting.h"
#include "sched/director/control/jobs/event_log.h"
#include "sched/director/control/jobs/job_numbers.h"
#include "sched/director/control/services/calendar_failures.h"
#include "sched/director/control/services/service_failures.h"
#include "sched/shared/auth/owner.h"
#include "sched/shared/job/cause_rules.h"
#include "sched/shared/job/failure_text.h"
#include "sched/shared/job/parallel_steps.h"
#include "sched/shared/job/records/attempt_history.h"

/* The event of the change that is being staged. */
struct job_events_state {
	bool has_event;
	enum job_event_type type;
};

/* --- Classifying --- */

static bool is_failure(enum job_state state)
{
	return state == JOB_FAILED || state == JOB_ABORTED;
}

/* Skipping the remaining steps turns a failure into a success. */
static bool ends(const struct job_entry *entry, const struct job *job)
{
	if (job_state_is_ended(entry->state))
		return is_failure(entry->state) && job_succeeded(job);
	return job_state_is_ended(job->state);
}

/* A job without a history has had no failure. */
static struct past_attempt last_attempt(const struct job *job)
{
	struct past_attempt last;

	if (!attempt_history_last(job->history, &last))
		return (struct past_attempt){.cause = ATTEMPT_SUCCEEDED};
	return last;
}

static bool last_attempt_was_interrupted(const struct job *job)
{
	const struct past_attempt last = last_attempt(job);

	return attempt_was_interrupted(&last);
}

/* Whether a task of a multi-node job fails or is lost with this change. If a worker only refuses
 * its task, the others are aborted, and the job has yet to make the run that was announced. */
static bool task_fails(const struct director *d, const struct job *job)
{
	if (!job_spec_is_gang(&job->spec) || !accounting_ends_attempt(d))
		return false;
	const enum attempt_cause cause = last_attempt(job).cause;

	return cause != ATTEMPT_SUCCEEDED && cause != ATTEMPT_ABORTED;
}

/* An assignment that never ran, the next step and the next try of a step are not requeues. */
static bool is_requeued(const struct director *d, const struct job_entry *entry,
			const struct job *job)
{
	if (job_state_is_ended(job->state))
		return false;
	if (job_state_is_ended(entry->state))
		return true;
	if (job_state_is_assigned(job->state) || !job_state_is_assigned(entry->state))
		return false;
	if (job_spec_is_gang(&job->spec))
		return entry->state == JOB_ABORTING || !job->start_announced;
	if (!accounting_ends_attempt(d))
		return false;
	return entry->state == JOB_ABORTING || last_attempt_was_interrupted(job);
}

static bool starts_array(const struct director *d, const struct job_entry *entry,
			 const struct job *element)
{
	const struct array_state *array = job_index_parent_array(&d->jobs, entry);

	return array && array->entry && entry->attempt == 0 && element->attempt > 0 &&
	       !array_state_has_started(array);
}

static bool starts(const struct job_entry *entry, const struct job *job)
{
	return !job->start_announced && !job_state_is_assigned(entry->state) &&
	       job_state_is_assigned(job->state);
}

static bool classify(const struct director *d, const struct job_entry *entry, const struct job *job,
		     enum job_event_type *type)
{
	*type = JOB_EVENT_START;
	if (job_is_element(job))
		return starts_array(d, entry, job);
	if (ends(entry, job))
		*type = job_succeeded(job)       ? JOB_EVENT_SUCCEED
			: is_failure(job->state) ? JOB_EVENT_FAIL
						 : JOB_EVENT_CANCEL;
	else if (is_requeued(d, entry, job))
		*type = JOB_EVENT_REQUEUE;
	else
		return starts(entry, job);
	return true;
}

static const struct job *set_start_announced(const struct job *job, bool value, struct job *copy)
{
	if (job->start_announced == value)
		return job;
	*copy = *job;
	copy->start_announced = value;
	return copy;
}

const struct job *job_events_observe(struct director *d, const struct job_entry *entry,
				     const struct job *job, struct job *copy)
{
	struct job_events_state *change = d->job_events;

	if (task_fails(d, job)) /* its event follows once the other tasks have ended */
		job = set_start_announced(job, false, copy);
	change->has_event = classify(d, entry, job, &change->type);
	const bool announces_start = change->type == JOB_EVENT_START && event_log_is_recording(d);

	if (!change->has_event || job_is_element(job))
		return job;
	return set_start_announced(job, announces_start, copy);
}

bool job_events_allow_preassign(const struct director *d, const struct job_entry *entry)
{
	if (!event_log_is_recording(d))
		return true;
	const struct array_state *array = job_index_as_array(&d->jobs, entry);

	return array && array_state_has_started(array);
}

/* --- Describing --- */

static bool wants_mail(const struct job *job, const struct job_event *event)
{
	static const uint32_t selected_by[JOB_EVENT_TYPE_COUNT] = {
		[JOB_EVENT_START] = MAIL_BEGIN,
		[JOB_EVENT_SUCCEED] = MAIL_END,
		[JOB_EVENT_FAIL] = MAIL_END | MAIL_FAIL,
		[JOB_EVENT_CANCEL] = MAIL_END,
		[JOB_EVENT_REQUEUE] = MAIL_REQUEUE};
	/* An array does not record why its elements failed. */
	const bool may_have_timed_out =
		event->end_cause == END_CAUSE_TIMEOUT || event->end_cause == END_CAUSE_ELEMENTS;
	uint32_t types;

	(void)mail_types_parse(bytes_str(job->spec.mail_type), &types);
	if (may_have_timed_out && (types & MAIL_TIME_LIMIT))
		return true;
	return (types & selected_by[event->type]) != 0;
}

static void describe_command(const struct job *job, struct job_event *event)
{
	const struct bytes command = job_spec_step(&job->spec, 0).command;
	struct unpack u = unpack_of(command);

	if (bytes_equal(command, IMAGE_COMMAND)) {
		const char *image = job->spec.exec_options.image.reference;

		snprintf(event->command, sizeof(event->command), "%.*s", (int)strcspn(image, "@"),
			 image);
		return;
	}
	for (uint32_t left = unpack_array(&u, 0); left > 0; left--) {
		const struct bytes word = unpack_text(&u, JOB_SIZE_MAX);
		const size_t len = strlen(event->command);

		if (len == JOB_EVENT_COMMAND_MAX)
			return;
		const size_t kept = text_prefix(word, JOB_EVENT_COMMAND_MAX - len - (len > 0)).len;

		snprintf(event->command + len, sizeof(event->command) - len, "%s%.*s",
			 len ? " " : "", (int)kept, (const char *)word.data);
		if (kept < word.len)
			return;
	}
}

/* Of several workers, that of the first task or parallel step. */
static void describe_worker(const struct director *d, const struct job *job,
			    struct job_event *event)
{
	struct parallel_step first = {.worker = job->worker};
	char name[NAME_MAX_LEN + 1];

	if (id_is_none(job->worker) && job->parallel_steps.len > 0)
		(void)parallel_steps_find(job->parallel_steps, job->step, &first);
	if (id_is_none(first.worker))
		return;
	const struct worker_entry *worker = worker_table_find(&d->workers, first.worker);

	snprintf(event->worker, sizeof(event->worker), "%s",
		 worker ? worker_entry_name(worker, name) : id_text(first.worker).s);
}

static void describe_elements(const struct array_state *array, struct job_event *event)
{
	event->array_total = job_array_count(&array->range);
	if (event->type == JOB_EVENT_START || event->type == JOB_EVENT_REQUEUE)
		return;
	event->array_succeeded = array->progress.succeeded + array->ended[ELEMENT_SUCCEEDED].count;
	event->array_failed = array->progress.failed + array->ended[ELEMENT_FAILED].count +
			      array->ended[ELEMENT_UNSTARTED].count;
}

/* An interrupted job has an exit code only if a worker reported its end. */
static void describe_result(const struct job *job, struct job_event *event)
{
	const bool was_interrupted = job->state == JOB_CANCELLED || job->state == JOB_ABORTED;

	event->started_us = job_started_us(job);
	event->real_end_us = job->real_end_us;
	if (!was_interrupted || job->started_us > 0)
		event->exit_code = job->exit_code;
}

static void append_event(struct director *d, struct pending_batch *batch, const struct job *job)
{
	const struct array_state *array =
		job_index_as_array(&d->jobs, job_index_find(&d->jobs, job->id));
	struct job_event event = {.type = d->job_events->type,
				  .time_us = d->wall_us,
				  .job = job->id,
				  .number = job_numbers_of(d, job),
				  .state = job->state,
				  .end_cause = job_end_cause(job),
				  .exit_code = -1,
				  .attempt = job->attempt,
				  .uid = job->uid,
				  .submitted_us = job->submitted_us};

	memcpy(event.name, job->spec.name, sizeof(event.name));
	memcpy(event.owner, job->owner, sizeof(event.owner));
	memcpy(event.account, job_account(d->map, job).s, sizeof(event.account));
	memcpy(event.kind, job->spec.kind, sizeof(event.kind));
	memcpy(event.calendar, job->spec.calendar, sizeof(event.calendar));
	snprintf(event.reason, sizeof(event.reason), "%s", job_shown_reason(job).s);
	if (!job->spec.name[0])
		describe_command(job, &event);
	describe_worker(d, job, &event);
	if (array)
		describe_elements(array, &event);
	if (job_state_is_ended(job->state))
		describe_result(job, &event);
	event.wants_mail = wants_mail(job, &event);
	if (event.wants_mail)
		memcpy(event.mail_user, job->spec.mail_user, sizeof(event.mail_user));
	event_log_append(d, batch, &event);
}

/* An element has its array's owner, name and mail settings. */
static void append_array_start(struct director *d, struct pending_batch *batch,
			       const struct job *element)
{
	struct job array = {.id = element->array_id,
			    .state = JOB_EXECUTING,
			    .uid = element->uid,
			    .submitted_us =
				    job_index_find(&d->jobs, element->array_id)->submitted_us,
			    .spec = element->spec};

	memcpy(array.owner, element->owner, sizeof(array.owner));
	memcpy(array.account, element->account, sizeof(array.account));
	append_event(d, batch, &array);
}

void job_events_stage(struct director *d, struct pending_batch *batch, const struct job *job)
{
	const enum job_event_type type = d->job_events->type;

	if (!d->job_events->has_event)
		return;
	if (type == JOB_EVENT_FAIL)
		batch->failed_jobs++;
	if (type == JOB_EVENT_FAIL || type == JOB_EVENT_SUCCEED) {
		calendar_failures_record_job(d, batch, job);
		service_failures_record_job(d, batch, job);
	}
	if (!event_log_is_recording(d))
		return;
	if (job_is_element(job))
		append_array_start(d, batch, job);
	else
		append_event(d, batch, job);
}

const struct director_module job_events_module = {
	.state = MODULE_STATE(job_events),
};
