#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "sched/shared/proto/messages/worker_protocol.h"

static const struct fence fence = {.store = {{1, 2, 3}}, .epoch = {4, 0x123456789abcdef0}};
static const struct attempt attempt = {.job = {{9, 8, 7}}, .step = 2, .number = 3};

/* Every shorter piece of a good body is refused, and so is one byte more. */
#define REFUSES_EVERY_PIECE(get, type, buffer)                                                     \
	do {                                                                                       \
		static type piece;                                                                 \
		uint8_t more[8192];                                                                \
		assert_true((buffer).len < sizeof(more));                                          \
		for (size_t len = 0; len < (buffer).len; len++)                                    \
			assert_int_not_equal(get(bytes_of((buffer).data, len), &piece), OK);       \
		memcpy(more, (buffer).data, (buffer).len);                                         \
		more[(buffer).len] = 0;                                                            \
		assert_int_equal(get(bytes_of(more, (buffer).len), &piece), OK);                   \
		assert_int_not_equal(get(bytes_of(more, (buffer).len + 1), &piece), OK);           \
	} while (0)

static void an_attempt_is_job_step_and_number(void **state)
{
	struct attempt other = attempt;

	(void)state;
	assert_true(attempt_equal(attempt, other));
	other.number++;
	assert_false(attempt_equal(attempt, other));
	other = attempt;
	other.step++;
	assert_false(attempt_equal(attempt, other));
	other = attempt;
	other.job.b[15]++;
	assert_false(attempt_equal(attempt, other));
}

static void an_attempt_without_a_number_is_refused(void **state)
{
	struct report_ack in = {.fence = fence, .attempt = {.job = attempt.job}}, out;
	struct buffer b;

	(void)state;
	buffer_init(&b, 4096);
	assert_int_equal(report_ack_encode(&in, &b), OK);
	assert_int_equal(report_ack_decode(buffer_bytes(&b), &out), ERR_MALFORMED);
	buffer_fini(&b);
}

static void what_is_no_choice_is_refused(void **state)
{
	struct attempt_report in = {.attempt = attempt,
				    .kind = (enum report_kind)(REPORT_IDLE_WORKDIR + 1)},
			      out;
	struct buffer b;

	(void)state;
	buffer_init(&b, 4096);
	assert_int_equal(attempt_report_encode(&in, &b), OK);
	assert_int_equal(attempt_report_decode(buffer_bytes(&b), &out), ERR_MALFORMED);
	buffer_fini(&b);
}

static void an_inventory_comes_over_whole(void **state)
{
	static struct attach_request in, out;
	struct buffer b;

	(void)state;
	in = (struct attach_request){.node = {{5}},
				     .boot = 77,
				     .machine_boot = {1, 2, 3},
				     .highest_fence = fence,
				     .slots = SLOTS_MAX,
				     .complete = true,
				     .held_count = SLOTS_MAX,
				     .serial = 12};
	for (uint32_t i = 0; i < SLOTS_MAX; i++)
		in.held[i] =
			(struct held_attempt){{attempt.job, i, i + 1}, (enum held_state)(i % 3)};
	buffer_init(&b, FRAME_MAX);
	assert_int_equal(attach_request_encode(&in, &b), OK);
	assert_int_equal(attach_request_decode(buffer_bytes(&b), &out), OK);
	assert_true(id_equal(out.node, in.node));
	assert_int_equal(out.boot, 77);
	assert_int_equal(out.serial, 12);
	assert_memory_equal(out.machine_boot, in.machine_boot, 16);
	assert_int_equal(out.highest_fence.epoch.term, fence.epoch.term);
	assert_int_equal(out.slots, SLOTS_MAX);
	assert_true(out.complete);
	assert_int_equal(out.held_count, SLOTS_MAX);
	for (uint32_t i = 0; i < SLOTS_MAX; i++) {
		assert_true(attempt_equal(out.held[i].attempt, in.held[i].attempt));
		assert_int_equal(out.held[i].state, in.held[i].state);
	}
	in.held_count = 2;
	buffer_clear(&b);
	assert_int_equal(attach_request_encode(&in, &b), OK);
	REFUSES_EVERY_PIECE(attach_request_decode, struct attach_request, b);
	buffer_fini(&b);
}

