/* The director's queue for the output of workers that leave. */
#include "sched/director/control/context.h"
#include "sched/job/records/result_copy.h"
#include "sched/proto/results/result_moves.h"
#include "test/unit/sched/director_talk.h"

/* More than the director queues. */
#define CACHED_COUNT 1100u

static uint64_t unlimited_room(void *context)
{
	(void)context;
	return UINT64_MAX;
}

static int open_world(void **state)
{
	struct world *w = *state = world_open(2 * CACHED_COUNT);
	const struct director_config config = {.self = world_id(0xd1),
					       .boot = 1,
					       .lease_ms = LEASE_MS,
					       .history_max = 2 * CACHED_COUNT,
					       .state_max = 64u << 20,
					       .spare_room = unlimited_room};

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
		.out_size = OUTPUT_TAIL_MAX + 1};

	fake_find(worker, report.attempt)->state = HELD_ENDED;
	fake_say(w, worker, FRAME_REPORT, attempt_report_encode(&report, &frame), &frame);
	world_pass(w, SECOND / 1000);
	return attempt_output(report.attempt);
}

static void request_move(struct world *w, struct attempt output)
{
	const struct result_moves moves = {
		.is_leaving = true, .count = 1, .items = {{.attempt = output, .keep_s = 600}}};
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

static void needed_output_does_not_wait_behind_cache(void **state)
{
	static struct attempt cached[CACHED_COUNT];
	struct world *w = *state;
	struct outbox *outbox = outbox_open();
	const struct attempt needed = print_much(w, true);
	uint32_t cached_count = 0;

	for (uint32_t i = 0; i < CACHED_COUNT; i++)
		cached[i] = print_much(w, false);
	for (uint32_t i = 0; i < CACHED_COUNT; i++)
		request_move(w, cached[i]);
	request_move(w, needed);
	director_copy_results(w->director[w->leader], w->now_us, w->wall_us, copy_all_but_cache,
			      &cached_count, outbox);
	world_pass(w, SECOND / 10);
	outbox_close(outbox);

	assert_true(cached_count > 0);
	assert_true(result_copy_is_kept(w->kv, needed));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup_teardown(needed_output_does_not_wait_behind_cache,
						open_world, close_world),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
