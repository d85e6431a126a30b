/* Director tests of the queue: equal workers, and jobs that are given by their spec. The workers have
 * the director's names here, "w0" and up. */
#pragma once

#include "sched/shared/api/limits.h"
#include "test/unit/sched/director_trace.h"

#define SECOND_MS UINT64_C(1000)
#define MINUTE_MS (60 * SECOND_MS)
#define HOUR_MS   (60 * MINUTE_MS)
#define DAY_MS    (24 * HOUR_MS)

/* Encoded. */
#define COMMAND BYTES("\x91\xa4true")
#define ON_W0   BYTES("\x91\xa7node=w0")
#define ON_W1   BYTES("\x91\xa7node=w1")

enum { ALICE = 1000, BOB, CAROL };

static void add_worker(struct world *w, int i, uint32_t slots, uint32_t cores)
{
	w->worker[i].slots = slots;
	w->worker[i].capacity.cpu_percent = UINT64_C(100) * cores;
	world_member(w, i, MEMBER_ALIVE);
	world_connect(w, i);
}

/* Each core has a slot. */
static struct world *world_with_workers(void **state, int count, uint32_t cores)
{
	struct world *w = empty_world(state);

	for (int i = 0; i < count; i++)
		add_worker(w, i, cores, cores);
	return w;
}

static void set_limit(struct world *w, const char *owner, enum limit_kind kind, uint64_t value)
{
	struct limit_set_request request = {.change = owner_limits_empty()};
	struct buffer body;

	snprintf(request.owner, sizeof(request.owner), "%s", owner);
	request.change.values[kind] = value;
	buffer_init(&body, FRAME_MAX);
	const uint64_t call =
		ask(w, RPC_LIMIT_SET, 0, limit_set_request_encode(&request, &body), &body);

	assert_int_equal(answer_of(w, call)->code, EXIT_OK);
}

/* A job without steps gets a command. */
static uint64_t send_spec(struct world *w, uint8_t method, uint32_t uid,
			  const struct job_spec *spec)
{
	struct submit_request request = {.spec = *spec};
	struct buffer body;

	if (spec->steps.len == 0)
		request.spec.command = COMMAND;
	buffer_init(&body, FRAME_MAX);
	return ask(w, method, uid, submit_request_encode(&request, &body), &body);
}

static struct job_entry *find_job(const struct world *w, struct id id)
{
	return job_index_find(&w->director[w->leader]->jobs, id);
}

static struct job_entry *submitted(struct world *w, uint64_t call)
{
	return find_job(w, submitted_id(w, call));
}

#define SEND(method, uid, ...) send_spec(w, method, uid, &(struct job_spec){__VA_ARGS__})
#define SUBMIT(uid, ...)       submitted(w, SEND(RPC_SUBMIT, uid, __VA_ARGS__))
#define PLAN(uid, ...)         answer_of(w, SEND(RPC_PLAN, uid, __VA_ARGS__))

/* The director gets the report with the next world_pump(). */
static void end_attempt(struct world *w, struct attempt attempt, int32_t code)
{
	for (struct fake *f = w->worker; f < w->worker + WORKERS; f++)
		for (uint32_t i = 0; i < f->count; i++)
			if (attempt_equal(f->held[i].attempt, attempt)) {
				f->held[i].state = HELD_ENDED;
				fake_report(w, f, attempt, REPORT_ENDED, code);
			}
}

/* Of a job or one of its tasks. */
static void report_exit(struct world *w, const struct job_entry *job, int32_t code)
{
	assert_true(job_state_is_assigned(job->state));
	end_attempt(w, job_entry_attempt(job), code);
	world_pump(w);
}

/* Jobs no longer exit when they are told to, so w->ends counts the victims. */
static void mute_workers(struct world *w)
{
	for (int i = 0; i < WORKERS; i++)
		w->worker[i].mute = true;
}

static const struct heard_answer *why(struct world *w, const struct job_entry *job)
{
	return answer_of(w, by_prefix(w, RPC_JOB_EXPLAIN, id_text(job->id).s));
}

static bool says(const struct heard_answer *answer, const char *text)
{
	assert_int_equal(answer->code, EXIT_OK);
	return memmem(answer->body, answer->len, text, strlen(text)) != NULL;
}
