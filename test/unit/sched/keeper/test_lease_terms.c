/* How the keeper honours the grace and the extension of single attempts. */
#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "sched/shared/proto/messages/keeper_protocol.h"
#include "sched/worker/keeper/keeper.h"

#define SECOND_US    UINT64_C(1000000)
#define START_US     (100 * SECOND_US)
#define LEASE_S      10
#define KILL_AFTER_S 2

static struct {
	struct keeper *keeper;
	struct outbox *outbox;
	uint64_t now_us;
	struct keeper_message reply;
} world;

static void step(struct event event)
{
	event.now_us = world.now_us;
	keeper_step(world.keeper, &event, world.outbox);
	for (size_t i = 0; i < outbox_count(world.outbox); i++) {
		const struct effect *effect = outbox_at(world.outbox, i);

		if (effect->kind == EFFECT_AGENT)
			assert_int_equal(keeper_message_decode(effect->send.body, &world.reply),
					 OK);
	}
	outbox_clear(world.outbox);
}

static void send_message(const struct keeper_message *message)
{
	struct buffer body;

	buffer_init(&body, KEEPER_FRAME_MAX);
	assert_int_equal(keeper_message_encode(message, &body), OK);
	step((struct event){.kind = EVENT_AGENT,
			    .agent = {.up = true, .body = buffer_bytes(&body)}});
	buffer_fini(&body);
}

static struct attempt attempt(uint32_t number)
{
	return (struct attempt){.job = {{1}}, .number = number};
}

/* Renew the lease, with terms that list attempt 1. */
static void grant(uint32_t grace_s, uint64_t extension_serial, uint32_t extension_s)
{
	struct buffer graces;

	buffer_init(&graces, ATTEMPT_GRACES_BYTES);
	assert_int_equal(
		attempt_graces_append(&graces, &(struct attempt_grace){attempt(1), grace_s * 1000}),
		OK);
	send_message(
		&(struct keeper_message){.type = KEEPER_LEASE,
					 .lease = {.expires_us = world.now_us + LEASE_S * SECOND_US,
						   .lease_ms = LEASE_S * 1000,
						   .terms_from_us = world.now_us,
						   .terms = {.graces = buffer_bytes(&graces),
							     .extension_serial = extension_serial,
							     .extension_ms = extension_s * 1000}}});
	buffer_fini(&graces);
}

static void spawn(uint32_t number)
{
	send_message(&(struct keeper_message){.type = KEEPER_SPAWN,
					      .attempt = attempt(number),
					      .spawn = {.kill_after_ms = KILL_AFTER_S * 1000,
							.argv = BYTES("\x91\xa3run"),
							.env = BYTES("\x90"),
							.directory = "/d",
							.user = "",
							.out_path = "/o",
							.err_path = "/e"}});
}

static void start(uint32_t number)
{
	spawn(number);
	step((struct event){.kind = EVENT_SPAWNED,
			    .spawned = {.token = number - 1, .pid = 1000 + (int32_t)number}});
}

static void expect_first_sigterm_for_expiry(uint32_t after_start_s)
{
	assert_int_equal(keeper_deadline_us(world.keeper),
			 START_US + (after_start_s - KILL_AFTER_S) * SECOND_US);
}

static int set_up(void **state)
{
	(void)state;
	world.now_us = START_US;
	world.outbox = outbox_open();
	world.keeper = keeper_open(&(struct keeper_config){.now_us = START_US, .cgroup = ""});
	grant(0, 0, 0);
	start(1);
	return 0;
}

static int tear_down(void **state)
{
	(void)state;
	keeper_close(world.keeper);
	outbox_close(world.outbox);
	return 0;
}

static void grace_is_never_taken_back(void **state)
{
	(void)state;
	grant(50, 0, 0);
	grant(20, 0, 0);
	expect_first_sigterm_for_expiry(50);
	world.now_us = keeper_deadline_us(world.keeper);
	step((struct event){.kind = EVENT_WAKE});
	assert_int_equal(keeper_deadline_us(world.keeper), START_US + 50 * SECOND_US);
}

static void terms_cover_only_the_listed_attempts(void **state)
{
	(void)state;
	start(2);
	grant(50, 1, 90);
	expect_first_sigterm_for_expiry(LEASE_S);
}

static void terms_let_nothing_start(void **state)
{
	(void)state;
	grant(50, 1, 90);
	world.now_us += LEASE_S * SECOND_US;
	spawn(2);
	assert_int_equal(world.reply.type, KEEPER_REFUSED);
}

