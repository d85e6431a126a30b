/* Request handlers that explain placement, for `witan plan` and `witan why`.
 *
 * They make the same plan as the scheduling loop, but assign nothing. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "core/base/text.h"
#include "core/proto/listing_query.h"
#include "sched/director/control/access/authorize.h"
#include "sched/director/control/access/certified_labels.h"
#include "sched/director/control/context.h"
#include "sched/director/control/jobs/admission.h"
#include "sched/director/control/jobs/job_lookup.h"
#include "sched/director/control/limits/limit_checks.h"
#include "sched/director/control/queue/assign.h"
#include "sched/director/control/queue/given_back.h"
#include "sched/director/control/queue/plan_request.h"
#include "sched/director/control/queue/wait_reason.h"
#include "sched/director/control/reply.h"
#include "sched/director/control/results/holders.h"
#include "sched/director/control/results/inputs.h"
#include "sched/director/control/workers/announce.h"
#include "sched/director/model/attempt_state.h"
#include "sched/director/placement/forecast.h"
#include "sched/director/placement/planner.h"
#include "sched/director/rpc/handlers.h"
#include "sched/director/rpc/submit_inputs.h"
#include "sched/director/rpc/submit_replacement.h"
#include "sched/director/rpc/worker_listing.h"
#include "sched/shared/api/jobs.h"
#include "sched/shared/api/worker_columns.h"
#include "sched/shared/job/failure_text.h"
#include "sched/shared/job/launch.h"

/* Room to name one parallel step with its worker, and to count the rest. */
#define STEP_TEXT_MAX (STEP_LABEL_MAX + NAME_MAX_LEN + 64u)
/* Every row repeats the summary, and a full page must fit in a frame. */
#define SUMMARY_TEXT_MAX 512u

#define ERROR_BUSY       "the director is busy explaining a long queue; try again"

/* Such as "; expected to start by 2026-05-01T12:00:00Z", or why there is no such time. */
static void append_expected_start(enum forecast_result result, uint64_t start_us, char *out,
				  size_t size)
{
	static const char *const notes[] = {
		[FORECAST_EXACT] = "",
		[FORECAST_ESTIMATE] =
			" (an estimate: some jobs are preemptible, or have steps or no timeout)",
		[FORECAST_PREEMPTIBLE] = "; a preemptible job has no expected start",
		[FORECAST_PREEMPTING] =
			"; it starts once preemptible jobs have exited, and has no expected start",
		[FORECAST_TOO_FAR] = "; it is too far down the queue for an expected start",
		[FORECAST_ENDLESS] = "; no expected start while jobs without a timeout run",
		[FORECAST_NONE] = "",
	};

	if (start_us)
		text_append(out, size, "; expected to start by %s", text_time(start_us).s);
	text_append(out, size, "%s", notes[result]);
}

/* Such as "w1, w2 and 6 more". */
static void append_workers(const struct job_preview *preview, char *out, size_t size)
{
	const uint32_t named = preview->worker_count > 4 ? 3 : preview->worker_count;
	char name[NAME_MAX_LEN + 1];

	for (uint32_t i = 0; i < named; i++)
		text_append(out, size, "%s%s", i ? ", " : "",
			    worker_entry_name(preview->workers[i], name));
	if (named < preview->worker_count)
		text_append(out, size, " and %u more", preview->worker_count - named);
}

static void describe_new_job(struct director *d, const struct job_entry *entry,
			     const struct job_preview *preview,
			     const struct placement_requirements *requirements, char *out,
			     size_t size)
{
	char reason[REASON_TEXT_MAX];

	if (preview->worker_count > 0 && !preview->awaits_room) {
		snprintf(out, size, "it would run on ");
		append_workers(preview, out, size);
		if (placement_warning(requirements, reason)[0])
			text_append(out, size, "; warning: %s", reason);
		return;
	}
	snprintf(out, size, "it would wait: %s", wait_reason_queued(d, entry, reason));
	if (preview->awaits_room && !entry->flow->job_class->size.never_preempts)
		text_append(out, size, "; preemptible jobs in its way would be stopped");
}

