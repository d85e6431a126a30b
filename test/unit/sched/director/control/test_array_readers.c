/* An array waits for a client that has fallen behind with its elements' output. */
#include "sched/director/control/context.h"
#include "sched/shared/api/column_reader.h"
#include "sched/shared/api/files.h"
#include "sched/shared/api/job_columns.h"
#include "test/unit/sched/director_talk.h"

#define OWNER      1000u
#define UNREAD_MAX 2500u
#define ELEMENTS   (UNREAD_MAX + 100u)

static void start_director(struct world *w, int at)
{
	const struct director_config config = {
		.self = world_id((uint8_t)(0xd0 + at)), .boot = 1, .lease_ms = LEASE_MS};

	director_close(w->director[at]);
	w->director[at] = director_open(&config, w->kv);
	world_lead(w, at);
	world_connect(w, 0);
}

static int open_world(void **state)
{
	struct world *w = *state = world_open(1000);

	w->level = SCHEMA_LATEST;
	start_director(w, 1);
	return 0;
}

static int close_world(void **state)
{
	world_close(*state);
	return 0;
}

static void announce(struct world *w, struct id array, uint32_t uid, uint32_t awaited_output)
{
	struct results_request request = {.confirms = true,
					  .awaited_end = AWAITED_END_NONE,
					  .awaited_output = awaited_output};
	struct buffer b = BUFFER_INIT(FILE_MESSAGE_MAX);

	id_format(array, request.prefix);
	(void)ask(w, RPC_JOB_RESULTS, uid, results_request_encode(&request, &b), &b);
	world_pump(w);
}

static bool has_started(const struct world *w, struct id array, uint32_t index)
{
	return job_index_find(&w->director[w->leader]->jobs, job_array_element_id(array, index));
}

/* One element runs at a time, and the client takes no output. */
static struct id submit_followed_array(struct world *w)
{
	const struct submit_request request = {
		.spec = {.command = BYTES("\x91\xa4true"),
			 .array = {.first = 1, .last = ELEMENTS, .step = 1, .max_parallel = 1}}};
	struct buffer b = BUFFER_INIT(JOB_SIZE_MAX);
	const struct id array =
		submitted_id(w, ask(w, RPC_SUBMIT, OWNER, submit_request_encode(&request, &b), &b));

	announce(w, array, OWNER, 1);
	return array;
}

/* Returns the index of the first element that does not start. */
static uint32_t end_elements(struct world *w, struct id array, int32_t code)
{
	uint32_t index = 1;

	for (; index <= ELEMENTS && has_started(w, array, index); index++)
		end_job(w, 0, job_array_element_id(array, index), code);
	return index;
}

static void pass_minutes(struct world *w, uint32_t minutes)
{
	for (uint32_t i = 0; i < minutes * 12; i++) {
		w->now_us += 5 * SECOND;
		w->wall_us += 5 * SECOND;
		world_pump(w);
		world_connect(w, 0);
	}
}

static void output_that_fits_the_records_makes_no_array_wait(void **state)
{
	struct world *w = *state;

	assert_int_equal(end_elements(w, submit_followed_array(w), 0), ELEMENTS + 1);
}

static void unread_failures_make_it_wait_until_the_client_has_taken_them(void **state)
{
	struct world *w = *state;
	const struct id array = submit_followed_array(w);
	const uint32_t next = end_elements(w, array, 1);

	assert_in_range(next, UNREAD_MAX + 1, UNREAD_MAX + 2);
	announce(w, array, OWNER, 1);
	announce(w, array, 0, next); /* root is not the owner */
	assert_false(has_started(w, array, next));
	announce(w, array, OWNER, next);
	assert_true(has_started(w, array, next));
}

/* The history would drop those failures. */
static void it_waits_an_hour_for_a_silent_client(void **state)
{
	struct world *w = *state;
	const struct id array = submit_followed_array(w);
	const uint32_t next = end_elements(w, array, 1);

	pass_minutes(w, 59);
	assert_false(has_started(w, array, next));
	pass_minutes(w, 2);
	assert_true(has_started(w, array, next));
}

static uint64_t shown_count(struct world *w, struct id array, enum job_column column)
{
	const struct peer peer = {.id = world_id(0xcc), .link = 900};
	AUTO_BUFFER arguments = BUFFER_INIT(FRAME_MAX);
	AUTO_BUFFER encoded = BUFFER_INIT(FRAME_MAX);
	AUTO_TABLE table = {0};

	assert_int_equal(job_request_encode(id_text(array).s, &arguments), OK);
	const struct rpc_request request = {
		.method = RPC_JOB, .typed_cells = true, .arguments = buffer_bytes(&arguments)};

	assert_int_equal(rpc_request_encode(&request, &encoded), OK);
	world_frame(w, w->leader, &peer, FRAME_REQUEST, ++w->request, &encoded);
	world_pump(w);
	const struct heard_answer *answer = answer_of(w, w->request);

	assert_int_equal(table_decode(bytes_of(answer->body, answer->len), &table), OK);
	return column_read(&table, 0, &job_columns[column]).number;
}

/* Otherwise a client could not find it, and would yet report it as taken. */
static void an_end_is_counted_once_the_element_shows_it(void **state)
{
	struct world *w = *state;
	const struct id array = submit_followed_array(w);
	const enum job_column columns[] = {JOB_COLUMN_ARRAY_SUCCEEDED, JOB_COLUMN_ARRAY_FAILED};

	for (int32_t code = 0; code <= 1; code++) {
		w->store = STORE_SLOW;
		end_job(w, 0, job_array_element_id(array, (uint32_t)code + 1), code);
		assert_int_equal(shown_count(w, array, columns[code]), 0);
		assert_int_equal(shown_count(w, array, JOB_COLUMN_ARRAY_RUNNING) +
					 shown_count(w, array, JOB_COLUMN_ARRAY_WAITING),
				 ELEMENTS - (uint32_t)code);
		world_release(w, STORE_GOOD);
		assert_int_equal(shown_count(w, array, columns[code]), 1);
	}
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, open_world, close_world)
	const struct CMUnitTest tests[] = {
		TEST(output_that_fits_the_records_makes_no_array_wait),
		TEST(unread_failures_make_it_wait_until_the_client_has_taken_them),
		TEST(it_waits_an_hour_for_a_silent_client),
		TEST(an_end_is_counted_once_the_element_shows_it),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
