/* Changes to the timeout of a job that has workers. The steps are described in the header. */
#include "sched/director/control/jobs/timeout_changes.h"

#include <stdio.h>
#include <stdlib.h>

#include "core/base/grow.h"
#include "core/base/minmax.h"
#include "sched/director/control/context.h"
#include "sched/director/control/queue/given_back.h"
#include "sched/director/control/reply.h"
#include "sched/director/control/txn.h"
#include "sched/director/control/workers/worker_command.h"

#define CONFIRM_US (TIMEOUT_CONFIRM_S * UINT64_C(1000000))

/* A request goes through these in order, and may end in any of them. */
enum phase { PHASE_OFFER, PHASE_COMMIT, PHASE_ENFORCE };

enum answer { ANSWER_AWAITED, ANSWER_CONFIRMED, ANSWER_TOO_LATE };

/* It outlasts its attempt: one that has ended meanwhile may have reached the old timeout. */
struct asked_attempt {
	struct attempt attempt;
	struct id worker;
	enum answer answer;
};

struct timeout_request {
	struct id job;
	struct job_set_request set;
	struct reply_target reply;
	enum phase phase;
	uint64_t expires_us;         /* UINT64_MAX in PHASE_COMMIT */
	uint64_t timeout_ms, serial; /* what the workers are asked to confirm */
	struct asked_attempt *asked;
	uint32_t asked_count, asked_capacity;
};

struct timeout_changes {
	struct timeout_request *items; /* at most one for each job */
	uint32_t count;
	uint32_t capacity;
	uint64_t serial;
};

static struct timeout_request *find_request(const struct director *d, struct id job)
{
	for (uint32_t i = 0; i < d->timeout_changes->count; i++)
		if (id_equal(d->timeout_changes->items[i].job, job))
			return &d->timeout_changes->items[i];
	return NULL;
}

/* Moves the last request into its place. */
static void remove_request(struct director *d, struct timeout_request *request)
{
	free(request->asked);
	*request = d->timeout_changes->items[--d->timeout_changes->count];
}

static struct asked_attempt *find_asked(const struct timeout_request *request,
					struct attempt attempt)
{
	for (uint32_t i = 0; i < request->asked_count; i++)
		if (attempt_equal(request->asked[i].attempt, attempt))
			return &request->asked[i];
	return NULL;
}

static const struct asked_attempt *find_answer(const struct timeout_request *request,
					       enum answer answer)
{
	for (uint32_t i = 0; i < request->asked_count; i++)
		if (request->asked[i].answer == answer)
			return &request->asked[i];
	return NULL;
}

/* --- Asking the workers --- */

/* A withheld assignment, and that of a task which waits for the others' pulls or was given back, is
 * built later from the committed record. An attempt that is being aborted ends whatever its timeout. */
bool timeout_changes_affect(const struct job_entry *entry, const struct job_spec *spec)
{
	return entry->worker && !job_entry_is_preassigned(entry) &&
	       !job_entry_is_given_back(entry) && entry->delivery != DELIVERY_PULLED &&
	       entry->state != JOB_ABORTING && job_spec_step(spec, entry->step).timeout_ms == 0;
}

void timeout_changes_send(struct director *d, const struct job_entry *entry)
{
	const struct timeout_request *request = find_request(d, job_entry_attempt(entry).job);
	struct job job;

	if (!entry->worker || txn_read_job(d, entry, &job) != OK ||
	    !timeout_changes_affect(entry, &job.spec))
		return;
	if (request)
		worker_command_set_timeout(d, entry, request->timeout_ms, request->serial);
	else if (job.spec.timeout_ms > 0)
		worker_command_set_timeout(d, entry, job.spec.timeout_ms, 0);
}

/* The clock keeps the serials of successive directors apart. */
static void start_asking(struct director *d, struct timeout_request *request, uint64_t timeout_ms)
{
	d->timeout_changes->serial = max_u64(d->timeout_changes->serial + 1, d->wall_us);
	request->serial = d->timeout_changes->serial;
	request->timeout_ms = timeout_ms;
	request->asked_count = 0;
}

/* A retry or a later step may start while the change waits. */
static void ask_new_attempts(struct director *d, struct timeout_request *request,
			     const struct job_entry *entry)
{
	struct job job;

	if (txn_read_job(d, entry, &job) != OK)
		return;
	for (; entry; entry = entry->next_step) {
		if (!timeout_changes_affect(entry, &job.spec) ||
		    find_asked(request, job_entry_attempt(entry)))
			continue;
		worker_command_set_timeout(d, entry, request->timeout_ms, request->serial);
		GROW(request->asked, request->asked_capacity, request->asked_count + 1, 4);
		request->asked[request->asked_count++] = (struct asked_attempt){
			job_entry_attempt(entry), entry->worker->id, ANSWER_AWAITED};
	}
}

void timeout_changes_begin(struct director *d, const struct job_entry *entry, uint64_t old_ms,
			   const struct job_set_request *set, const struct reply_target *reply)
{
	struct timeout_changes *changes = d->timeout_changes;

	if (find_request(d, entry->id) || changes->count == DEFERRED_REQUESTS_MAX) {
		reply_refuse(
			d, reply, EXIT_NO_DIRECTOR,
			"an earlier change of a timeout is still waiting for a worker; try again");
		return;
	}
	GROW(changes->items, changes->capacity, changes->count + 1, 4);
	struct timeout_request *request = &changes->items[changes->count++];

	*request = (struct timeout_request){.job = entry->id,
					    .set = *set,
					    .reply = *reply,
					    .phase = PHASE_OFFER,
					    .expires_us = d->now_us + CONFIRM_US};
	start_asking(d, request, old_ms == 0 ? 0 : max_u64(old_ms, set->timeout_ms));
	ask_new_attempts(d, request, entry);
}

