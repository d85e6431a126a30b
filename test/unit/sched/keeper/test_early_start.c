/* An early start counts as spawned only once its last part is passed, and is refused otherwise. */
#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "sched/shared/proto/messages/keeper_protocol.h"
#include "sched/worker/keeper/keeper.h"

#define SECOND_US UINT64_C(1000000)
#define PID       100
#define LEASE_S   1000u
#define TIMEOUT_S 10u

static const struct attempt attempt = {.job = {{1}}, .number = 1};

static struct {
	struct keeper *keeper;
	struct outbox *outbox;
	uint64_t now_us;
	bool cannot_pass;
	uint32_t passed;
	int signal;                  /* the last one sent */
	struct keeper_message reply; /* the last of the last step */
} world;

static bool pass(void *context, int32_t pid, uint32_t count)
{
	(void)context;
	assert_int_equal(pid, PID);
	if (!world.cannot_pass)
		world.passed = count;
	return !world.cannot_pass;
}

static void step(struct event event)
{
	event.now_us = world.now_us;
	event.wall_us = world.now_us;
	world.reply.type = 0;
	keeper_step(world.keeper, &event, world.outbox);
	keeper_pass_parts(world.keeper, &event, pass, NULL, world.outbox);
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

static void send_message(const struct keeper_message *message)
{
	AUTO_BUFFER body = BUFFER_INIT(KEEPER_FRAME_MAX);

	assert_int_equal(keeper_message_encode(message, &body), OK);
	step((struct event){.kind = EVENT_AGENT,
			    .agent = {.up = true, .body = buffer_bytes(&body)}});
}

static void send_parts(uint32_t count)
{
	send_message(&(struct keeper_message){
		.type = KEEPER_PARTS, .attempt = attempt, .part_count = count});
}

static void send_kill(void)
{
	send_message(&(struct keeper_message){
		.type = KEEPER_KILL, .attempt = attempt, .kill.reason = "cancelled"});
}

static void finish_spawn(void)
{
	step((struct event){.kind = EVENT_SPAWNED, .spawned.pid = PID});
}

static void reap(void)
{
	step((struct event){.kind = EVENT_EXITED, .exited = {.pid = PID, .status = SIGKILL}});
}

static void advance_to(uint64_t time_s)
{
	world.now_us = time_s * SECOND_US;
	step((struct event){.kind = EVENT_WAKE});
}

static void expect_withdrawal(enum keeper_message_type last_reply)
{
	assert_int_equal(world.signal, SIGKILL);
	assert_int_equal(world.reply.type, 0);
	send_parts(KEEPER_ALL_PARTS);
	assert_int_equal(world.passed, 0);
	reap();
	assert_int_equal(world.reply.type, last_reply);
	assert_int_equal(keeper_attempt_count(world.keeper), 0);
}

static int set_up(void **state)
{
	(void)state;
	memset(&world, 0, sizeof(world));
	world.outbox = outbox_open();
	world.keeper =
		keeper_open(&(struct keeper_config){.cgroup = "", .capabilities = UINT32_MAX});
	send_message(&(struct keeper_message){
		.type = KEEPER_LEASE,
		.lease = {.expires_us = LEASE_S * SECOND_US, .lease_ms = LEASE_S * 1000}});
	send_message(&(struct keeper_message){
		.type = KEEPER_SPAWN,
		.attempt = attempt,
		.spawn = {.on_lost = ON_LOST_RESTART,
			  .timeout_ms = TIMEOUT_S * UINT64_C(1000),
			  .kill_after_ms = 1000,
			  .is_early = true,
			  .options.files.upload = {.size = 100, .parts_size = 1000},
			  .argv = BYTES("\x91\xa3run"),
			  .env = BYTES("\x90"),
			  .directory = "/work",
			  .user = "",
			  .out_path = "/out",
			  .err_path = "/err"}});
	assert_int_equal(keeper_attempt_count(world.keeper), 1);
	return 0;
}

static int tear_down(void **state)
{
	(void)state;
	keeper_close(world.keeper);
	outbox_close(world.outbox);
	return 0;
}

static void timeout_and_start_time_exclude_the_fetch(void **state)
{
	(void)state;
	finish_spawn();
	send_parts(2);
	assert_int_equal(world.passed, 2);
	assert_int_equal(world.reply.type, 0);
	advance_to(100);
	send_parts(KEEPER_ALL_PARTS);
	assert_int_equal(world.reply.type, KEEPER_SPAWNED);
	assert_int_equal(world.reply.running.started_wall_us, 100 * SECOND_US);
	advance_to(100 + TIMEOUT_S - 1);
	assert_int_equal(world.signal, 0);
	advance_to(100 + TIMEOUT_S);
	assert_int_equal(world.signal, SIGTERM);
	reap();
	assert_int_equal(world.reply.type, KEEPER_EXITED);
}

static void parts_wait_for_the_process(void **state)
{
	(void)state;
	send_parts(KEEPER_ALL_PARTS);
	assert_int_equal(world.passed, 0);
	finish_spawn();
	assert_int_equal(world.passed, KEEPER_ALL_PARTS);
	assert_int_equal(world.reply.type, KEEPER_SPAWNED);
}

static void kill_before_exec_withdraws(void **state)
{
	(void)state;
	send_parts(KEEPER_ALL_PARTS);
	send_kill();
	finish_spawn();
	expect_withdrawal(KEEPER_REFUSED);
}

static void no_command_starts_without_a_lease(void **state)
{
	(void)state;
	finish_spawn();
	advance_to(LEASE_S);
	send_parts(KEEPER_ALL_PARTS);
	expect_withdrawal(KEEPER_REFUSED);
}

static void failure_to_pass_withdraws(void **state)
{
	(void)state;
	finish_spawn();
	world.cannot_pass = true;
	send_parts(1);
	world.cannot_pass = false;
	expect_withdrawal(KEEPER_REFUSED);
}

static void inventory_waits_for_the_withdrawal(void **state)
{
	(void)state;
	finish_spawn();
	send_message(&(struct keeper_message){.type = KEEPER_LIST});
	expect_withdrawal(KEEPER_LIST_END);
	assert_int_equal(world.reply.list_end.count, 0);
}

#define keeper_test(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int main(void)
{
	const struct CMUnitTest tests[] = {
		keeper_test(timeout_and_start_time_exclude_the_fetch),
		keeper_test(parts_wait_for_the_process),
		keeper_test(kill_before_exec_withdraws),
		keeper_test(no_command_starts_without_a_lease),
		keeper_test(failure_to_pass_withdraws),
		keeper_test(inventory_waits_for_the_withdrawal),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