/* The job's first step is in the queue for as long as this takes. */
static void explain_new_job(struct director *d, const struct rpc_request *request,
			    const struct job_spec *spec, const struct reply_target *reply)
{
	struct fair_queue *queue = &d->jobs.fair_queue;
	struct job job = {.spec = *spec, .uid = request->uid};
	char summary[SUMMARY_TEXT_MAX], reason[REASON_TEXT_MAX];
	struct job_entry entry = {0};
	struct job_preview preview;

	memcpy(job.owner, reply->caller.name, sizeof(job.owner));
	memcpy(job.account, reply->caller.account, sizeof(job.account));
	entry.flow = job_index_ref_flow(&d->jobs, &job);
	fair_queue_add(queue, entry.flow, &entry.queue_node, plan_request_of(d).stamp_us + 1);
	assign_preview(d, &entry, spec, &preview);
	struct placement_requirements requirements =
		placement_flow_requirements(&d->workers, entry.flow);

	const bool is_refused =
		limit_checks_admit(d, owner_of_caller(d->map, &reply->caller), &job.spec, reason);
	const struct worker_entry *next = preview.awaits_room ? NULL : preview.workers[0];
	struct replacement_preview replacement = {0};

	if (!is_refused && spec->always)
		replacement = submit_replacement_describe(
			d, spec, &reply->caller, preview.kept_rooms, summary, sizeof(summary));
	struct id *kept_for = kept_room_find_keepers(&d->jobs, preview.kept_rooms,
						     &requirements.need, replacement.replaced);

	requirements.passes_holds = preview.worker_count > 0;
	requirements.kept_for = kept_for;
	if (is_refused)
		snprintf(summary, sizeof(summary), "it would be refused: %s", reason);
	else if (replacement.replaced)
		next = replacement.room;
	else
		describe_new_job(d, &entry, &preview, &requirements, summary, sizeof(summary));
	rpc_list_candidates(d, request, &requirements, next, summary, reply);
	free(kept_for);
	free(preview.kept_rooms.items);
	fair_queue_remove(queue, entry.flow, &entry.queue_node);
	fair_queue_unref_flow(queue, entry.flow);
}

void rpc_handle_plan(struct director *d, const struct rpc_request *request,
		     const struct reply_target *reply)
{
	char reason[REASON_TEXT_MAX];
	struct submit_request submit;
	uint8_t code = EXIT_USAGE;

	buffer_clear(&d->scratch.record);
	if (listing_query_strip(request->arguments, &d->scratch.record) != OK ||
	    submit_request_decode(buffer_bytes(&d->scratch.record), &submit) != OK) {
		reply_refuse(d, reply, EXIT_USAGE,
			     "cannot decode the job: it is malformed or larger than 768 KiB");
		return;
	}
	const char *refusal = job_spec_validate(&submit.spec);

	refusal = refusal ? refusal : job_layouts_validate(&submit.spec);
	submit.spec.is_admin_exec = authorize_is_admin_exec(d, &submit.spec, &reply->caller);
	refusal = refusal ? refusal : admission_check_group(d, &submit.spec, reason);
	if (!refusal && job_spec_has_certified_constraint(&submit.spec))
		refusal = certified_labels_check_available(d, &code);
	if (!refusal) {
		code = EXIT_DENIED;
		refusal = limit_checks_spec(d, owner_of_caller(d->map, &reply->caller),
					    &submit.spec, reason);
	}
	if (!refusal) { /* the job now has its owner's default timeout */
		code = EXIT_USAGE;
		refusal = launch_check_spec(&submit.spec);
	}
	if (!refusal)
		refusal = submit_inputs_check_replicate(&submit.spec);
	if (!refusal && announce_awaits_any_worker(d)) { /* `witan exec` would leave them out */
		code = EXIT_NO_DIRECTOR;
		refusal = ERROR_WORKERS_AWAITED;
	}
	if (!refusal && !planner_may_preview(&d->planner, d->now_us)) {
		code = EXIT_NO_DIRECTOR;
		refusal = ERROR_BUSY;
	}
	if (refusal) {
		reply_refuse(d, reply, code, refusal);
		return;
	}
	explain_new_job(d, request, &submit.spec, reply);
}

