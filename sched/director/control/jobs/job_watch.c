/* Long polls on a job's status. */
#include "sched/director/control/jobs/job_watch.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "core/base/minmax.h"
#include "core/base/must.h"
#include "core/proto/rpc.h"
#include "sched/director/control/arrays/arrays.h"
#include "sched/director/control/arrays/element_cost.h"
#include "sched/director/control/arrays/elements.h"
#include "sched/director/control/context.h"
#include "sched/director/control/queue/wait_reason.h"
#include "sched/director/control/reply.h"
#include "sched/director/control/reply_lists.h"
#include "sched/director/control/results/replication.h"
#include "sched/director/control/role/failover.h"
#include "sched/director/model/waiter.h"
#include "sched/shared/auth/owner.h"
#include "sched/shared/job/records/result_copy.h"

/* What users see of a waiting element changes with its array, whose commits do not wake it. */
#define WAITING_ELEMENT_POLL_MS 1000u
/* Nor do the commits of copies. For an array, each look reads the records of all its elements. */
#define COPY_POLL_MS       50u
#define ARRAY_COPY_POLL_MS 1000u
/* The first items of a list may wait like single requests. The others leave half of the room to those. */
#define LIST_ITEMS_FAVOURED 64u

struct job_watch_state {
	struct waiters waiters;
};

static void job_watch_init(struct director *d)
{
	waiters_init(&d->job_watch->waiters);
}

static void job_watch_fini(struct director *d)
{
	waiters_fini(&d->job_watch->waiters);
}

/* A pre-assigned job appears queued until it is sent, and while it is being withdrawn. Its attempt
 * may still move to another worker, and a client would wait for output on the wrong one. */
static bool read_visible_job(const struct director *d, struct id id, struct job_view *view)
{
	if (!job_view_find(d, id, view))
		return false;
	if (view->job.state == JOB_EXECUTING && (view->entry->delivery == DELIVERY_PREASSIGNED ||
						 view->entry->attempt < view->job.attempt))
		job_withdraw(&view->job);
	job_view_present(d, view);
	return true;
}

static uint64_t current_cursor(const struct director *d, const struct job_entry *entry,
			       const struct job *job)
{
	return job_cursor(job, job_entry_is_unknown(entry),
			  job->state == JOB_QUEUED && !failover_may_assign(d));
}

/* The result borrows d->scratch.record. It is empty for a job with one step. */
static struct bytes encode_step_names(struct director *d, const struct job_spec *spec)
{
	uint32_t count = job_spec_step_count(spec);

	if (count == 1)
		return (struct bytes){0};
	buffer_clear(&d->scratch.record);
	struct pack p = pack_message(&d->scratch.record, count);
	for (uint32_t i = 0; i < count; i++)
		pack_str(&p, job_spec_step(spec, i).name);
	must(pack_err(&p) == OK);
	return buffer_bytes(&d->scratch.record);
}

/* A reason that does not fit loses its last clauses, and names the command that prints all of it. */
static void set_reason(struct job_status *status, struct id job, const char *reason)
{
	char advice[32];

	if (strlen(reason) < sizeof(status->reason)) {
		memcpy(status->reason, reason, strlen(reason) + 1);
		return;
	}
	const int advice_len =
		snprintf(advice, sizeof(advice), "; see `witan why %.8s`", id_text(job).s);
	const size_t room = sizeof(status->reason) - 1 - (size_t)advice_len;
	const char *clause_end = memrchr(reason, ';', room + 1);
	const size_t len = clause_end ? (size_t)(clause_end - reason) : room;

	memcpy(status->reason, reason, len);
	memcpy(status->reason + len, advice, (size_t)advice_len + 1);
}

static bool reports_copies(const struct job_view *view, const struct waiter *waiter)
{
	return waiter->awaits_copy && view->job.spec.replicate && view->entry->ended;
}

static void add_status_cost(struct director *d, const struct job_view *view,
			    const struct waiter *waiter)
{
	if (job_is_array(&view->job))
		element_cost_add(d, view->entry,
				 reports_copies(view, waiter) ? ELEMENT_COST_READ
							      : ELEMENT_COST_WALK);
}

static struct replication awaited_copies(const struct director *d, const struct job_view *view,
					 const struct waiter *waiter)
{
	if (!reports_copies(view, waiter))
		return (struct replication){0};
	return replication_describe(d, view->entry);
}

