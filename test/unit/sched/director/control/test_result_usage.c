/* The director applies each worker's quota for results from the jobs' records. */
#include "sched/director/control/context.h"
#include "sched/director/control/queue/wait_reason.h"
#include "sched/director/control/results/result_usage.h"
#include "sched/shared/api/files.h"
#include "sched/shared/proto/results/result_checks.h"
#include "test/unit/sched/director_talk.h"

#define MIB       (UINT64_C(1) << 20)
#define SPOOL_MAX (100 * MIB)
#define PLENTY    (1000 * SPOOL_MAX)
#define HISTORY   4u

enum user { ALICE = 1000, BOB, CAROL };

static void send_checks(struct world *w, struct result_checks checks, uint64_t free_bytes)
{
	struct buffer body = BUFFER_INIT(FRAME_MAX);

	checks.room = (struct result_room){SPOOL_MAX, free_bytes, {.is_obsolete = true}};
	fake_say(w, &w->worker[0], FRAME_RESULT_CHECKS, result_checks_encode(&checks, &body),
		 &body);
	world_pump(w);
}

static void report_free_space(struct world *w, uint64_t free_bytes)
{
	send_checks(w, (struct result_checks){0}, free_bytes);
}

static int open_world(void **state)
{
	struct world *w = *state = world_open(1000);
	const struct director_config config = {
		.self = world_id(0xd1), .boot = 1, .lease_ms = LEASE_MS, .elements_max = HISTORY};

	w->level = SCHEMA_LATEST;
	w->worker[0].can_hold = EXEC_CAP_FILES;
	director_close(w->director[1]);
	w->director[1] = director_open(&config, w->kv);
	world_lead(w, 1);
	world_connect(w, 0);
	report_free_space(w, PLENTY);
	return 0;
}

static int close_world(void **state)
{
	world_close(*state);
	return 0;
}

static void pass_seconds(struct world *w, uint32_t seconds)
{
	for (uint32_t i = 0; i < seconds; i++) {
		w->now_us += SECOND;
		w->wall_us += SECOND;
		world_pump(w);
	}
}

static struct id submit_as(struct world *w, enum user user, struct job_spec spec)
{
	struct buffer body = BUFFER_INIT(JOB_SIZE_MAX);

	if (spec.steps.len == 0)
		spec.command = BYTES("\x91\xa4true");
	spec.exec_options.files.download = BYTES("f\n");
	const struct submit_request request = {.spec = spec};

	return submitted_id(
		w, ask(w, RPC_SUBMIT, user, submit_request_encode(&request, &body), &body));
}

static void report_end(struct world *w, struct id job, struct attempt_report report)
{
	struct fake *worker = &w->worker[0];
	struct buffer body = BUFFER_INIT(FRAME_MAX);

	report.node = worker->id;
	report.attempt = (struct attempt){.job = job, .number = look(w, job).attempt};
	report.kind = REPORT_ENDED;
	report.started_wall_us = report.ended_wall_us = w->wall_us;
	report.results_keep_s = KEEP_UNTIL_FETCHED;
	fake_find(worker, report.attempt)->state = HELD_ENDED;
	fake_say(w, worker, FRAME_REPORT, attempt_report_encode(&report, &body), &body);
	world_pump(w);
}

static struct id save(struct world *w, enum user user, uint64_t bytes)
{
	const struct id job = submit_as(w, user, (struct job_spec){0});

	assert_int_equal(look(w, job).state, JOB_EXECUTING);
	report_end(w, job, (struct attempt_report){.results_bytes = bytes});
	return job;
}

static void act_on(struct world *w, enum user user, struct id job, enum job_action action)
{
	struct job_action_request request = {.action = action};
	struct buffer body = BUFFER_INIT(FILE_MESSAGE_MAX);

	id_format(job, request.prefix);
	(void)ask(w, RPC_JOB_ACTION, user, job_action_request_encode(&request, &body), &body);
}

static bool has_to_wait(struct world *w, enum user user)
{
	const struct director *d = w->director[1];
	char reason[REASON_TEXT_MAX];

	w->now_us += SECOND / 10;
	pass_seconds(w, 1); /* until the next count */
	const struct id job = submit_as(w, user, (struct job_spec){0});
	const bool waits = look(w, job).state == JOB_QUEUED;

	if (!waits) {
		report_end(w, job, (struct attempt_report){0});
		return false;
	}
	wait_reason_queued(d, job_index_find(&d->jobs, job), reason);
	if (!strstr(reason, "results is full"))
		fail_msg("it waits for another reason: %s", reason);
	(void)cancel(w, job);
	assert_int_equal(look(w, job).state, JOB_CANCELLED);
	return true;
}