/* For example `it is executing, with task 0 on w1, task 1 on w2`. For parallel steps,
 * `unit on b1, lint on b2, docs is scheduled`. */
static void describe_parallel_steps(const struct job_entry *entry, const struct job *job, char *out,
				    size_t size)
{
	char step[STEP_LABEL_MAX], name[NAME_MAX_LEN + 1];
	const bool is_gang = job_spec_is_gang(&job->spec);

	out[0] = '\0';
	if (is_gang)
		snprintf(out, size, "it is %s, with ",
			 job->preempted ? "being preempted" : job_state_name(job->state));
	const size_t intro_len = strlen(out);
	size_t len = intro_len;

	for (entry = entry->next_step; entry && len + STEP_TEXT_MAX < size;
	     entry = entry->next_step) {
		const char *comma = len > intro_len ? ", " : "";

		if (is_gang)
			snprintf(step, sizeof(step), "task %" PRIu32, entry->step);
		else
			job_step_label(job, entry->step, step);
		if (entry->worker)
			len += (size_t)snprintf(out + len, size - len, "%s%s on %s%s", comma, step,
						worker_entry_name(entry->worker, name),
						job_entry_is_unknown(entry) ? " (unreachable)"
									    : "");
		else if (!job_state_is_ended(entry->state))
			len += (size_t)snprintf(out + len, size - len, "%s%s is %s", comma, step,
						job_state_name(entry->state));
	}
	uint32_t more = 0;
	for (; entry; entry = entry->next_step)
		more += !job_state_is_ended(entry->state);
	if (more > 0)
		snprintf(out + len, size - len, " and %u more: see `witan job steps`", more);
}

/* Add the limit or the unreachable worker that one of the job's parallel steps waits for. */
static void describe_step_wait(const struct director *d, const struct job_entry *entry, char *out,
			       size_t size)
{
	const struct job_entry *step = job_entry_queued_step(entry);
	char reason[REASON_TEXT_MAX];

	if (given_back_wait_reason(d, entry, reason, sizeof(reason)))
		text_append(out, size, "; %s", reason);
	if (step != entry && step->flow && limit_checks_wait_reason(d, step->flow, reason))
		text_append(out, size, "; %s", reason);
	else if (entry->next_step && wait_reason_unreachable(d, entry, reason))
		text_append(out, size, "; %s", reason);
}

/* Whether the flow's job could not start even if all workers were idle. */
static bool lacks_workers(const struct worker_table *table, const struct job_flow *flow)
{
	const struct placement_requirements req = placement_flow_requirements(table, flow);
	uint32_t suitable = 0;

	worker_group_refresh(table, req.group);
	for (uint32_t i = 0; i < req.group->member_count; i++) {
		const struct worker_entry *worker = req.group->members[i].worker;

		suitable += worker->slots > 0 && worker->slots >= req.need.size.tasks_per_node &&
			    placement_check_attributes(table, worker, &req) == PLACEMENT_OK;
	}
	return suitable == 0 || suitable < req.need.size.nodes;
}

static bool is_limit_kept_for_higher(const struct director *d, const struct job_flow *flow)
{
	for (enum limit_scope scope = 0; scope < SCOPE_COUNT; scope++) {
		const struct id id = job_flow_limit_holder(&d->jobs.fair_queue, flow, scope);
		const struct job_entry *holder =
			id_is_none(id) ? NULL : job_index_find(&d->jobs, id);

		if (holder && holder->flow &&
		    holder->flow->submitter->level > flow->submitter->level)
			return true;
	}
	return false;
}

/* No timeout gets a job into the room that a job with `always` keeps. */
static bool is_reservation(const struct director *d, const struct worker_hold *hold)
{
	const struct job_entry *holder = job_index_find(&d->jobs, hold->job);

	return !holder || (holder->state != JOB_SCHEDULED && holder->state != JOB_PENDING);
}