static void an_order_comes_over_and_borrows_its_command(void **state)
{
	struct assignment in = {.fence = fence,
				.attempt = attempt,
				.on_lost = ON_LOST_HOLD,
				.kill_after_ms = 5,
				.timeout_ms = 6,
				.max_output = 7,
				.command = BYTES("\x92\xa2ls\xa1/"),
				.env = BYTES("\x91\xa3"
					     "A=b"),
				.user = "u",
				.directory = "/d"};
	struct assignment out;
	struct buffer b;

	(void)state;
	buffer_init(&b, 4096);
	assert_int_equal(assignment_encode(&in, &b), OK);
	assert_int_equal(assignment_decode(buffer_bytes(&b), &out), OK);
	assert_true(bytes_equal(out.command, in.command));
	assert_true(bytes_equal(out.env, in.env));
	assert_int_equal(out.on_lost, ON_LOST_HOLD);
	assert_int_equal(out.kill_after_ms, 5);
	assert_int_equal(out.timeout_ms, 6);
	assert_int_equal(out.max_output, 7);
	assert_string_equal(out.user, "u");
	assert_string_equal(out.directory, "/d");
	assert_true(id_equal(out.fence.store, fence.store));
	REFUSES_EVERY_PIECE(assignment_decode, struct assignment, b);
	buffer_clear(&b);
	in.command = BYTES("\x91\x07"); /* a number is no argument */
	assert_int_equal(assignment_encode(&in, &b), OK);
	assert_int_equal(assignment_decode(buffer_bytes(&b), &out), ERR_MALFORMED);
	buffer_clear(&b);
	in.command = BYTES("\x90"); /* nothing to run */
	assert_int_equal(assignment_encode(&in, &b), OK);
	assert_int_equal(assignment_decode(buffer_bytes(&b), &out), ERR_MALFORMED);
	buffer_fini(&b);
}

/* The first version skips what it does not know, and wants a command of one word at least. */
static void the_first_version_finds_no_command_where_there_are_terms(void **state)
{
	struct assignment in = {.attempt = attempt,
				.command = BYTES("\x91\xa2ls"),
				.env = BYTES("\x90"),
				.options.limits.memory = 1u << 30},
			  out;
	struct buffer b;
	struct unpack u;

	(void)state;
	buffer_init(&b, 4096);
	assert_int_equal(assignment_encode(&in, &b), OK);
	assert_int_equal(assignment_decode(buffer_bytes(&b), &out), OK);
	assert_true(bytes_equal(out.command, in.command));
	assert_int_equal(out.options.limits.memory, 1u << 30);
	REFUSES_EVERY_PIECE(assignment_decode, struct assignment, b);
	unpack_init(&u, buffer_bytes(&b));
	unpack_array(&u, 15);
	unpack_skip(&u, 10); /* fence, attempt, four numbers */
	assert_true(bytes_equal(unpack_bin(&u, 4096), BYTES("\x90")));
	buffer_fini(&b);
}

static void a_report_comes_over(void **state)
{
	struct attempt_report in = {.node = {{4}},
				    .attempt = attempt,
				    .kind = REPORT_ENDED,
				    .code = -1,
				    .signal = 9,
				    .started_wall_us = 1,
				    .ended_wall_us = UINT64_MAX,
				    .out_size = 3,
				    .err_size = 4,
				    .out_tail = BYTES("out"),
				    .err_tail = BYTES("er\0r"),
				    .reason = "timeout"};
	struct attempt_report out;
	struct buffer b;

	(void)state;
	buffer_init(&b, 4096);
	assert_int_equal(attempt_report_encode(&in, &b), OK);
	assert_int_equal(attempt_report_decode(buffer_bytes(&b), &out), OK);
	assert_true(attempt_equal(out.attempt, attempt));
	assert_int_equal(out.kind, REPORT_ENDED);
	assert_int_equal(out.code, -1);
	assert_int_equal(out.signal, 9);
	assert_true(out.ended_wall_us == UINT64_MAX);
	assert_true(bytes_equal(out.out_tail, in.out_tail));
	assert_true(bytes_equal(out.err_tail, in.err_tail));
	assert_string_equal(out.reason, "timeout");
	REFUSES_EVERY_PIECE(attempt_report_decode, struct attempt_report, b);
	buffer_fini(&b);
}

