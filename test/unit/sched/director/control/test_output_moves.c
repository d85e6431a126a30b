/* The director's copies of the output of workers that leave: their queue, their room and their audit. */
#include "sched/director/control/context.h"
#include "sched/shared/job/records/result_copy.h"
#include "sched/shared/proto/results/result_moves.h"
#include "test/unit/sched/director_talk.h"

/* More than the director queues. */
#define CACHED_COUNT 1100u
#define OUTPUT_SIZE  (OUTPUT_TAIL_MAX + 1)
#define AUDIT_S      70u

static uint64_t room_bytes;
static enum copy_state next_outcome;

static uint64_t measure_room(void *context)
{
	(void)context;
	return room_bytes;
}

static int open_world(void **state)
{
	struct world *w = *state = world_open(2 * CACHED_COUNT);
	const struct director_config config = {.self = world_id(0xd1),
					       .boot = 1,
					       .lease_ms = LEASE_MS,
					       .history_max = 2 * CACHED_COUNT,
					       .state_max = 64u << 20,
					       .spare_room = measure_room};

	room_bytes = UINT64_MAX;
	w->level = SCHEMA_LATEST;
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

/* Returns the output of a job, which is cache, or of an array's only element, which is needed. */
static struct attempt print_much(struct world *w, bool is_array)
{
	struct fake *worker = &w->worker[0];
	struct submit_request request = {.spec = {.command = BYTES("\x91\xa4true")}};
	struct buffer body = BUFFER_INIT(JOB_SIZE_MAX), frame = BUFFER_INIT(FRAME_MAX);

	if (is_array)
		request.spec.array = (struct job_array){.first = 1, .last = 1, .step = 1};
	const struct id job = submitted_id(
		w, ask(w, RPC_SUBMIT, 1000, submit_request_encode(&request, &body), &body));
	const struct attempt_report report = {
		.node = worker->id,
		.attempt = {.job = is_array ? job_array_element_id(job, 1) : job, .number = 1},
		.kind = REPORT_ENDED,
		.started_wall_us = w->wall_us,
		.ended_wall_us = w->wall_us,
		.out_size = OUTPUT_SIZE};

	fake_find(worker, report.attempt)->state = HELD_ENDED;
	fake_say(w, worker, FRAME_REPORT, attempt_report_encode(&report, &frame), &frame);
	world_pass(w, SECOND / 1000);
	return attempt_output(report.attempt);
}

static void request_move(struct world *w, struct attempt output)
{
	const struct result_moves moves = {
		.is_leaving = true,
		.count = 1,
		.items = {{.attempt = output, .keep_s = 600, .bytes = OUTPUT_SIZE}}};
	struct buffer body = BUFFER_INIT(FRAME_MAX);

	fake_say(w, &w->worker[0], FRAME_MOVE_REQUEST, result_moves_encode(&moves, &body), &body);
	world_pump(w);
}

static struct copy_outcome copy_all_but_cache(void *context, const struct copy_task *task)
{
	uint32_t *cached_count = context;

	*cached_count += task->spare_action == SPARE_MAKE;
	if (task->spare_action == SPARE_MAKE)
		return (struct copy_outcome){.state = COPY_PENDING};
	return (struct copy_outcome){.state = COPY_SINGLE,
				     .blob = {.size = 5000, .uid = task->uid}};
}

static void run_copies(struct world *w, copy_lookup *lookup, void *context)
{
	struct outbox *outbox = outbox_open();

	director_copy_results(w->director[w->leader], w->now_us, w->wall_us, lookup, context,
			      outbox);
	outbox_close(outbox);
}

static void needed_output_does_not_wait_behind_cache(void **state)
{
	static struct attempt cached[CACHED_COUNT];
	struct world *w = *state;
	const struct attempt needed = print_much(w, true);
	uint32_t cached_count = 0;

	for (uint32_t i = 0; i < CACHED_COUNT; i++)
		cached[i] = print_much(w, false);
	for (uint32_t i = 0; i < CACHED_COUNT; i++)
		request_move(w, cached[i]);
	request_move(w, needed);
	run_copies(w, copy_all_but_cache, &cached_count);
	world_pass(w, SECOND / 10);

	assert_true(cached_count > 0);
	assert_true(result_copy_is_kept(w->kv, needed));
}

static struct copy_outcome end_at_once(void *context, const struct copy_task *task)
{
	(void)context;
	return (struct copy_outcome){.state = next_outcome,
				     .blob = {.size = 5000, .uid = task->uid},
				     .may_improve = next_outcome == COPY_UNREACHABLE};
}

static void pass_second(struct world *w)
{
	w->now_us += SECOND;
	w->wall_us += SECOND;
	world_pump(w);
}

static void pass_with_outcome(struct world *w, uint32_t seconds, enum copy_state outcome)
{
	next_outcome = outcome;
	for (uint32_t i = 0; i < seconds; i++) {
		run_copies(w, end_at_once, NULL);
		pass_second(w);
	}
}

/* Returns needed output that has a pinned copy, and whose worker has died since. */
static struct attempt move_and_die(struct world *w)
{
	const struct attempt output = print_much(w, true);

	request_move(w, output);
	pass_with_outcome(w, 1, COPY_SINGLE);
	assert_true(result_copy_is_kept(w->kv, output));
	world_cut(w, 0);
	world_member(w, 0, MEMBER_DEAD);
	return output;
}

static int remove_worker(struct world *w)
{
	return decide(w, "remove", id_text(w->worker[0].id).s)->code;
}

static void worker_is_not_removed_while_the_pinned_copy_is_missing(void **state)
{
	struct world *w = *state;

	(void)move_and_die(w);
	pass_with_outcome(w, AUDIT_S, COPY_UNREACHABLE);
	assert_int_not_equal(remove_worker(w), EXIT_OK);
	pass_with_outcome(w, 5, COPY_SINGLE);
	assert_int_equal(remove_worker(w), EXIT_OK);
}

static void audit_keeps_the_expiry_of_the_copy(void **state)
{
	struct world *w = *state;
	const struct attempt output = move_and_die(w);
	struct result_copy before, after;

	assert_true(result_copy_find(w->kv, output, &before));
	pass_with_outcome(w, AUDIT_S, COPY_REPLICATED);
	assert_true(result_copy_find(w->kv, output, &after));
	assert_int_equal(after.state, COPY_REPLICATED);
	assert_int_equal(after.expires_us, before.expires_us);
}

static void audit_leaves_a_copy_of_cache_alone(void **state)
{
	struct world *w = *state;
	const struct attempt output = print_much(w, false);
	struct result_copy copy;

	request_move(w, output);
	pass_with_outcome(w, 1, COPY_SINGLE);
	pass_with_outcome(w, AUDIT_S, COPY_LOST);
	assert_true(result_copy_find(w->kv, output, &copy));
	assert_int_equal(copy.state, COPY_SINGLE);
	assert_false(copy.needed);
}

static uint32_t count_spare_tasks(struct world *w)
{
	uint32_t count = 0;

	run_copies(w, copy_all_but_cache, &count);
	return count;
}

static void spare_copies_and_moves_do_not_count_the_same_room(void **state)
{
	struct world *w = *state;
	const struct attempt cached = print_much(w, false);

	(void)print_much(w, true);
	room_bytes = OUTPUT_SIZE * 3 / 2;
	for (uint32_t i = 0; i < 60; i++) /* until the array's output is due for a spare copy */
		pass_second(w);
	world_connect(w, 0);
	assert_int_equal(count_spare_tasks(w), 1);
	request_move(w, cached);
	assert_int_equal(count_spare_tasks(w), 1);
}

static struct copy_outcome note_pinned_bytes(void *context, const struct copy_task *task)
{
	*(uint64_t *)context = task->pinned_bytes;
	return (struct copy_outcome){.state = COPY_PENDING};
}

/* Otherwise a large copy would be refused for good, because it does not fit beside itself. */
static void first_copy_takes_no_room_if_its_record_is_not_committed(void **state)
{
	struct world *w = *state;
	const struct attempt output = print_much(w, true);
	uint64_t pinned_bytes = UINT64_MAX;

	request_move(w, output);
	w->store = STORE_FORGETS;
	pass_with_outcome(w, 1, COPY_SINGLE);
	w->store = STORE_GOOD;
	pass_with_outcome(w, 2, COPY_PENDING);
	assert_false(result_copy_is_kept(w->kv, output));
	request_move(w, output);
	run_copies(w, note_pinned_bytes, &pinned_bytes);
	assert_int_equal(pinned_bytes, 0);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, open_world, close_world)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(needed_output_does_not_wait_behind_cache),
		TEST(worker_is_not_removed_while_the_pinned_copy_is_missing),
		TEST(audit_keeps_the_expiry_of_the_copy),
		TEST(audit_leaves_a_copy_of_cache_alone),
		TEST(spare_copies_and_moves_do_not_count_the_same_room),
		TEST(first_copy_takes_no_room_if_its_record_is_not_committed),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
