/* A request that needs the next state level is refused for good only while something holds the level. */
#include "core/proto/rpc_methods.h"
#include "sched/shared/state/schema_version.h"

#define NEW_LEVEL (SCHEMA_OLDEST + 1)

static const struct rpc_method_info *method_in_next_release(uint8_t method)
{
	static struct rpc_method_info info;

	info = *rpc_method_info(method);
	if (method == RPC_SUBMIT)
		info.level = NEW_LEVEL;
	return &info;
}

/* No request may need a level yet, so this is the dispatcher of a release in which a submission does. */
#define rpc_method_info(method)       method_in_next_release(method)
#define schema_version_release(level) ((level) == NEW_LEVEL ? "the next release" : "")
#include "sched/director/rpc/dispatch.c" /* NOLINT(bugprone-suspicious-include) */
#include "test/unit/sched/director_talk.h"

/* The new director first waits for a registered worker, which does not return. */
static struct world *upgrade_director(void **state, uint32_t allowed_level)
{
	struct world *w = *state = world_open(100);
	const struct director_config upgraded = {.self = world_id(0xd0),
						 .boot = 2,
						 .lease_ms = LEASE_MS,
						 .jobs_max = 100,
						 .schema_version = NEW_LEVEL};

	world_connect(w, 0);
	world_pump(w);
	w->worker[0].mute = true;
	world_cut(w, 0);
	director_close(w->director[0]);
	director_close(w->director[1]);
	w->director[0] = director_open(&upgraded, w->kv);
	w->director[1] = NULL;
	w->level = allowed_level;
	world_lead(w, 0);
	assert_int_equal(schema_version_read(w->kv), SCHEMA_OLDEST);
	return w;
}

static int close_world(void **state)
{
	world_close(*state);
	return 0;
}

static const struct heard_answer *answer_to_submission(struct world *w)
{
	const struct heard_answer *answer = answer_of(w, submit(w, (struct wanted){0}));

	assert_true(answer->came);
	return answer;
}

static void refusal_is_not_final_while_the_level_rises(void **state)
{
	struct world *w = upgrade_director(state, NEW_LEVEL);
	const struct heard_answer *answer = answer_to_submission(w);

	assert_int_equal(answer->code, EXIT_NO_DIRECTOR);
	assert_string_equal(answer->why, ERROR_LEVEL_RISES);
	world_pass(w, 20 * SECOND);
	assert_int_equal(answer_to_submission(w)->code, EXIT_OK);
}

static void refusal_is_final_while_a_scheduler_holds_the_level(void **state)
{
	const struct heard_answer *answer =
		answer_to_submission(upgrade_director(state, SCHEMA_OLDEST));

	assert_int_equal(answer->code, EXIT_ERROR);
	assert_non_null(strstr(answer->why, "needs every node to run the next release"));
}

static void refusal_for_another_reason_stays_final(void **state)
{
	struct world *w = upgrade_director(state, NEW_LEVEL);
	struct buffer no_arguments = BUFFER_INIT(16);

	assert_int_equal(answer_to_submission(w)->code, EXIT_NO_DIRECTOR);
	assert_int_equal(answer_of(w, ask(w, RPC_GROUP_SET, 0, OK, &no_arguments))->code,
			 EXIT_USAGE);
}

#define TEST(name) cmocka_unit_test_teardown(name, close_world)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(refusal_is_not_final_while_the_level_rises),
		TEST(refusal_is_final_while_a_scheduler_holds_the_level),
		TEST(refusal_for_another_reason_stays_final),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
