/* A worker that cannot isolate jobs gets only those of its own user. Jobs here are of uid 1000. */
#include "sched/shared/api/problem.h"
#include "test/unit/sched/director_trace.h"

#define CAUSE "cannot isolate jobs: no namespaces"

static void connect_without_isolation(struct world *w, const char *name, uint32_t own_uid)
{
	w->worker[worker_index(name)].own_jobs_only =
		(struct own_jobs_only){.cause = CAUSE, .user.uid = own_uid};
	w->worker[worker_index(name)].can_hold |= EXEC_CAP_INPUT;
	connect_worker(w, name);
}

/* Starts a new trace once the workers have connected. */
static void settle(struct world *w)
{
	advance(w, SECOND);
	trace.text[0] = '\0';
}

static void expect_job(uint32_t number, const char *line)
{
	assert_string_equal(trace.job_line[number - 1], line);
}

/* The detail of the entry `cannot-isolate` must contain `text`. With NULL there must be none. */
static void expect_problem(struct world *w, const char *text)
{
	AUTO_PROBLEMS list = {0};
	const char *detail = NULL;

	director_list_problems(w->director[w->leader], &list);
	for (uint32_t i = 0; i < list.count; i++)
		if (list.items[i].kind == PROBLEM_CANNOT_ISOLATE)
			detail = list.items[i].detail;
	assert_true(text ? detail && strstr(detail, text) : !detail);
}

static void job_waits_without_an_attempt_until_a_worker_can_isolate_it(void **state)
{
	struct world *w = empty_world(state);

	connect_without_isolation(w, "w1", 1001);
	settle(w);
	expect_problem(w, NULL);
	submit_job(w, (struct wanted){0});
	advance(w, 30 * SECOND);
	expect_trace(w, "job 1 queued");
	expect_problem(w, CAUSE);
	expect_problem(w, "; or if its users trust each other, set job_isolation = no");
	connect_worker(w, "w2");
	settle(w);
	expect_job(1, "executing on w2, attempt 1");
	expect_problem(w, NULL);
}

static void jobs_go_only_to_the_worker_of_their_user(void **state)
{
	struct world *w = empty_world(state);

	connect_without_isolation(w, "w1", 1001);
	connect_without_isolation(w, "w2", 1000);
	connect_without_isolation(w, "w3", 1002);
	for (int i = 0; i < TRACE_JOBS; i++)
		submit_job(w, (struct wanted){0});
	settle(w);
	assert_int_equal(w->worker[0].count + w->worker[2].count, 0);
	expect_job(1, "executing on w2, attempt 1");
	expect_problem(w, NULL); /* the others wait only for a slot */
}

static void waiting_job_of_a_higher_priority_blocks_no_other(void **state)
{
	struct world *w = empty_world(state);
	const struct submit_request of_root = {.spec.command = BYTES("\x91\xa4true")};
	struct buffer body = BUFFER_INIT(JOB_TEXT_MAX);

	connect_without_isolation(w, "w1", 1001);
	submit_job(w, (struct wanted){.priority = JOB_PRIORITY_MAX});
	const enum err err = submit_request_encode(&of_root, &body);

	trace.job[trace.job_count++] = submitted_id(w, ask(w, RPC_SUBMIT, 0, err, &body));
	settle(w);
	expect_job(1, "queued");
	expect_job(2, "executing on w1, attempt 1");
}

static void job_starts_once_the_worker_reports_that_it_can_isolate(void **state)
{
	struct world *w = empty_world(state);

	connect_without_isolation(w, "w1", 1001);
	submit_job(w, (struct wanted){0});
	settle(w);
	w->worker[0].own_jobs_only = (struct own_jobs_only){0};
	fake_attach(w, &w->worker[0]);
	settle(w);
	expect_job(1, "executing on w1, attempt 1");
}

static void next_step_waits_for_the_worker_that_has_its_directory(void **state)
{
	struct world *w = empty_world(state);

	connect_worker(w, "w1");
	const struct id job = three_steps(w, ON_LOST_RESTART);

	act_good(w, job, JOB_ACTION_STOP, "");
	end_job(w, 0, job, 0);
	w->worker[0].own_jobs_only = (struct own_jobs_only){.cause = CAUSE, .user.uid = 1001};
	fake_attach(w, &w->worker[0]);
	settle(w);
	act_good(w, job, JOB_ACTION_RESUME, "");
	settle(w);
	assert_int_equal(w->worker[0].count, 0);
	expect_problem(w, CAUSE);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		trace_test(job_waits_without_an_attempt_until_a_worker_can_isolate_it),
		trace_test(jobs_go_only_to_the_worker_of_their_user),
		trace_test(waiting_job_of_a_higher_priority_blocks_no_other),
		trace_test(job_starts_once_the_worker_reports_that_it_can_isolate),
		trace_test(next_step_waits_for_the_worker_that_has_its_directory),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
