/* Work that arises outside worker_step(), or late in it, does not wait for an unrelated event. */
#include "core/proto/fetch.h"
#include "test/unit/sched/worker_world.h"

#define TERM 4u

static uint64_t hook_token; /* of the hook that is running; 0: none */

static void start_hook(struct world *w, const struct effect *effect)
{
	(void)w;
	hook_token = effect->fetch.token;
}

static void end_hook(struct world *w, uint32_t status)
{
	AUTO_BUFFER body = BUFFER_INIT(FRAME_MAX);
	const uint64_t token = hook_token;

	assert_int_not_equal(token, 0);
	hook_token = 0;
	must_ok(fetch_response_encode(&(struct fetch_response){.status = status}, 0, BYTES(""),
				      &body));
	step(w, &(struct event){.kind = EVENT_FETCHED, .fetched = {token, buffer_bytes(&body)}});
	settle(w);
}

static int set_up(void **state)
{
	struct world *w = world_make();

	hook_token = 0;
	w->can_hold = EXEC_CAP_FILES;
	w->hooks = (struct hooks_config){
		.prolog = "before", .epilog = "after", .user = "", .timeout_s = 60};
	w->on_fetch = start_hook;
	restart(w);
	worker_set_health_check(w->worker, &(struct health_check_config){.interval_s = 60});
	join(w, TERM);
	*state = w;
	return 0;
}

static int tear_down(void **state)
{
	world_end(*state);
	return 0;
}

static struct input_status look_up(void *status, struct id job_id, const struct job_files *files)
{
	(void)job_id;
	(void)files;
	return *(const struct input_status *)status;
}

/* As the node does: check the inputs, then wake the worker only if it asks for that. */
static void take_node_turn(struct world *w, struct input_status status)
{
	worker_check_inputs(w->worker, w->now_us, w->now_us, look_up, &status, w->outbox);
	worker_does(w);
	settle(w);
	pass(w, 0);
}

static void assign_with_missing_input(struct world *w, uint8_t number)
{
	SAY(w, anna, FRAME_ASSIGNMENT, assignment_encode,
	    &(struct assignment){.fence = fence_of(TERM),
				 .serial = w->serial[anna.b[0]],
				 .attempt = job(number),
				 .command = BYTES("\x91\xa4true"),
				 .env = BYTES("\x90"),
				 .options.files.upload.size = 100});
	take_node_turn(w, (struct input_status){0});
}

static void begin_restart(struct world *w)
{
	worker_prepare_restart(w->worker, w->now_us, w->outbox);
	worker_does(w);
	take_node_turn(w, (struct input_status){0});
}

static bool is_given_back(struct world *w, uint8_t number)
{
	struct attempt_report report;

	return reported_kind(w, number, &report) == REPORT_REFUSED &&
	       report.code == REFUSAL_WORKER_FAULT;
}

static void restarting_agent_gives_back_a_new_attempt_without_input(void **state)
{
	struct world *w = *state;

	begin_restart(w);
	w->disk_holds = true;
	assign_with_missing_input(w, 1); /* its measurement of the disk wakes the worker */
	assign_with_missing_input(w, 2);
	assert_true(is_given_back(w, 2));
}

static void restart_gives_back_an_attempt_that_waits_for_input(void **state)
{
	struct world *w = *state;

	assign_with_missing_input(w, 1);
	assert_false(is_given_back(w, 1));
	begin_restart(w);
	assert_true(is_given_back(w, 1));
}

static void failed_prolog_gives_back_an_attempt_when_its_input_arrives(void **state)
{
	struct world *w = *state;

	assign_with_missing_input(w, 1);
	say_order(w, anna, TERM, 2);
	end_hook(w, 1);
	say_attached(w, anna, TERM);
	say_lease(w, anna, TERM);
	assert_false(is_given_back(w, 1));
	take_node_turn(w, (struct input_status){.ready = true});
	assert_true(is_given_back(w, 1));
}

static void pass_prolog_and_lose_input(struct world *w)
{
	assign_with_missing_input(w, 1);
	take_node_turn(w, (struct input_status){.ready = true});
	take_node_turn(w, (struct input_status){0});
	end_hook(w, 0);
	assert_int_equal(w->spawns, 0);
}

static void epilog_starts_when_the_input_fails(void **state)
{
	struct world *w = *state;

	pass_prolog_and_lose_input(w);
	take_node_turn(w,
		       (struct input_status){.error = "lost", .permanent = true, .is_lost = true});
	assert_int_not_equal(hook_token, 0);
}

static void epilog_starts_when_a_stop_gives_the_attempt_back(void **state)
{
	struct world *w = *state;

	pass_prolog_and_lose_input(w);
	w->disk_holds = true;
	worker_stop_jobs(w->worker, w->now_us, w->outbox);
	take_node_turn(w, (struct input_status){0});
	assert_int_not_equal(hook_token, 0);
}

/* The attempt arrives again during its first epilog, whose end sets a timer for the start. */
static void start_timer_survives_a_node_turn_after_its_time(void **state)
{
	struct world *w = *state;

	pass_prolog_and_lose_input(w);
	take_node_turn(w, (struct input_status){.error = "failed", .permanent = true});
	say_reported(w, anna, TERM, 1);
	say_order(w, anna, TERM, 1);
	end_hook(w, 0);
	w->now_us += 10;
	take_node_turn(w, (struct input_status){0});
	end_hook(w, 0);
	assert_int_equal(w->spawns, 1);
}

#define worker_test(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int main(void)
{
	const struct CMUnitTest tests[] = {
		worker_test(restarting_agent_gives_back_a_new_attempt_without_input),
		worker_test(restart_gives_back_an_attempt_that_waits_for_input),
		worker_test(failed_prolog_gives_back_an_attempt_when_its_input_arrives),
		worker_test(epilog_starts_when_the_input_fails),
		worker_test(epilog_starts_when_a_stop_gives_the_attempt_back),
		worker_test(start_timer_survives_a_node_turn_after_its_time),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