static bool is_worker_kept_for_higher(const struct director *d, const struct job_flow *flow)
{
	const struct worker_table *table = &d->workers;
	const struct placement_requirements req = placement_flow_requirements(table, flow);

	worker_group_refresh(table, req.group);
	for (uint32_t i = 0; i < req.group->member_count; i++) {
		const struct worker_entry *worker = req.group->members[i].worker;
		const struct worker_hold *hold = &worker->holds[req.need.size.preemptible];

		/* A start that waits for a preemption has the highest level, whatever its priority. */
		if (hold->level > flow->submitter->level && hold->level != UINT32_MAX &&
		    is_reservation(d, hold) &&
		    placement_check(table, worker, &req) == PLACEMENT_NO_ROOM &&
		    fit_check(worker, &req.need, flow) == FIT_HELD)
			return true;
	}
	return false;
}

/* The room stays idle however short the job really is, and its owner can do something about that. */
static void append_missing_timeout(const struct director *d, const struct job_flow *flow, char *out,
				   size_t size)
{
	if (!flow || flow->job_class->size.duration_us > 0)
		return;
	const struct placement_requirements req = placement_flow_requirements(&d->workers, flow);
	const struct window *window =
		d->workers.windows ? placement_find_window(&d->workers, &req) : NULL;

	if (window && !window_is_active(window, d->workers.windows->now_ms))
		text_append(out, size,
			    "; without a --timeout, its length is estimated from other jobs");
	else if (is_limit_kept_for_higher(d, flow) || is_worker_kept_for_higher(d, flow))
		text_append(out, size,
			    "; without a --timeout it could delay a job of a higher priority");
}

static void describe_queued(struct director *d, const struct job_entry *entry, char *out,
			    size_t size)
{
	char reason[REASON_TEXT_MAX];
	struct job_preview preview;
	uint64_t start_us;

	assign_preview(d, job_entry_queued_step(entry), NULL, &preview);
	free(preview.kept_rooms.items);
	const enum forecast_result result = wait_reason_forecast(d, entry, &start_us);

	snprintf(out, size, "it is queued: %s", wait_reason_queued(d, entry, reason));
	if (preview.awaits_room) { /* the forecast may be older than the preview */
		append_expected_start(FORECAST_PREEMPTING, 0, out, size);
		return;
	}
	append_missing_timeout(d, job_entry_queued_step(entry)->flow, out, size);
	if (preview.has_reservation)
		text_append(out, size, "; it holds a reservation%s",
			    entry->flow && entry->flow->job_class->size.preemptible
				    ? " among preemptible jobs"
				    : "");
	/* The forecast has one reason for all jobs that it did not start. */
	if (start_us || !entry->flow || !lacks_workers(&d->workers, entry->flow))
		append_expected_start(result, start_us, out, size);
}

static void describe_full_array(const struct director *d, const struct job_entry *entry,
				const struct array_state *array, char *out, size_t size)
{
	uint64_t start_us;
	const enum forecast_result result = wait_reason_forecast(d, entry, &start_us);
	const bool is_at_limit =
		array->range.max_parallel > 0 && array->active.count >= array->range.max_parallel;

	snprintf(out, size,
		 "%u of its elements are active, and no more can start now%s; ask about one as "
		 "ID.INDEX",
		 array->active.count, is_at_limit ? " because of --max-parallel" : "");
	append_expected_start(result, start_us, out, size);
}

/* For an element that awaits its turn, or an array that has no element to start now. */
static void describe_turn(const struct director *d, const struct job_entry *entry,
			  const struct job *job, char *out, size_t size)
{
	char reason[REASON_TEXT_MAX];
	uint64_t start_us;
	const enum forecast_result result = wait_reason_forecast(d, entry, &start_us);

	snprintf(out, size, "it is queued");
	if (job_is_element(job))
		text_append(out, size, ", and waits for its turn in array %.8s",
			    id_text(job->array_id).s);
	text_append(out, size, ": %s", wait_reason_queued(d, entry, reason));
	if (start_us)
		append_expected_start(result, start_us, out, size);
}