static void send_status(struct director *d, const struct job_view *view,
			const struct waiter *waiter)
{
	const struct reply_target *reply = &waiter->reply;
	const struct replication copies = awaited_copies(d, view, waiter);
	const struct job_entry *entry = view->entry;
	const struct job job = view->job;
	struct job_status status = {.job = entry->id, .unknown = job_entry_is_unknown(entry)};
	char text[REASON_TEXT_MAX];

	add_status_cost(d, view, waiter);
	status.state = job.state;
	status.worker = job.worker;
	status.step = job.step;
	status.attempt = job.attempt;
	status.exit_code = job.exit_code;
	status.signal = job.signal;
	status.out_size = job.out_size;
	status.err_size = job.err_size;
	status.input_is_withheld = job.spec.input.is_withheld;
	status.output_is_denied = !owner_allows_job(d->map, &job, &reply->caller);
	if (!status.output_is_denied) {
		status.out_tail = job.out_tail;
		status.err_tail = job.err_tail;
	}
	status.cursor = current_cursor(d, entry, &job);
	status.step_count = job_spec_step_count(&job.spec);
	status.step_results = job.step_results;
	status.parallel_steps = job.parallel_steps;
	if (job.step < status.step_count && job_spec_block_end(&job.spec, job.step) > job.step + 1)
		status.block_end = job_spec_block_end(&job.spec, job.step);
	status.step_names = encode_step_names(d, &job.spec);
	status.archived_unsuccessful = job.archived_unsuccessful;
	status.output_is_log = job.spec.always;
	status.is_gang = job_spec_is_gang(&job.spec) && !job_is_array(&job);
	status.is_array = job_is_array(&job);
	status.copy_is_pending = copies.has_pending;
	status.copy_has_failed = copies.has_failed;
	if (!id_is_none(job.worker)) {
		status.worker_is_removed = worker_table_is_removed(&d->workers, job.worker) &&
					   !result_copy_has_output(d->map, job.id, job.worker);
		failover_node_name(d, job.worker, status.worker_name);
	}
	status.end_reason = job.end_reason;
	memcpy(status.reason, job.reason, sizeof(status.reason));
	if (job.state == JOB_QUEUED && !status.reason[0])
		set_reason(&status, job.id, wait_reason_queued(d, entry, text));
	if (checkpoint_blocks_job(&job) && job.state != JOB_FAILED) /* a failure keeps its cause */
		snprintf(status.reason, sizeof(status.reason),
			 "its checkpoint could not be stored: see `witan why %s`",
			 job_name_text(&job).s);
	if (job.state == JOB_PENDING)
		set_reason(&status, job.id, wait_reason_pending(d, &job, text));
	if (job.state == JOB_QUEUED && job_is_array(&job) &&
	    arrays_count_elements(d, entry, &job).running > 0)
		set_reason(&status, job.id, arrays_progress_text(d, entry, &job, text));
	status.held = job.state == JOB_QUEUED && !failover_may_assign(d);
	reply_body(reply, ENCODE_BODY(d, job_status_encode, &status), d->outbox);
}

static void refuse_at_limit(struct director *d, const struct reply_target *reply)
{
	char error[128];

	snprintf(error, sizeof(error),
		 "too many clients are waiting: the limit is %u per job and %u in all; try again",
		 WAITERS_PER_JOB_MAX, WAITERS_MAX);
	reply_refuse(d, reply, EXIT_NO_DIRECTOR, error);
}

/* A client that follows output would wait for ever for an element that its failed array holds. */
static bool is_hidden(const struct director *d, const struct job_view *view, uint64_t cursor)
{
	return cursor != JOB_CURSOR_UNTIL_ENDED && elements_awaits_array(d, view->entry) &&
	       job_index_parent_array(&d->jobs, view->entry)->entry->ended;
}

static uint64_t longest_wait_ms(const struct director *d, const struct job_view *view,
				const struct job_wait_request *args)
{
	if (args->awaits_copy && job_state_is_ended(view->job.state))
		return job_is_array(&view->job) ? ARRAY_COPY_POLL_MS : COPY_POLL_MS;
	return elements_awaits_array(d, view->entry) ? WAITING_ELEMENT_POLL_MS : LONG_POLL_MAX_MS;
}

