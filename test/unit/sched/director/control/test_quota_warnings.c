/* A problem names an owner at four fifths of a quota for files or their records, before any job waits. */
#include "sched/shared/api/files.h"
#include "sched/shared/api/problem.h"
#include "sched/shared/proto/results/result_checks.h"
#include "test/unit/sched/director_talk.h"

#define STATE_SIZE (512u << 10)
#define JOBS_TRIED 400u
#define MIB        (UINT64_C(1) << 20)

static int open_world(void **state)
{
	struct world *w = *state = world_open(1000);
	const struct director_config config = {
		.self = world_id(0xd1), .boot = 1, .lease_ms = LEASE_MS, .state_max = STATE_SIZE};

	w->level = SCHEMA_LATEST;
	w->worker[0].can_hold = EXEC_CAP_FILES;
	director_close(w->director[1]);
	w->director[1] = director_open(&config, w->kv);
	world_lead(w, 1);
	world_connect(w, 0);
	return 0;
}

static int close_world(void **state)
{
	world_close(*state);
	return 0;
}

/* The director checks the quotas about once a second. */
static void await_check(struct world *w)
{
	for (uint32_t i = 0; i < 2; i++) {
		w->now_us += SECOND;
		w->wall_us += SECOND;
		world_pump(w);
	}
}

/* Its elements run one at a time. */
static struct id submit_array(struct world *w, struct bytes download)
{
	const struct submit_request request = {.spec = {.command = BYTES("\x91\xa4true"),
							.exec_options.files.download = download,
							.array = {1, JOBS_TRIED, 1, 1, {0}}}};
	struct buffer body = BUFFER_INIT(JOB_SIZE_MAX);

	return submitted_id(
		w, ask(w, RPC_SUBMIT, 1000, submit_request_encode(&request, &body), &body));
}

/* Returns false if the element has not started. Its record gets 4 KiB of output. */
static bool end_element(struct world *w, struct id array, uint32_t index,
			struct attempt_report report)
{
	static const uint8_t tail[OUTPUT_TAIL_MAX];
	struct fake *worker = &w->worker[0];

	report.node = worker->id;
	report.attempt = (struct attempt){.job = job_array_element_id(array, index), .number = 1};
	report.kind = REPORT_ENDED;
	report.started_wall_us = report.ended_wall_us = w->wall_us;
	report.out_tail = bytes_of(tail, sizeof(tail));
	report.results_keep_s = KEEP_UNTIL_FETCHED;
	struct held_attempt *held = fake_find(worker, report.attempt);
	struct buffer body = BUFFER_INIT(FRAME_MAX);

	if (!held)
		return false;
	held->state = HELD_ENDED;
	fake_say(w, worker, FRAME_REPORT, attempt_report_encode(&report, &body), &body);
	world_pump(w);
	await_check(w);
	return true;
}

static bool has_problem(struct world *w, const char *text)
{
	AUTO_PROBLEMS list = {0};

	director_list_problems(w->director[w->leader], &list);
	for (uint32_t i = 0; i < list.count; i++)
		if (list.items[i].kind == PROBLEM_RESULTS_FULL &&
		    list.items[i].subject[0] != '\0' && strstr(list.items[i].detail, text))
			return true;
	return false;
}

static void delete_results(struct world *w, struct id array)
{
	struct results_release_request request = {0};
	struct buffer body = BUFFER_INIT(FILE_MESSAGE_MAX);

	id_format(array, request.prefix);
	const enum err err = results_release_request_encode(&request, &body);

	assert_int_equal(answer_of(w, ask(w, RPC_RESULTS_DELETE, 1000, err, &body))->code, EXIT_OK);
	await_check(w);
}

/* Run the array until its quota is full. The warning must begin at about four fifths of that, and last
 * until the owner makes room. */
static void expect_warning(struct world *w, struct id array, struct attempt_report report,
			   const char *text)
{
	uint32_t count = 0, first_warned = 0;

	while (end_element(w, array, count + 1, report)) {
		count++;
		if (first_warned == 0 && has_problem(w, text))
			first_warned = count;
		assert_int_equal(has_problem(w, ""), first_warned > 0);
	}
	assert_in_range(count, 20, JOBS_TRIED - 1);
	assert_in_range(100 * first_warned / count, 74, 86);
	for (uint32_t i = 0; i < 60; i++)
		await_check(w);
	assert_int_equal(look(w, array).state, JOB_FAILED);
	assert_true(has_problem(w, text));
	delete_results(w, array);
	assert_false(has_problem(w, ""));
}

static void records_of_results_warn(void **state)
{
	expect_warning(*state, submit_array(*state, BYTES("f\n")),
		       (struct attempt_report){.out_size = OUTPUT_TAIL_MAX, .results_bytes = 2000},
		       "quota for results in the cluster state is at least 80% full");
}

static void records_of_unread_output_warn(void **state)
{
	expect_warning(*state, submit_array(*state, (struct bytes){0}),
		       (struct attempt_report){.out_size = OUTPUT_TAIL_MAX + 1},
		       "quota for arrays' unread output in the cluster state is at least 80% full");
}

/* Unread output counts towards spool_max only while the disk is short of room. */
static void unread_output_on_a_worker_warns(void **state)
{
	struct world *w = *state;
	const struct result_checks checks = {.room = {.spool_max = 40 * MIB,
						      .free_bytes = 15 * MIB,
						      .verdict.is_obsolete = true}};
	struct buffer body = BUFFER_INIT(FRAME_MAX);

	fake_say(w, &w->worker[0], FRAME_RESULT_CHECKS, result_checks_encode(&checks, &body),
		 &body);
	expect_warning(w, submit_array(w, (struct bytes){0}),
		       (struct attempt_report){.out_size = MIB},
		       "quota for arrays' unread output on ");
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, open_world, close_world)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(records_of_results_warn),
		TEST(records_of_unread_output_warn),
		TEST(unread_output_on_a_worker_warns),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