static void describe_pending(const char *reason, char *out, size_t size)
{
	snprintf(out, size, text_has_prefix(reason, "waits ") ? "it %s" : "it is pending: %s",
		 reason);
}

static const char *ending_note(const struct job_entry *entry)
{
	if (entry->has_vacated)
		return "; its command has ended, and it is storing its checkpoint";
	return job_entry_command_has_ended(entry) ? "; its command has ended, and it is finishing"
						  : "";
}

static void describe_job(struct director *d, const struct job_entry *entry, const struct job *job,
			 char *out, size_t size)
{
	char reason[REASON_TEXT_MAX], name[NAME_MAX_LEN + 1];
	const struct array_state *array = job_index_as_array(&d->jobs, entry);
	const bool awaits_start = entry->worker && entry->started_us == 0;
	const struct id missing_input = awaits_start ? inputs_find_unreachable(d, job) : id_none;
	const char *unreachable;

	if (job->state == JOB_QUEUED && array && array->active.count > 0 &&
	    !array_state_can_start(array))
		describe_full_array(d, entry, array, out, size);
	else if (job->state == JOB_QUEUED &&
		 (array ? !entry->queue_node.linked : elements_awaits_array(d, entry)))
		describe_turn(d, entry, job, out, size);
	else if (job->state == JOB_QUEUED && job_index_in_stopped_array(&d->jobs, entry))
		snprintf(out, size, "%s", wait_reason_queued(d, entry, reason));
	else if (job->state == JOB_QUEUED)
		describe_queued(d, entry, out, size);
	else if (entry->next_step && !job_state_is_ended(job->state))
		describe_parallel_steps(entry, job, out, size);
	else if (job->state == JOB_PENDING)
		describe_pending(wait_reason_pending(d, job, reason), out, size);
	else if (entry->worker && (unreachable = wait_reason_unreachable(d, entry, reason)))
		snprintf(out, size, "it is %s on %s, attempt %" PRIu32 "; %s",
			 job_state_name(job->state), worker_entry_name(entry->worker, name),
			 job->attempt, unreachable);
	else if (awaits_start && holders_lack_input(d, job))
		snprintf(
			out, size,
			"it cannot start on %s: no running scheduler has its upload or checkpoint. "
			"Start the schedulers that are down, or submit it again",
			worker_entry_name(entry->worker, name));
	else if (!id_is_none(missing_input))
		snprintf(
			out, size,
			"it cannot start on %s: no running node has the results of input job %.8s. "
			"Start the nodes that are down, or remove them with --force",
			worker_entry_name(entry->worker, name), id_text(missing_input).s);
	else if (entry->worker)
		snprintf(out, size, "it is %s on %s, attempt %" PRIu32 "%s",
			 job->preempted && job->state == JOB_ABORTING ? "being preempted"
								      : job_state_name(job->state),
			 worker_entry_name(entry->worker, name), job->attempt, ending_note(entry));
	else if (checkpoint_blocks_job(job) && job->state == JOB_FAILED)
		snprintf(out, size, "it has failed, %s, and has no checkpoint: %s; %s",
			 job_shown_reason(job).s, checkpoint_reason(&job->checkpoint).s,
			 checkpoint_remedy(job).s);
	else if (checkpoint_blocks_job(job))
		snprintf(out, size, "it is %s, and has no checkpoint: %s; %s",
			 job_state_name(job->state), checkpoint_reason(&job->checkpoint).s,
			 checkpoint_remedy(job).s);
	else if (job_succeeded(job))
		snprintf(out, size, "it has succeeded");
	else if (job->state == JOB_DONE)
		snprintf(out, size,
			 "it did not succeed, and was archived (%s): see `witan job show`",
			 job_shown_reason(job).s);
	else if (job->state == JOB_FAILED || job->state == JOB_ABORTED)
		snprintf(out, size,
			 "it has %s%s%s: see `witan logs` and `witan job show`; `witan job retry` "
			 "runs it again",
			 job->state == JOB_FAILED ? "failed" : "been aborted",
			 job->state == JOB_FAILED ? ", " : "",
			 job->state == JOB_FAILED ? job_shown_reason(job).s : "");
	else if (job->state == JOB_SCHEDULED && job->spec.always)
		snprintf(out, size,
			 "it keeps ending, and waits before its next start (%s): see `witan logs`; "
			 "`witan job requeue` starts it now",
			 job->reason);
	else if (job->state == JOB_SCHEDULED && job->end_reason == END_REASON_SHORTAGE)
		snprintf(out, size,
			 "it is queued again at %s, after stop %" PRIu32 " for a shortage (%s)",
			 text_time(job->due_us).s, job->shortages.count, job->reason);
	else if (job->state == JOB_STOPPED && strstr(job->reason, "stopped: ") == job->reason)
		snprintf(out, size, "it is %s", job->reason);
	else
		snprintf(out, size, "it is %s%s%s", job_state_name(job->state),
			 job->reason[0] ? ": " : "", job->reason);
}