void timeout_changes_handle_answer(struct director *d, const struct event *event)
{
	struct timeout_answer answer;

	if (timeout_answer_decode(event->frame.body, &answer) != OK)
		return;
	const struct timeout_request *request = find_request(d, answer.attempt.job);

	if (!request || request->serial != answer.serial)
		return;
	struct asked_attempt *asked = find_asked(request, answer.attempt);

	if (asked && asked->answer == ANSWER_AWAITED &&
	    id_equal(asked->worker, event->frame.peer.id))
		asked->answer = answer.is_too_late ? ANSWER_TOO_LATE : ANSWER_CONFIRMED;
}

/* --- Advancing --- */

static const char *name_worker(struct director *d, const struct asked_attempt *asked,
			       char name[NAME_MAX_LEN + 1])
{
	const struct worker_entry *worker =
		asked ? worker_table_find(&d->workers, asked->worker) : NULL;

	return worker ? worker_entry_name(worker, name) : "the job's worker";
}

static void refuse_unconfirmed(struct director *d, const struct timeout_request *request)
{
	char name[NAME_MAX_LEN + 1], text[RPC_ERROR_MAX];

	snprintf(text, sizeof(text), "%.64s has not confirmed the new timeout within %d s; %s",
		 name_worker(d, find_answer(request, ANSWER_AWAITED), name), TIMEOUT_CONFIRM_S,
		 request->phase == PHASE_OFFER
			 ? "the job is unchanged, so try again when it responds"
			 : "the change is recorded, and takes effect when it responds");
	reply_conflict(d, &request->reply, text);
}

/* Returns false if the request has been answered. */
static bool advance(struct director *d, struct timeout_request *request, timeout_commit_fn *commit)
{
	struct job_entry *entry = job_index_find(&d->jobs, request->job);

	if (request->phase == PHASE_COMMIT)
		return true;
	if (!entry) {
		reply_job_gone(d, &request->reply);
		return false;
	}
	if (request->phase == PHASE_OFFER && find_answer(request, ANSWER_TOO_LATE)) {
		reply_conflict(d, &request->reply,
			       "the job reached its timeout before its worker got the new one");
		return false;
	}
	if (job_entry_is_committed(entry))
		ask_new_attempts(d, request, entry);
	if (!job_entry_is_committed(entry) || find_answer(request, ANSWER_AWAITED)) {
		if (d->now_us < request->expires_us)
			return true;
		refuse_unconfirmed(d, request);
		return false;
	}
	if (request->phase == PHASE_ENFORCE) {
		reply_ok(&request->reply, d->outbox);
		return false;
	}
	struct pending_batch *batch = commit(d, entry, &request->set, &request->reply);

	if (!batch)
		return false;
	pending_batch_on_commit(batch, &(struct commit_action){.kind = ON_COMMIT_SET_TIMEOUT,
							       .subject = request->job});
	request->phase = PHASE_COMMIT;
	request->expires_us = UINT64_MAX;
	return true;
}

/* Take back the offer, unless it has been committed. */
static void finish(struct director *d, struct timeout_request *request)
{
	const struct job_entry *entry = job_index_find(&d->jobs, request->job);
	const bool is_withdrawn = request->phase == PHASE_OFFER;

	remove_request(d, request);
	for (; entry && is_withdrawn; entry = entry->next_step)
		timeout_changes_send(d, entry);
}

void timeout_changes_run(struct director *d, timeout_commit_fn *commit)
{
	for (uint32_t i = d->timeout_changes->count; i-- > 0;)
		if (!advance(d, &d->timeout_changes->items[i], commit))
			finish(d, &d->timeout_changes->items[i]);
}

void timeout_changes_batch_done(struct director *d, struct id job, bool committed)
{
	struct timeout_request *request = find_request(d, job);

	if (!request || request->phase != PHASE_COMMIT)
		return;
	/* The store may still apply the batch, so the workers keep the longer timeout. */
	if (!committed) {
		reply_outcome_unknown(&request->reply,
				      "cannot confirm that the change was committed; try again",
				      d->outbox);
		remove_request(d, request);
		return;
	}
	request->phase = PHASE_ENFORCE;
	request->expires_us = d->now_us + CONFIRM_US;
	if (request->timeout_ms != request->set.timeout_ms)
		start_asking(d, request, request->set.timeout_ms);
}

uint64_t timeout_changes_deadline_us(const struct director *d)
{
	uint64_t deadline_us = UINT64_MAX;

	for (uint32_t i = 0; i < d->timeout_changes->count; i++)
		deadline_us = min_u64(deadline_us, d->timeout_changes->items[i].expires_us);
	return deadline_us;
}

/* Tell all waiting clients to retry with the next director. */
static void timeout_changes_stop(struct director *d)
{
	while (d->timeout_changes->count > 0) {
		reply_outcome_unknown(&d->timeout_changes->items[0].reply, ERROR_NO_DIRECTOR,
				      d->outbox);
		remove_request(d, &d->timeout_changes->items[0]);
	}
}

static void timeout_changes_fini(struct director *d)
{
	while (d->timeout_changes->count > 0)
		remove_request(d, &d->timeout_changes->items[0]);
	free(d->timeout_changes->items);
}

const struct director_module timeout_changes_module = {
	.state = MODULE_STATE(timeout_changes),
	.close = timeout_changes_fini,
	.stop = timeout_changes_stop,
};
