/* Director tests that read as a story: act on named workers and numbered jobs, then compare a trace
 * of what changed. See director/control/test_lease_expiry.c.
 *
 * The trace has a line for each change of a worker's status or lease, as the director sees it, and
 * for each committed change of a job. Workers are "w1" to "w3", and jobs count from 1. */
#pragma once

#include "sched/director/control/context.h"
#include "test/unit/sched/director_plan.h"

#define LEASE_US (LEASE_MS * UINT64_C(1000))

enum { TRACE_JOBS = 16, TRACE_LINE_SIZE = 64, TRACE_SIZE = 4096 };

static struct {
	char text[TRACE_SIZE]; /* the lines since the last expect_trace() */
	enum worker_status worker_status[WORKERS];
	bool holds_lease[WORKERS];
	struct id job[TRACE_JOBS];
	char job_line[TRACE_JOBS][TRACE_LINE_SIZE];
	uint32_t job_count;
} trace;

__attribute__((format(printf, 1, 2))) static void trace_add(const char *format, ...)
{
	const size_t used = strlen(trace.text);
	va_list arguments;

	assert_true(used + TRACE_LINE_SIZE < TRACE_SIZE);
	va_start(arguments, format);
	vsnprintf(trace.text + used, TRACE_LINE_SIZE, format, arguments);
	va_end(arguments);
}

static void trace_worker(struct world *w, int i)
{
	const struct worker_table *table = &w->director[w->leader]->workers;
	const struct worker_entry *worker = worker_table_find(table, w->worker[i].id);

	if (!worker)
		return;
	const enum worker_status status = worker_entry_status(table, worker);
	const bool holds_lease = w->now_us < worker_entry_lease_expiry_us(worker, LEASE_MS);

	if (status != trace.worker_status[i])
		trace_add("w%d %s\n", i + 1, worker_status_name(status));
	if (trace.holds_lease[i] && !holds_lease)
		trace_add("w%d lease expired\n", i + 1);
	trace.worker_status[i] = status;
	trace.holds_lease[i] = holds_lease;
}

static void trace_job(struct world *w, uint32_t i)
{
	struct state_key key = state_key_job(trace.job[i]);
	char line[TRACE_LINE_SIZE] = "removed";
	struct bytes value;
	struct job job;

	if (kv_get(w->kv, state_key_bytes(&key), &value) == OK) {
		assert_int_equal(job_decode(value, &job), OK);
		snprintf(line, sizeof(line), "%s",
			 job.state == JOB_QUEUED && job.attempt ? "requeued"
								: job_state_name(job.state));
		for (int k = 0; k < WORKERS && job_state_is_assigned(job.state); k++)
			if (id_equal(job.worker, w->worker[k].id))
				snprintf(line, sizeof(line), "%s on w%d, attempt %u",
					 job_state_name(job.state), k + 1, job.attempt);
	}
	if (strcmp(line, trace.job_line[i]) != 0)
		trace_add("job %u %s\n", i + 1, line);
	memcpy(trace.job_line[i], line, sizeof(line));
}

static void trace_changes(struct world *w)
{
	for (int i = 0; i < WORKERS; i++)
		trace_worker(w, i);
	for (uint32_t i = 0; i < trace.job_count; i++)
		trace_job(w, i);
}

static void expect_trace_lines(struct world *w, const char *const *lines)
{
	char expected[TRACE_SIZE] = "";

	for (size_t used = 0; *lines; lines++)
		used += (size_t)snprintf(expected + used, sizeof(expected) - used, "%s\n", *lines);
	trace_changes(w);
	if (strcmp(trace.text, expected) != 0)
		fail_msg("expected the trace\n%sbut it is\n%s", expected, trace.text);
	trace.text[0] = '\0';
}

/* Compare the lines since the last call, and start a new trace. NULL expects no change. */
#define expect_trace(w, ...) expect_trace_lines(w, (const char *const[]){__VA_ARGS__, NULL})

/* --- Actions --- */

static int worker_index(const char *name)
{
	assert_true(name[0] == 'w' && name[1] >= '1' && name[1] - '1' < WORKERS);
	return name[1] - '1';
}

static void connect_worker(struct world *w, const char *name)
{
	world_connect(w, worker_index(name));
}

static void disconnect(struct world *w, const char *name)
{
	world_cut(w, worker_index(name));
	trace_changes(w);
}

/* Let time pass. Connected workers renew their leases, and the others end their attempts when
 * theirs run out. */
static void advance(struct world *w, uint64_t us)
{
	for (const uint64_t end_us = w->now_us + us; w->now_us < end_us;) {
		world_pass(w, end_us - w->now_us < SECOND ? end_us - w->now_us : SECOND);
		for (struct fake *f = w->worker; f < w->worker + WORKERS; f++)
			if (f->connected)
				fake_ask(w, f);
			else if (f->lease_us <= w->now_us)
				f->count = 0;
		world_pump(w);
		trace_changes(w);
	}
}

static void submit_job(struct world *w, struct wanted job)
{
	const struct id id = submitted_id(w, submit(w, job));

	assert_true(trace.job_count < TRACE_JOBS);
	trace.job[trace.job_count++] = id;
	trace_changes(w);
}

static void exit_job(struct world *w, uint32_t number, const char *worker, int32_t code)
{
	end_job(w, worker_index(worker), trace.job[number - 1], code);
}

/* --- Set-up --- */

/* A director without workers or jobs. The test's teardown, close_world, frees it. */
static struct world *empty_world(void **state)
{
	struct world *w = *state = upgraded();

	memset(&trace, 0, sizeof(trace));
	w->observe = trace_changes;
	return w;
}

static struct world *world_with_running_job(void **state, const char *worker, struct wanted job)
{
	struct world *w = empty_world(state);

	connect_worker(w, worker);
	submit_job(w, job);
	advance(w, SECOND);
	trace.text[0] = '\0';
	return w;
}

static int close_world(void **state)
{
	world_close(*state);
	return 0;
}

#define trace_test(name) cmocka_unit_test_teardown(name, close_world)
