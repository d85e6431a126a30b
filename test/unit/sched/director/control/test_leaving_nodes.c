/* Nodes that leave: the retries of their moves, and the records of removed schedulers. */
#include "sched/director/control/context.h"
#include "sched/director/control/workers/removals.h"
#include "sched/shared/job/records/result_copy.h"
#include "sched/shared/proto/results/result_moves.h"
#include "test/unit/sched/director_talk.h"

#define NO_ANSWER MOVE_STATE_COUNT

static enum copy_state next_outcome;

static struct copy_outcome copy_at_once(void *context, const struct copy_task *task)
{
	(void)context;
	return (struct copy_outcome){.state = next_outcome,
				     .blob = {.size = 2000, .uid = task->uid}};
}

/* The world has no transfer core. */
static void run_copies(struct world *w)
{
	struct outbox *outbox = outbox_open();

	for (int i = 0; i < 2; i++) {
		world_pass(w, SECOND / 10);
		director_copy_results(w->director[w->leader], w->now_us, w->wall_us, copy_at_once,
				      NULL, outbox);
	}
	world_pass(w, SECOND / 10);
	outbox_close(outbox);
}

static int open_world(void **state)
{
	struct world *w = *state = world_open(100);

	w->level = SCHEMA_LATEST;
	world_lead(w, 0);
	w->worker[0].can_hold = EXEC_CAP_FILES;
	world_connect(w, 0);
	return 0;
}

static int close_world(void **state)
{
	world_close(*state);
	return 0;
}

static struct attempt save_result(struct world *w)
{
	const struct submit_request request = {
		.spec = {.command = BYTES("\x91\xa4true"),
			 .exec_options.files.download = BYTES("f\n")}};
	struct buffer body = BUFFER_INIT(JOB_SIZE_MAX);
	const struct id job = submitted_id(
		w, ask(w, RPC_SUBMIT, 1000, submit_request_encode(&request, &body), &body));
	const struct attempt attempt = w->worker[0].held[0].attempt;

	end_job(w, 0, job, 0);
	return attempt;
}

/* Send a leaving worker's request, and return the state in the answer. */
static enum move_state request_move(struct world *w, struct attempt attempt, uint64_t round)
{
	struct result_moves moves = {.is_leaving = true,
				     .count = 1,
				     .items = {{.attempt = attempt, .keep_s = 600}},
				     .round = round};
	struct buffer body = BUFFER_INIT(FRAME_MAX);
	enum move_state answer = NO_ANSWER;

	fake_say(w, &w->worker[0], FRAME_MOVE_REQUEST, result_moves_encode(&moves, &body), &body);
	for (size_t i = w->first; i < w->last; i++) {
		const struct effect *effect = &w->note[i % NOTES].effect;

		if (effect->kind != EFFECT_FRAME || effect->frame.type != FRAME_MOVE_STATES)
			continue;
		assert_int_equal(result_moves_decode(effect->frame.body, &moves), OK);
		answer = moves.items[0].state;
	}
	world_pump(w);
	return answer;
}

static enum move_state finish_round(struct world *w, struct attempt attempt, uint64_t round)
{
	enum move_state state = MOVE_PENDING;

	for (int i = 0; i < 10 && (state == MOVE_PENDING || state == NO_ANSWER); i++) {
		run_copies(w);
		state = request_move(w, attempt, round);
	}
	return state;
}

static void leave_does_not_take_an_earlier_retry_for_its_own(void **state)
{
	struct world *w = *state;
	const struct attempt attempt = save_result(w);

	next_outcome = COPY_NO_QUOTA;
	assert_int_equal(finish_round(w, attempt, 1), MOVE_NO_QUOTA);
	/* This request was sent before that answer arrived, and starts a retry that fails. */
	assert_int_equal(request_move(w, attempt, 1), MOVE_PENDING);
	run_copies(w);

	next_outcome = COPY_REPLICATED;
	assert_int_equal(finish_round(w, attempt, 2), MOVE_DONE);
}

static void director_that_cannot_commit_does_not_keep_a_leave_waiting(void **state)
{
	struct world *w = *state;
	const struct attempt attempt = save_result(w);

	next_outcome = COPY_REPLICATED;
	w->store = STORE_FULL;
	(void)request_move(w, attempt, 1);
	for (int i = 0; i < 20; i++) {
		world_pass(w, SECOND / 10);
		assert_int_not_equal(request_move(w, attempt, 1), MOVE_PENDING);
	}
	w->store = STORE_GOOD;
	world_pass(w, SECOND);
	(void)request_move(w, attempt, 1);
	assert_int_equal(finish_round(w, attempt, 1), MOVE_DONE);
}

static void report_scheduler(struct world *w, struct id id, enum member_state state, uint64_t boot)
{
	const struct node_info info = {
		.id = id, .roles = ROLE_SCHEDULER, .boot = boot, .name = "s"};
	const struct notification notification = {
		.kind = NOTIFY_MEMBER, .member = {.view = VIEW_ALL, .state = state, .info = &info}};

	for (int i = 0; i < DIRECTORS; i++)
		world_tell(w, i, &notification);
	world_pass(w, SECOND / 10);
}

static void leave(struct world *w)
{
	w->worker[0].mute = true; /* it does not attach again */
	say_leave(w, 0);
	world_pass(w, SECOND / 10);
}

static bool is_removed(const struct world *w, struct id node)
{
	return state_find(w->kv, state_key_removal(node), &(struct bytes){0});
}

static void removal_of_a_scheduler_is_recorded_until_it_returns(void **state)
{
	struct world *w = *state;
	const struct id node = w->worker[0].id;

	report_scheduler(w, node, MEMBER_ALIVE, 1);
	leave(w);
	world_cut(w, 0);
	report_scheduler(w, node, MEMBER_ALIVE, 1); /* it has yet to exit */
	assert_true(is_removed(w, node));
	report_scheduler(w, node, MEMBER_LEFT, 1);
	assert_true(is_removed(w, node));
	report_scheduler(w, node, MEMBER_ALIVE, 2);
	assert_false(is_removed(w, node));
}

static void removal_of_a_worker_has_no_record(void **state)
{
	struct world *w = *state;

	leave(w);
	assert_false(state_find(w->kv, state_key_worker(w->worker[0].id), &(struct bytes){0}));
	assert_false(is_removed(w, w->worker[0].id));
}

static void new_record_replaces_the_oldest(void **state)
{
	struct world *w = *state;
	const struct id oldest = {{0xee, 7}};

	for (uint32_t i = 0; i < REMOVALS_MAX; i++) {
		const struct id node = {{0xee, (uint8_t)i, (uint8_t)(i >> 8)}};
		const struct state_key key = state_key_removal(node);
		const uint8_t record[] = {0x92, id_equal(node, oldest) ? 1 : 2, 0};

		assert_int_equal(
			kv_put(w->kv, state_key_bytes(&key), bytes_of(record, sizeof(record))), OK);
	}
	const size_t count = kv_count(w->kv);

	report_scheduler(w, w->worker[0].id, MEMBER_ALIVE, 1);
	leave(w);
	assert_true(is_removed(w, w->worker[0].id));
	assert_false(is_removed(w, oldest));
	assert_int_equal(kv_count(w->kv), count); /* an audit record for the worker's */
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, open_world, close_world)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(leave_does_not_take_an_earlier_retry_for_its_own),
		TEST(director_that_cannot_commit_does_not_keep_a_leave_waiting),
		TEST(removal_of_a_scheduler_is_recorded_until_it_returns),
		TEST(removal_of_a_worker_has_no_record),
		TEST(new_record_replaces_the_oldest),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
