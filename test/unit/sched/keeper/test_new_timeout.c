/* How the keeper answers a new timeout, and passes it on to a job's supervisors. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <unistd.h>

#include <cmocka.h>

#include "core/os/deadline_notice.h"
#include "sched/shared/proto/messages/keeper_protocol.h"
#include "sched/worker/keeper/keeper.h"

#define SECOND_US UINT64_C(1000000)
#define PID       1000

static const struct attempt attempt = {.job = {{1}}, .number = 1};

static struct {
	struct keeper *keeper;
	struct outbox *outbox;
	uint64_t now_us;
	struct keeper_message reply; /* the last of the last step */
} world;

static void step(struct event event)
{
	event.now_us = world.now_us;
	world.reply.type = 0;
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
	AUTO_BUFFER body = BUFFER_INIT(KEEPER_FRAME_MAX);

	assert_int_equal(keeper_message_encode(message, &body), OK);
	step((struct event){.kind = EVENT_AGENT,
			    .agent = {.up = true, .body = buffer_bytes(&body)}});
}

/* At time 0, of an assignment whose timeout is 10 s. */
static void spawn(uint64_t warn_after_ms, uint64_t timeout_s)
{
	send_message(&(struct keeper_message){
		.type = KEEPER_SPAWN,
		.attempt = attempt,
		.spawn = {.on_lost = ON_LOST_HOLD,
			  .kill_after_ms = 2000,
			  .timeout_ms = timeout_s * 1000,
			  .is_timeout_changed = timeout_s != 10,
			  .first_timeout_ms = timeout_s != 10 ? 10000 : 0,
			  .options.supervision.warn_after_ms = warn_after_ms,
			  .argv = BYTES("\x91\xa3run"),
			  .env = BYTES("\x90"),
			  .directory = "/d",
			  .user = "",
			  .out_path = "/o",
			  .err_path = "/e"}});
}

static void finish_spawn(void)
{
	step((struct event){.kind = EVENT_SPAWNED, .spawned.pid = PID});
}

static void set_timeout(uint64_t timeout_s, uint64_t serial)
{
	send_message(&(struct keeper_message){.type = KEEPER_TIMEOUT,
					      .attempt = attempt,
					      .timeout_ms = timeout_s * 1000,
					      .timeout_serial = serial});
}

static void expect_answer(uint64_t serial, bool is_too_late)
{
	assert_int_equal(world.reply.type, KEEPER_TIMEOUT_ANSWER);
	assert_int_equal(world.reply.timeout_serial, serial);
	assert_int_equal(world.reply.is_too_late, is_too_late);
}

static void expect_no_notice(void)
{
	assert_false(keeper_take_moved_deadline(world.keeper, &(struct moved_deadline){0}));
}

static void expect_notice(uint64_t deadline_s)
{
	struct moved_deadline moved;

	assert_true(keeper_take_moved_deadline(world.keeper, &moved));
	assert_int_equal(moved.pid, PID);
	assert_int_equal(moved.deadline_us, deadline_s * SECOND_US);
	assert_int_equal(moved.first_timeout_ms, 10000);
	expect_no_notice();
}

static int set_up(void **state)
{
	(void)state;
	world.now_us = 0;
	world.outbox = outbox_open();
	world.keeper = keeper_open(
		&(struct keeper_config){.cgroup = "", .capabilities = EXEC_CAP_SUPERVISION});
	return 0;
}

static int tear_down(void **state)
{
	(void)state;
	keeper_close(world.keeper);
	outbox_close(world.outbox);
	return 0;
}

static void change_is_confirmed_until_the_timeout_is_reached(void **state)
{
	(void)state;
	spawn(0, 10);
	finish_spawn();
	set_timeout(20, 7);
	expect_answer(7, false);
	assert_int_equal(keeper_deadline_us(world.keeper), 20 * SECOND_US);
	expect_no_notice();
	world.now_us = 20 * SECOND_US;
	step((struct event){.kind = EVENT_WAKE});
	set_timeout(30, 8);
	expect_answer(8, true);
}

static void older_agent_gets_no_answer(void **state)
{
	(void)state;
	spawn(0, 10);
	finish_spawn();
	set_timeout(20, 0);
	assert_int_equal(world.reply.type, 0);
	assert_int_equal(keeper_deadline_us(world.keeper), 20 * SECOND_US);
}

static void supervisor_is_told_of_each_real_change(void **state)
{
	(void)state;
	spawn(5000, 10);
	finish_spawn();
	set_timeout(10, 0);
	expect_no_notice();
	set_timeout(20, 1);
	expect_notice(20);
	world.now_us = 9 * SECOND_US;
	set_timeout(8, 2);
	expect_answer(2, false);
	expect_notice(8);
}

static void supervisor_is_told_of_a_change_before_its_start(void **state)
{
	(void)state;
	spawn(5000, 30);
	expect_no_notice();
	finish_spawn();
	expect_notice(30);
}

static void only_the_keeper_can_change_the_notice(void **state)
{
	const int fd = memfd_create("deadline", MFD_ALLOW_SEALING);
	struct deadline_notice *notice = deadline_notice_create(fd);

	(void)state;
	assert_non_null(notice);
	assert_int_equal(pwrite(fd, "x", 1, 0), -1);
	assert_int_equal(ftruncate(fd, 0), -1);
	assert_ptr_equal(mmap(NULL, 1, PROT_WRITE, MAP_SHARED, fd, 0), MAP_FAILED);
	const struct deadline_notice *seen = deadline_notice_take(fd);

	assert_int_equal(fcntl(fd, F_GETFD), -1);
	assert_int_equal(seen->deadline_ms, 0);
	deadline_notice_post(notice, 4000, 2000);
	assert_int_equal(seen->deadline_ms, 4000);
	assert_int_equal(seen->first_timeout_ms, 2000);
	deadline_notice_close(notice);
}

static void another_descriptor_is_no_notice(void **state)
{
	const int fd = memfd_create("other", 0);

	(void)state;
	assert_int_equal(write(fd, "a file of sufficient size", 25), 25);
	assert_int_equal(deadline_notice_take(fd)->deadline_ms, 0);
	assert_int_equal(close(fd), 0);
	assert_int_equal(deadline_notice_take(fd)->deadline_ms, 0);
}

#define keeper_test(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int main(void)
{
	const struct CMUnitTest tests[] = {
		keeper_test(change_is_confirmed_until_the_timeout_is_reached),
		keeper_test(older_agent_gets_no_answer),
		keeper_test(supervisor_is_told_of_each_real_change),
		keeper_test(supervisor_is_told_of_a_change_before_its_start),
		cmocka_unit_test(only_the_keeper_can_change_the_notice),
		cmocka_unit_test(another_descriptor_is_no_notice),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