static void the_short_words_come_over(void **state)
{
	struct attach_response attached = {fence, true,  true,  60000, 34,    "why", "a is 1",
					   false, false, false, false, false, {0}},
			       attached2;
	struct report_ack reported = {fence, attempt, true, false, true, true, true}, reported2;
	struct lease_request ask = {{{3}}, 12, 500, true, 0, 0, 0, 2}, ask2;
	struct lease_grant lease = {fence, 12, 60000, true, {{0}, 0, 0, 0}, false, 0}, lease2;
	struct kill_request end = {fence, attempt, true, "cancelled", END_REASON_NONE}, end2;
	struct director_announce direct = {fence}, direct2;
	struct buffer b;

	(void)state;
	buffer_init(&b, 4096);
	assert_int_equal(attach_response_encode(&attached, &b), OK);
	assert_int_equal(attach_response_decode(buffer_bytes(&b), &attached2), OK);
	assert_true(attached2.accepted && attached2.registered);
	assert_int_equal(attached2.lease_ms, 60000);
	assert_int_equal(attached2.serial, 34);
	assert_string_equal(attached2.reason, "why");
	assert_string_equal(attached2.config_diff, "a is 1");
	REFUSES_EVERY_PIECE(attach_response_decode, struct attach_response, b);
	buffer_clear(&b);
	assert_int_equal(report_ack_encode(&reported, &b), OK);
	assert_int_equal(report_ack_decode(buffer_bytes(&b), &reported2), OK);
	assert_true(attempt_equal(reported2.attempt, attempt));
	assert_true(reported2.release_workdir);
	REFUSES_EVERY_PIECE(report_ack_decode, struct report_ack, b);
	buffer_clear(&b);
	assert_int_equal(lease_request_encode(&ask, &b), OK);
	assert_int_equal(lease_request_decode(buffer_bytes(&b), &ask2), OK);
	assert_int_equal(ask2.sent_us, 12);
	assert_true(ask2.restarting);
	REFUSES_EVERY_PIECE(lease_request_decode, struct lease_request, b);
	buffer_clear(&b);
	assert_int_equal(lease_grant_encode(&lease, &b), OK);
	assert_int_equal(lease_grant_decode(buffer_bytes(&b), &lease2), OK);
	assert_int_equal(lease2.sent_us, 12);
	assert_int_equal(lease2.lease_ms, 60000);
	REFUSES_EVERY_PIECE(lease_grant_decode, struct lease_grant, b);
	buffer_clear(&b);
	assert_int_equal(kill_request_encode(&end, &b), OK);
	assert_int_equal(kill_request_decode(buffer_bytes(&b), &end2), OK);
	assert_true(end2.force);
	assert_string_equal(end2.reason, "cancelled");
	REFUSES_EVERY_PIECE(kill_request_decode, struct kill_request, b);
	buffer_clear(&b);
	assert_int_equal(director_announce_encode(&direct, &b), OK);
	assert_int_equal(director_announce_decode(buffer_bytes(&b), &direct2), OK);
	assert_int_equal(epoch_cmp(direct2.fence.epoch, fence.epoch), 0);
	REFUSES_EVERY_PIECE(director_announce_decode, struct director_announce, b);
	buffer_fini(&b);
}

static void what_a_newer_version_adds_is_skipped(void **state)
{
	struct lease_request ask;

	(void)state;
	assert_int_equal(lease_request_decode(BYTES("\x9a\xc4\x10"
						    "0123456789abcdef"
						    "\x05\x06\xc3\x01\x01\x07\x00\xa1x\x91\xc0"),
					      &ask),
			 OK);
	assert_int_equal(ask.sent_us, 5);
	assert_int_equal(ask.load, 6);
	assert_true(ask.restarting);
}

static void what_an_older_version_does_not_say_is_not_so(void **state)
{
	struct lease_request ask = {.restarting = true};

	(void)state;
	assert_int_equal(lease_request_decode(BYTES("\x92\xc4\x10"
						    "0123456789abcdef"
						    "\x05"),
					      &ask),
			 OK);
	assert_false(ask.restarting);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(an_attempt_is_job_step_and_number),
		cmocka_unit_test(an_attempt_without_a_number_is_refused),
		cmocka_unit_test(what_is_no_choice_is_refused),
		cmocka_unit_test(an_inventory_comes_over_whole),
		cmocka_unit_test(an_order_comes_over_and_borrows_its_command),
		cmocka_unit_test(the_first_version_finds_no_command_where_there_are_terms),
		cmocka_unit_test(a_report_comes_over),
		cmocka_unit_test(the_short_words_come_over),
		cmocka_unit_test(what_a_newer_version_adds_is_skipped),
		cmocka_unit_test(what_an_older_version_does_not_say_is_not_so),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