static void confirm(struct world *w, enum user user, struct id job)
{
	struct results_release_request request = {0};
	struct buffer body = BUFFER_INIT(FILE_MESSAGE_MAX);

	id_format(job, request.prefix);
	(void)ask(w, RPC_RESULTS_CONFIRM, user, results_release_request_encode(&request, &body),
		  &body);
}

static void an_owner_waits_from_the_report_until_the_confirmation(void **state)
{
	struct world *w = *state;

	(void)save(w, ALICE, 69 * MIB);
	const struct id last = save(w, ALICE, MIB);
	const struct id next = submit_as(w, ALICE, (struct job_spec){0});

	assert_int_equal(look(w, next).state, JOB_QUEUED);
	assert_false(has_to_wait(w, BOB));
	confirm(w, ALICE, last);
	pass_seconds(w, 1);
	assert_int_equal(look(w, next).state, JOB_EXECUTING);
}

static void on_a_full_spool_only_owners_with_an_equal_share_wait(void **state)
{
	struct world *w = *state;

	(void)save(w, ALICE, 50 * MIB);
	(void)save(w, BOB, 40 * MIB);
	assert_false(has_to_wait(w, ALICE));
	(void)save(w, CAROL, 10 * MIB);
	assert_true(has_to_wait(w, ALICE));
	assert_true(has_to_wait(w, BOB));
	assert_false(has_to_wait(w, CAROL));
}

static void a_new_director_counts_the_same(void **state)
{
	struct world *w = *state;

	(void)save(w, ALICE, 70 * MIB);
	world_fail_over(w);
	report_free_space(w, PLENTY);
	assert_int_equal(look(w, submit_as(w, ALICE, (struct job_spec){0})).state, JOB_QUEUED);
}

static void output_counts_only_while_it_exceeds_the_free_space(void **state)
{
	struct world *w = *state;

	report_end(w, submit_as(w, ALICE, (struct job_spec){0}),
		   (struct attempt_report){.results_bytes = 2, .out_size = SPOOL_MAX});
	assert_false(has_to_wait(w, ALICE));
	report_free_space(w, SPOOL_MAX - 1);
	assert_true(has_to_wait(w, ALICE));
}

static void received_results_count_only_while_they_exceed_the_free_space(void **state)
{
	struct world *w = *state;
	const struct result_check check = {
		.attempt = {.job = save(w, ALICE, SPOOL_MAX), .number = 1},
		.state = RESULT_NEEDED,
		.was_received = true};

	assert_true(has_to_wait(w, ALICE));
	send_checks(w, (struct result_checks){.count = 1, .items = {check}}, PLENTY);
	assert_false(has_to_wait(w, ALICE));
	report_free_space(w, SPOOL_MAX - 1);
	assert_true(has_to_wait(w, ALICE));
	assert_false(has_to_wait(w, BOB));
}

static void the_number_of_attempts_is_limited_on_any_disk(void **state)
{
	const struct worker_entry worker = {.id = world_id(1), .spool.free_bytes = UINT64_MAX};
	struct result_usage usage = {0};
	struct full_quotas full = {0};

	(void)state;
	for (uint32_t i = 1; i < 100000; i++)
		result_usage_add(&usage, worker.id, ALICE, USAGE_OTHER, 1);
	result_usage_list_full(&usage, &worker, &full);
	assert_int_equal(full.count, 0);
	result_usage_add(&usage, worker.id, BOB, USAGE_UNFETCHED, 1);
	result_usage_list_full(&usage, &worker, &full);
	assert_int_equal(full.count, 1);
	assert_int_equal(full.items[0].owner_hash, ALICE);
	free(full.items);
	result_usage_fini(&usage);
}

static bool blocks_packing(const struct worker_entry *worker, bool has_copy)
{
	struct result_usage usage = {0};
	struct full_quotas full = {0};

	result_usage_add(&usage, worker->id, ALICE, USAGE_UNFETCHED, MIB);
	result_usage_mark_packed(&usage, worker->id, ALICE, has_copy);
	result_usage_list_full(&usage, worker, &full);
	const bool blocks = full.count == 1 && full.items[0].blocks_packing;

	free(full.items);
	result_usage_fini(&usage);
	return blocks;
}

