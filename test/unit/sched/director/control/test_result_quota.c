/* The records of needed results stay in a state that is nearly full, and make new jobs wait. */
#include "sched/director/control/context.h"
#include "sched/director/control/queue/wait_reason.h"
#include "sched/director/control/reply.h"
#include "sched/shared/api/files.h"
#include "sched/shared/job/records/result_copy.h"
#include "test/unit/sched/director_talk.h"

#define STATE_SIZE  (256u << 10)
#define JOBS_TRIED  400u
#define OWNER_COUNT 9u

static void start_director(struct world *w, int at)
{
	const struct director_config config = {.self = world_id((uint8_t)(0xd0 + at)),
					       .boot = 1,
					       .lease_ms = LEASE_MS,
					       .state_max = STATE_SIZE};

	director_close(w->director[at]);
	w->director[at] = director_open(&config, w->kv);
	world_lead(w, at);
	world_connect(w, 0);
}

static int open_world(void **state)
{
	struct world *w = *state = world_open(1000);

	w->level = SCHEMA_LATEST;
	w->worker[0].can_hold = EXEC_CAP_FILES;
	start_director(w, 1);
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

/* Its record has about 2 KiB. */
static struct id submit_as(struct world *w, uint32_t uid, struct bytes download, uint32_t elements)
{
	char argument[2000];
	AUTO_BUFFER command = BUFFER_INIT(JOB_SIZE_MAX);
	struct buffer b;

	memset(argument, 'x', sizeof(argument) - 1);
	argument[sizeof(argument) - 1] = '\0';
	assert_null(job_command_encode((const char *const[]){"true", argument}, 2, &command));
	const struct submit_request request = {
		.spec = {.command = buffer_bytes(&command),
			 .exec_options.files.download = download,
			 .array = {elements > 0, elements, elements > 0, elements > 0, {0}}}};

	buffer_init(&b, JOB_SIZE_MAX);
	return submitted_id(w, ask(w, RPC_SUBMIT, uid, submit_request_encode(&request, &b), &b));
}

static struct id submit_job(struct world *w, struct bytes download, uint32_t elements)
{
	return submit_as(w, 1000, download, elements);
}

static void delete_results(struct world *w, struct id job)
{
	struct results_release_request request = {0};
	struct buffer b;

	id_format(job, request.prefix);
	buffer_init(&b, FILE_MESSAGE_MAX);
	(void)ask(w, RPC_RESULTS_DELETE, 1000, results_release_request_encode(&request, &b), &b);
}

static void jobs_with_results_wait_for_room_for_their_records(void **state)
{
	struct world *w = *state;
	struct id jobs[JOBS_TRIED];
	char reason[REASON_TEXT_MAX];
	uint32_t count = 0;

	for (;; count++) {
		assert_true(count < JOBS_TRIED);
		jobs[count] = submit_job(w, BYTES("f\n"), 0);
		if (look(w, jobs[count]).state == JOB_QUEUED)
			break;
		end_job(w, 0, jobs[count], 0);
		pass_seconds(w, 2);
	}
	const struct director *d = w->director[1];

	wait_reason_queued(d, job_index_find(&d->jobs, jobs[count]), reason);
	assert_non_null(strstr(reason, "their share of the cluster state"));
	assert_non_null(strstr(reason, "`witan jobs --results` makes room"));
	assert_non_null(strstr(look(w, jobs[count]).reason, "cluster state; see `witan why "));
	end_job(w, 0, submit_job(w, (struct bytes){0}, 0), 0);
	pass_seconds(w, 120);
	world_connect(w, 0); /* its lease has expired */
	assert_int_equal(look(w, jobs[count]).state, JOB_QUEUED);
	for (uint32_t i = 0; i < count; i++) {
		assert_int_equal(look(w, jobs[i]).state, JOB_DONE);
		delete_results(w, jobs[i]);
	}
	pass_seconds(w, 2);
	assert_int_equal(look(w, jobs[count]).state, JOB_EXECUTING);
}

/* Returns how many of the owner's jobs run before one has to wait. */
static uint32_t fill_share(struct world *w, uint32_t uid)
{
	for (uint32_t count = 0;; count++) {
		const struct id job = submit_as(w, uid, BYTES("f\n"), 0);

		assert_true(count < JOBS_TRIED);
		if (look(w, job).state == JOB_QUEUED)
			return count;
		end_job(w, 0, job, 0);
		pass_seconds(w, 2);
	}
}

static void each_owner_has_a_share_of_what_the_others_leave(void **state)
{
	struct world *w = *state;
	const uint32_t first = fill_share(w, 1000), second = fill_share(w, 1001);

	assert_in_range(second, 2, first / 4);
	assert_in_range(fill_share(w, 1002), 1, second);
	assert_true(kv_size(w->director[1]->map) < STATE_SIZE);
}

static void many_owners_leave_room_for_other_jobs(void **state)
{
	struct world *w = *state;

	for (uint32_t uid = 1000; uid < 1000 + OWNER_COUNT; uid++)
		assert_true(fill_share(w, uid) > 0);
	end_job(w, 0, submit_job(w, (struct bytes){0}, 0), 0);
}

/* Returns the first index that cannot start. */
static uint32_t run_until_blocked(struct world *w, struct id array)
{
	uint32_t index = 1;

	for (; job_index_find(&w->director[1]->jobs, job_array_element_id(array, index)); index++) {
		end_job(w, 0, job_array_element_id(array, index), 0);
		pass_seconds(w, 2);
	}
	assert_in_range(index, 2, JOBS_TRIED - 1);
	return index;
}

static void an_array_whose_records_fill_the_state_fails(void **state)
{
	struct world *w = *state;
	const struct id array = submit_job(w, BYTES("f\n"), JOBS_TRIED);
	const uint32_t index = run_until_blocked(w, array);

	pass_seconds(w, 120);
	assert_int_equal(look(w, array).state, JOB_FAILED);
	assert_non_null(strstr(look(w, array).reason, "its results fill the quota"));
	assert_int_equal(w->director[1]->jobs.count, index); /* no element was pruned */
}

static void announce_gathering(struct world *w, struct id array)
{
	struct results_request request = {.confirms = true, .awaited_end = 1};
	struct buffer b = BUFFER_INIT(FILE_MESSAGE_MAX);

	id_format(array, request.prefix);
	(void)ask(w, RPC_JOB_RESULTS, 1000, results_request_encode(&request, &b), &b);
}

static struct id block_gathered_array(struct world *w)
{
	const struct id array = submit_job(w, BYTES("f\n"), JOBS_TRIED);

	announce_gathering(w, array);
	(void)run_until_blocked(w, array);
	return array;
}

static enum job_state state_after(struct world *w, struct id job, uint32_t seconds)
{
	for (uint32_t i = 0; i < seconds; i += 5) {
		pass_seconds(w, 5);
		world_connect(w, 0);
	}
	return look(w, job).state;
}

static void an_array_waits_an_hour_for_a_silent_client(void **state)
{
	struct world *w = *state;
	const struct id array = block_gathered_array(w);

	assert_int_equal(state_after(w, array, 1000), JOB_QUEUED);
	announce_gathering(w, array);
	assert_int_equal(state_after(w, array, 3590), JOB_QUEUED);
	assert_int_equal(state_after(w, array, 20), JOB_FAILED);
}

static void a_new_director_waits_a_minute_for_the_client(void **state)
{
	struct world *w = *state;
	const struct id array = block_gathered_array(w);

	start_director(w, 0);
	assert_int_equal(state_after(w, array, 50), JOB_QUEUED);
	announce_gathering(w, array);
	assert_int_equal(state_after(w, array, 120), JOB_QUEUED);
	start_director(w, 1);
	assert_int_equal(state_after(w, array, 70), JOB_FAILED);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup_teardown(jobs_with_results_wait_for_room_for_their_records,
						open_world, close_world),
		cmocka_unit_test_setup_teardown(each_owner_has_a_share_of_what_the_others_leave,
						open_world, close_world),
		cmocka_unit_test_setup_teardown(many_owners_leave_room_for_other_jobs, open_world,
						close_world),
		cmocka_unit_test_setup_teardown(an_array_whose_records_fill_the_state_fails,
						open_world, close_world),
		cmocka_unit_test_setup_teardown(an_array_waits_an_hour_for_a_silent_client,
						open_world, close_world),
		cmocka_unit_test_setup_teardown(a_new_director_waits_a_minute_for_the_client,
						open_world, close_world)};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
