/* How the keeper ends an attempt whose check keeps failing. */
#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "sched/shared/proto/messages/keeper_protocol.h"
#include "sched/worker/keeper/keeper.h"

#define PID 1000

static const struct attempt attempt = {.job = {{1}}, .number = 1};

static struct {
	struct keeper *keeper;
	struct outbox *outbox;
	uint64_t now_us;
	int signal;                  /* of the last step; 0: none */
	struct keeper_message reply; /* the last */
} world;

static void take_effects(void)
{
	world.signal = 0;
	for (size_t i = 0; i < outbox_count(world.outbox); i++) {
		const struct effect *effect = outbox_at(world.outbox, i);

		if (effect->kind == EFFECT_KILL)
			world.signal = effect->kill.signal;
		if (effect->kind == EFFECT_AGENT)
			assert_int_equal(keeper_message_decode(effect->send.body, &world.reply),
					 OK);
	}
	outbox_clear(world.outbox);
}

static void step(struct event event)
{
	event.now_us = world.now_us;
	keeper_step(world.keeper, &event, world.outbox);
	take_effects();
}

static void advance_to_deadline(void)
{
	world.now_us = keeper_deadline_us(world.keeper);
	step((struct event){.kind = EVENT_WAKE});
}

static void fail_check(void)
{
	keeper_stop_unhealthy(world.keeper, PID, world.now_us, world.outbox);
	take_effects();
}

static void expect_end(int status, int code, enum end_reason reason)
{
	step((struct event){.kind = EVENT_EXITED,
			    .exited = {.pid = PID, .status = status, .is_unhealthy = true}});
	assert_int_equal(world.reply.type, KEEPER_EXITED);
	assert_int_equal(world.reply.exited.code, code);
	assert_int_equal(world.reply.exited.end_reason, reason);
}

/* It has a timeout of 100 s, and a kill_after of 2 s. */
static int start_job(void **state)
{
	const struct keeper_message spawn = {.type = KEEPER_SPAWN,
					     .attempt = attempt,
					     .spawn = {.on_lost = ON_LOST_HOLD,
						       .kill_after_ms = 2000,
						       .timeout_ms = 100000,
						       .options.supervision.check = BYTES("false"),
						       .argv = BYTES("\x91\xa3run"),
						       .env = BYTES("\x90"),
						       .directory = "/d",
						       .user = "",
						       .out_path = "/o",
						       .err_path = "/e"}};
	AUTO_BUFFER body = BUFFER_INIT(KEEPER_FRAME_MAX);

	(void)state;
	world.now_us = 0;
	world.outbox = outbox_open();
	world.keeper = keeper_open(&(struct keeper_config){
		.cgroup = "", .capabilities = EXEC_CAP_SUPERVISION | EXEC_CAP_OWN_LEASE});
	assert_int_equal(keeper_message_encode(&spawn, &body), OK);
	step((struct event){.kind = EVENT_AGENT,
			    .agent = {.up = true, .body = buffer_bytes(&body)}});
	step((struct event){.kind = EVENT_SPAWNED, .spawned.pid = PID});
	return 0;
}

static int tear_down(void **state)
{
	(void)state;
	keeper_close(world.keeper);
	outbox_close(world.outbox);
	return 0;
}

static void sigkill_follows_sigterm_after_kill_after(void **state)
{
	(void)state;
	fail_check();
	assert_int_equal(world.signal, SIGTERM);
	advance_to_deadline();
	assert_int_equal(world.now_us, 2 * SECOND_US);
	assert_int_equal(world.signal, SIGKILL);
	expect_end(SIGKILL, 128 + SIGKILL, END_REASON_CHECK_FAILED);
}

static void exit_before_the_sigterm_is_no_success(void **state)
{
	(void)state;
	expect_end(0, 128 + SIGTERM, END_REASON_CHECK_FAILED);
}

static void earlier_stop_keeps_its_reason(void **state)
{
	(void)state;
	advance_to_deadline();
	assert_int_equal(world.signal, SIGTERM);
	fail_check();
	assert_int_equal(world.signal, 0);
	expect_end(0, 128 + SIGTERM, END_REASON_TIMEOUT);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, start_job, tear_down)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(sigkill_follows_sigterm_after_kill_after),
		TEST(exit_before_the_sigterm_is_no_success),
		TEST(earlier_stop_keeps_its_reason),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