static void extension_lasts_until_it_is_ended(void **state)
{
	(void)state;
	grant(0, 1, 90);
	grant(50, 0, 0);
	expect_first_sigterm_for_expiry(90);
	world.now_us += SECOND_US;
	grant(0, 2, 0);
	assert_int_equal(world.reply.type, KEEPER_TERMS_APPLIED);
	assert_int_equal(world.reply.lease.terms_from_us, world.now_us);
	expect_first_sigterm_for_expiry(50);
}

static void result_outlasts_the_outage_without_an_agent(void **state)
{
	(void)state;
	grant(0, 1, 3600);
	step((struct event){.kind = EVENT_AGENT, .agent.up = false});
	step((struct event){.kind = EVENT_EXITED, .exited.pid = 1001});
	assert_true(keeper_deadline_us(world.keeper) > START_US + 3600 * SECOND_US);
}

static void kill_during_save(bool force)
{
	send_message(&(struct keeper_message){.type = KEEPER_KILL,
					      .attempt = attempt(1),
					      .kill = {.force = force, .reason = "preempted"}});
	assert_int_equal(keeper_let_save(world.keeper, 1001), !force);
}

static void saving_gets_a_bounded_time(void **state)
{
	(void)state;
	grant(500, 0, 0);
	kill_during_save(false);
	assert_int_equal(keeper_deadline_us(world.keeper),
			 START_US + (KILL_AFTER_S + 60) * SECOND_US);
	step((struct event){.kind = EVENT_EXITED, .exited = {.pid = 1001}});
	assert_int_equal(world.reply.type, KEEPER_EXITED);
	assert_int_equal(world.reply.exited.code, 0);
}

static void saving_ends_with_the_lease(void **state)
{
	(void)state;
	kill_during_save(false);
	world.now_us = keeper_deadline_us(world.keeper);
	assert_int_equal(world.now_us, START_US + LEASE_S * SECOND_US);
	step((struct event){.kind = EVENT_WAKE});
	step((struct event){.kind = EVENT_EXITED, .exited = {.pid = 1001, .status = SIGKILL}});
	assert_string_equal(world.reply.exited.reason, "preempted");
}

static void saving_does_not_delay_a_forced_kill(void **state)
{
	(void)state;
	kill_during_save(true);
}

static void saving_does_not_delay_a_cancel(void **state)
{
	(void)state;
	send_message(&(struct keeper_message){
		.type = KEEPER_KILL, .attempt = attempt(1), .kill.reason = "cancelled"});
	assert_false(keeper_let_save(world.keeper, 1001));
	assert_int_equal(keeper_deadline_us(world.keeper), START_US + KILL_AFTER_S * SECOND_US);
}

static void abort_takes_the_saving_time_back(void **state)
{
	(void)state;
	grant(500, 0, 0);
	kill_during_save(false);
	send_message(&(struct keeper_message){
		.type = KEEPER_KILL, .attempt = attempt(1), .kill.reason = "aborted"});
	assert_false(keeper_let_save(world.keeper, 1001));
	assert_int_equal(keeper_deadline_us(world.keeper), START_US + KILL_AFTER_S * SECOND_US);
	step((struct event){.kind = EVENT_EXITED, .exited = {.pid = 1001}});
	assert_string_equal(world.reply.exited.reason, "aborted");
}

static void saving_ends_with_the_timeout(void **state)
{
	(void)state;
	grant(500, 0, 0);
	send_message(&(struct keeper_message){
		.type = KEEPER_TIMEOUT, .attempt = attempt(1), .timeout_ms = 5000});
	kill_during_save(false);
	assert_int_equal(keeper_deadline_us(world.keeper),
			 START_US + (5 + KILL_AFTER_S) * SECOND_US);
}

#define keeper_test(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int main(void)
{
	const struct CMUnitTest tests[] = {
		keeper_test(grace_is_never_taken_back),
		keeper_test(terms_cover_only_the_listed_attempts),
		keeper_test(terms_let_nothing_start),
		keeper_test(saving_gets_a_bounded_time),
		keeper_test(saving_ends_with_the_lease),
		keeper_test(saving_ends_with_the_timeout),
		keeper_test(saving_does_not_delay_a_cancel),
		keeper_test(abort_takes_the_saving_time_back),
		keeper_test(saving_does_not_delay_a_forced_kill),
		keeper_test(extension_lasts_until_it_is_ended),
		keeper_test(result_outlasts_the_outage_without_an_agent),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