static void a_draining_worker_packs_no_more_until_the_last_result_is_copied(void **state)
{
	struct worker_entry worker = {.id = world_id(1), .spool.max_bytes = SPOOL_MAX};

	(void)state;
	assert_false(blocks_packing(&worker, false));
	worker.admin.mode = WORKER_ADMIN_DRAINING;
	assert_true(blocks_packing(&worker, false));
	assert_false(blocks_packing(&worker, true));
}

static void inputs_never_count_against_a_dependent(void **state)
{
	const struct worker_entry worker = {
		.id = world_id(1), .spool.max_bytes = SPOOL_MAX, .spool.free_bytes = MIB};
	struct result_usage usage = {0};
	struct full_quotas full = {0};

	(void)state;
	result_usage_add(&usage, worker.id, ALICE, USAGE_INPUT, SPOOL_MAX);
	result_usage_add(&usage, worker.id, BOB, USAGE_UNFETCHED, SPOOL_MAX);
	result_usage_list_full(&usage, &worker, &full);
	assert_int_equal(full.count, 2);
	assert_true(full.items[0].admits_dependents);
	assert_false(full.items[1].admits_dependents);
	free(full.items);
	result_usage_fini(&usage);
}

/* Nobody could make room: the results of a job that has not ended cannot be fetched or deleted. */
static void a_retry_does_not_wait_for_the_quota_that_its_job_fills(void **state)
{
	struct world *w = *state;
	const struct job_step step = {.name = "a", .command = BYTES("\x91\xa4true"), .retries = 1};
	const struct attempt_report failure = {.code = 1, .results_bytes = SPOOL_MAX};
	AUTO_BUFFER steps = BUFFER_INIT(JOB_SIZE_MAX);

	assert_int_equal(job_steps_encode(&step, 1, &steps), OK);
	const struct id job = submit_as(w, ALICE, (struct job_spec){.steps = buffer_bytes(&steps)});

	report_free_space(w, MIB);
	report_end(w, job, failure);
	pass_seconds(w, 1);
	assert_int_equal(look(w, job).state, JOB_EXECUTING);
	report_end(w, job, failure);
	assert_int_equal(look(w, job).state, JOB_FAILED);
	assert_true(has_to_wait(w, ALICE));
	act_on(w, ALICE, job, JOB_ACTION_RETRY);
	assert_int_equal(look(w, job).state, JOB_EXECUTING);
}

static void a_needed_element_keeps_no_later_records(void **state)
{
	struct world *w = *state;
	const uint32_t count = 4 * HISTORY;
	const struct job_array range = {.first = 1, .last = count, .step = 1, .max_parallel = 1};
	const struct id array = submit_as(w, ALICE, (struct job_spec){.array = range});
	const struct job_index *jobs = &w->director[1]->jobs;

	for (uint32_t index = 1; index <= count; index++) {
		const struct id element = job_array_element_id(array, index);

		report_end(w, element, (struct attempt_report){.code = 1, .results_bytes = 2000});
		if (index > 1)
			confirm(w, ALICE, element);
	}
	pass_seconds(w, 20);
	assert_non_null(job_index_find(jobs, job_array_element_id(array, 1)));
	assert_int_equal(jobs->count, 1 + HISTORY);
}

#define WORLD_TEST(name) cmocka_unit_test_setup_teardown(name, open_world, close_world)

int main(void)
{
	const struct CMUnitTest tests[] = {
		WORLD_TEST(an_owner_waits_from_the_report_until_the_confirmation),
		WORLD_TEST(on_a_full_spool_only_owners_with_an_equal_share_wait),
		WORLD_TEST(a_new_director_counts_the_same),
		WORLD_TEST(output_counts_only_while_it_exceeds_the_free_space),
		WORLD_TEST(received_results_count_only_while_they_exceed_the_free_space),
		cmocka_unit_test(the_number_of_attempts_is_limited_on_any_disk),
		cmocka_unit_test(a_draining_worker_packs_no_more_until_the_last_result_is_copied),
		cmocka_unit_test(inputs_never_count_against_a_dependent),
		WORLD_TEST(a_retry_does_not_wait_for_the_quota_that_its_job_fills),
		WORLD_TEST(a_needed_element_keeps_no_later_records)};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