static void list_candidates_of_queued(struct director *d, const struct rpc_request *request,
				      const struct job_entry *entry, const char *summary,
				      const struct reply_target *reply)
{
	struct placement_requirements requirements =
		placement_flow_requirements(&d->workers, entry->flow);
	struct kept_rooms rooms = {0};

	if (entry->is_always) /* the holds of the plan stop other jobs */
		rooms.count = kept_room_list(&d->jobs, &rooms.items);
	struct id *kept_for = kept_room_find_keepers(&d->jobs, rooms, &requirements.need, entry);

	requirements.kept_for = kept_for;
	rpc_list_candidates(d, request, &requirements, NULL, summary, reply);
	free(kept_for);
	free(rooms.items);
}

void rpc_handle_job_explain(struct director *d, const struct rpc_request *request,
			    const struct reply_target *reply)
{
	char prefix[JOB_REF_LEN + 1], summary[SUMMARY_TEXT_MAX];
	const char *const columns[] = {worker_columns[CANDIDATE_ANSWER].name, NULL};
	struct listing_builder listing;
	AUTO_JOB_VIEW view = {0};

	if (!DECODE_OR_REFUSE(d, request, reply, job_request_decode, prefix))
		return;
	if (!job_lookup_view(d, prefix, &view, reply))
		return;
	job_view_present(d, &view);
	const struct job_entry *entry = view.entry;
	const struct job job = view.job;
	const struct array_state *array = job_index_as_array(&d->jobs, entry);

	if (job.state == JOB_QUEUED && !planner_may_preview(&d->planner, d->now_us)) {
		reply_refuse(d, reply, EXIT_NO_DIRECTOR, ERROR_BUSY);
		return;
	}
	describe_job(d, entry, &job, summary, sizeof(summary));
	if (checkpoint_save_has_failed(&job.checkpoint))
		text_append(summary, sizeof(summary), "; checkpoint: %s",
			    checkpoint_reason(&job.checkpoint).s);
	if (job.state != JOB_QUEUED)
		describe_step_wait(d, entry, summary, sizeof(summary));
	else if (array && array_state_has_stopped_element(array))
		text_append(summary, sizeof(summary),
			    "; to run its stopped elements: witan job resume --array %.8s",
			    id_text(array->job).s);
	if (job.state == JOB_QUEUED && elements_awaits_array(d, entry))
		entry = job_index_parent_array(&d->jobs, entry)->entry;
	const struct job_entry *waiting = job_entry_queued_step(entry);
	if (waiting->state == JOB_QUEUED && waiting->flow && !waiting->pinned &&
	    !job_index_in_stopped_array(&d->jobs, waiting)) {
		list_candidates_of_queued(d, request, waiting, summary, reply);
		return;
	}
	listing_init(&listing, columns, FRAME_MAX / 2);
	listing.paged = true;
	listing_text(&listing, summary);
	reply_listing(d, reply, &listing);
}