static bool would_crowd_out_others(const struct director *d, const struct reply_target *reply)
{
	return reply->lists && reply->request_id >= LIST_ITEMS_FAVOURED &&
	       d->job_watch->waiters.table.count >= WAITERS_MAX / 2;
}

void job_watch_add(struct director *d, struct id job, const struct job_wait_request *args,
		   const struct reply_target *reply)
{
	AUTO_JOB_VIEW view = {0};

	if (!read_visible_job(d, job, &view)) {
		reply_job_gone(d, reply);
		return;
	}
	const uint64_t wait_ms = min_u64(args->wait_ms, longest_wait_ms(d, &view, args));
	const uint64_t cursor = current_cursor(d, view.entry, &view.job);
	const struct waiter waiter = {.job = job,
				      .reply = *reply,
				      .cursor = args->cursor,
				      .deadline_us = d->now_us + wait_ms * 1000,
				      .awaits_copy = args->awaits_copy};

	if (is_hidden(d, &view, args->cursor))
		reply_not_found(d, reply, "element %s did not start before the array ended",
				job_name_text(&view.job).s);
	else if (wait_ms == 0 || job_cursor_changed(cursor, waiter.cursor))
		send_status(d, &view, &waiter);
	else if (would_crowd_out_others(d, reply) ||
		 waiters_add(&d->job_watch->waiters, &waiter) != OK)
		refuse_at_limit(d, reply);
	else if (reports_copies(&view, &waiter)) /* the waits of a list end together */
		add_status_cost(d, &view, &waiter);
}

void job_watch_notify(struct director *d, const struct job_entry *entry)
{
	struct waiter *waiter;

	entry = entry->parent ? entry->parent : entry;
	if (!waiters_has(&d->job_watch->waiters, entry->id))
		return;
	AUTO_JOB_VIEW view = {0};

	if (!read_visible_job(d, entry->id, &view))
		return;
	const uint64_t cursor = current_cursor(d, view.entry, &view.job);
	const uint64_t cost_before = d->element_cost;

	for (uint32_t i = 0; i < WAITER_BATCH && !element_cost_is_spent(d, cost_before); i++) {
		waiter = waiters_take_changed(&d->job_watch->waiters, entry->id, cursor);
		if (!waiter)
			return;
		send_status(d, &view, waiter);
		free(waiter);
	}
	waiters_expire_changed(&d->job_watch->waiters, entry->id, cursor, d->now_us);
}

/* Sends the current status, and frees the waiter. */
static void end_wait(struct director *d, struct waiter *waiter)
{
	AUTO_JOB_VIEW view = {0};

	if (read_visible_job(d, waiter->job, &view))
		send_status(d, &view, waiter);
	else
		reply_job_gone(d, &waiter->reply);
	free(waiter);
}

/* Ends the waits that have timed out, and those that hold up the answers in their list. Costly ones take
 * several turns. */
static void job_watch_turn(struct director *d)
{
	struct waiters *waiters = &d->job_watch->waiters;
	const uint64_t cost_before = d->element_cost;
	struct waiter *waiter;
	uint64_t link;

	while ((waiter = waiters_take_expired(waiters, d->now_us))) {
		end_wait(d, waiter);
		if (element_cost_is_spent(d, cost_before))
			return;
	}
	while ((link = reply_lists_take_due(d)) != 0)
		while ((waiter = waiters_take_link(waiters, link)))
			end_wait(d, waiter);
}

static uint64_t job_watch_deadline_us(const struct director *d)
{
	return min_u64(d->job_watch->waiters.next_deadline_us, reply_lists_deadline_us(d));
}

void job_watch_link_down(struct director *d, uint64_t link)
{
	waiters_remove_link(&d->job_watch->waiters, link);
}

/* Tell all waiters to retry with the next director. */
static void job_watch_stop(struct director *d)
{
	struct waiter *waiter;

	while ((waiter = waiters_take_any(&d->job_watch->waiters))) {
		reply_error(&waiter->reply, EXIT_NO_DIRECTOR, ERROR_NO_DIRECTOR, d->outbox);
		free(waiter);
	}
}

const struct director_module job_watch_module = {
	.state = MODULE_STATE(job_watch),
	.open = job_watch_init,
	.close = job_watch_fini,
	.stop = job_watch_stop,
	.turn = job_watch_turn,
	.deadline_us = job_watch_deadline_us,
};
