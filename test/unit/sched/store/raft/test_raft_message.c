#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "sched/store/raft/raft_message.h"

static struct raft_message some(enum raft_message_kind kind)
{
	struct raft_message m = {.kind = kind,
				 .store = {{1}},
				 .generation_tag = 1,
				 .from = {{2}},
				 .to = {{3}},
				 .boot = 4,
				 .nonce = 5,
				 .term = 9};

	if (kind == RAFT_APPEND_ENTRIES) {
		m.append.prev_index = 100;
		m.append.prev_term = 7;
		m.append.commit_index = 99;
		m.append.round = 3;
	} else if (kind == RAFT_INSTALL_SNAPSHOT) {
		m.snapshot.index = 50;
		m.snapshot.index_term = 6;
		m.snapshot.chunk = BYTES("piece");
	} else if (kind == RAFT_BOOTSTRAP_PROPOSE) {
		m.propose.count = 2;
		m.propose.nodes[1].b[0] = 8;
	}
	return m;
}

static void put_append(struct buffer *out, uint64_t first_term, uint64_t second_term)
{
	struct raft_message m = some(RAFT_APPEND_ENTRIES);
	struct raft_entry a = {101, first_term, ENTRY_NOOP, {NULL, 0}};
	struct raft_entry b = {102, second_term, ENTRY_BATCH, BYTES("batch")};
	struct buffer entries = BUFFER_INIT(FRAME_MAX);

	assert_int_equal(raft_message_encode_entry(&a, &entries), OK);
	assert_int_equal(raft_message_encode_entry(&b, &entries), OK);
	m.append.count = 2;
	m.append.entries = buffer_bytes(&entries);
	buffer_clear(out);
	assert_int_equal(raft_message_encode(&m, out), OK);
	buffer_fini(&entries);
}

static void every_kind_cut_anywhere_is_refused(void **state)
{
	struct buffer out;
	struct raft_message back;

	(void)state;
	buffer_init(&out, FRAME_MAX);
	for (enum raft_message_kind k = RAFT_PRE_VOTE; k <= RAFT_CLONE_NOTICE; k++) {
		struct raft_message m = some(k);

		if (k > RAFT_BOOTSTRAP_WITHDRAW && k < RAFT_LEAVE)
			continue;

		buffer_clear(&out);
		assert_int_equal(raft_message_encode(&m, &out), OK);
		for (size_t len = 0; len < out.len; len++)
			assert_int_not_equal(raft_message_decode(bytes_of(out.data, len), &back),
					     OK);
		assert_int_equal(raft_message_decode(buffer_bytes(&out), &back), OK);
		assert_int_equal(back.kind, k);
		assert_int_equal(back.term, 9);
		assert_int_equal(back.nonce, 5);
	}
	put_append(&out, 8, 9);
	for (size_t len = 0; len < out.len; len++)
		assert_int_not_equal(raft_message_decode(bytes_of(out.data, len), &back), OK);
	buffer_fini(&out);
}

/* The first version said no level: what it says is read, and it knows the first one. */
static void a_hello_of_the_first_version_is_read(void **state)
{
	struct raft_message m = some(RAFT_HELLO), back;
	struct buffer out;

	(void)state;
	m.hello.supported_schema = 3;
	m.hello.current_schema = 2;
	buffer_init(&out, FRAME_MAX);
	assert_int_equal(raft_message_encode(&m, &out), OK);
	assert_int_equal(raft_message_decode(buffer_bytes(&out), &back), OK);
	assert_int_equal(back.hello.supported_schema, 3);
	assert_int_equal(back.hello.current_schema, 2);
	assert_int_equal(out.data[0], 0x9f);
	out.data[0] = 0x9b; /* an array of four fields less */
	assert_int_equal(raft_message_decode(bytes_of(out.data, out.len - 4), &back), OK);
	assert_int_equal(back.hello.supported_schema, 1);
	assert_int_equal(back.hello.current_schema, 1);
	buffer_fini(&out);
}

static void terms_that_fall_or_pass_the_leaders_are_refused(void **state)
{
	struct buffer out;
	struct raft_message back;

	(void)state;
	buffer_init(&out, FRAME_MAX);
	put_append(&out, 6, 9); /* beneath the one before */
	assert_int_not_equal(raft_message_decode(buffer_bytes(&out), &back), OK);
	put_append(&out, 9, 8);
	assert_int_not_equal(raft_message_decode(buffer_bytes(&out), &back), OK);
	put_append(&out, 9, 10); /* above the leader's own */
	assert_int_not_equal(raft_message_decode(buffer_bytes(&out), &back), OK);
	put_append(&out, 7, 9);
	assert_int_equal(raft_message_decode(buffer_bytes(&out), &back), OK);
	buffer_fini(&out);
}

static void an_unknown_kind_is_refused(void **state)
{
	struct raft_message m = some(RAFT_BOOTSTRAP_WITHDRAW), back;
	struct buffer out;

	(void)state;
	buffer_init(&out, FRAME_MAX);
	assert_int_equal(raft_message_encode(&m, &out), OK);
	assert_int_equal(out.data[1], RAFT_BOOTSTRAP_WITHDRAW);
	out.data[1] = RAFT_BOOTSTRAP_WITHDRAW + 1;
	assert_int_not_equal(raft_message_decode(buffer_bytes(&out), &back), OK);
	out.data[1] = 0;
	assert_int_not_equal(raft_message_decode(buffer_bytes(&out), &back), OK);
	buffer_fini(&out);
}

static void an_unknown_answer_to_a_vote_given_up_is_refused(void **state)
{
	struct raft_message m = some(RAFT_LEAVE_RESPONSE), back;
	struct buffer out;

	(void)state;
	m.leave.result = VOTE_RELEASE_FAILED;
	buffer_init(&out, FRAME_MAX);
	assert_int_equal(raft_message_encode(&m, &out), OK);
	assert_int_equal(raft_message_decode(buffer_bytes(&out), &back), OK);
	assert_int_equal(back.leave.result, VOTE_RELEASE_FAILED);
	out.data[out.len - 1]++;
	assert_int_not_equal(raft_message_decode(buffer_bytes(&out), &back), OK);
	buffer_fini(&out);
}

static void fields_of_a_later_version_are_skipped(void **state)
{
	struct raft_message m = some(RAFT_APPEND_ENTRIES_RESPONSE), back;
	struct buffer out;

	(void)state;
	m.append_response.match_index = 77;
	buffer_init(&out, FRAME_MAX);
	assert_int_equal(raft_message_encode(&m, &out), OK);
	out.data[0]++; /* one field more */
	assert_int_equal(buffer_append(&out, BYTES("\x2a")), OK);
	assert_int_equal(raft_message_decode(buffer_bytes(&out), &back), OK);
	assert_int_equal(back.append_response.match_index, 77);
	buffer_fini(&out);
}

static void entries_come_back_in_order(void **state)
{
	struct buffer out;
	struct raft_message back;
	struct bytes entries;
	struct raft_entry e;

	(void)state;
	buffer_init(&out, FRAME_MAX);
	put_append(&out, 8, 9);
	assert_int_equal(raft_message_decode(buffer_bytes(&out), &back), OK);
	assert_int_equal(back.append.count, 2);
	entries = back.append.entries;
	e = raft_message_next_entry(&entries, 101);
	assert_true(e.kind == ENTRY_NOOP && e.term == 8 && e.index == 101);
	e = raft_message_next_entry(&entries, 102);
	assert_true(e.kind == ENTRY_BATCH && e.term == 9);
	assert_true(bytes_equal(e.body, BYTES("batch")));
	buffer_fini(&out);
}

static void timing_fields_are_optional_and_bounded(void **state)
{
	struct raft_message msg = some(RAFT_APPEND_ENTRIES), back;
	struct buffer out;

	(void)state;
	buffer_init(&out, FRAME_MAX);
	put_append(&out, 7, 8);
	assert_int_equal(raft_message_decode(buffer_bytes(&out), &back), OK);
	assert_false(back.timing.present);

	msg.timing = (struct raft_message_timing){.present = true,
						  .clock_us = 11,
						  .delay_us = 12,
						  .unhealthy_count = STORE_REPLICAS_MAX};
	buffer_clear(&out);
	assert_int_equal(raft_message_encode(&msg, &out), OK);
	for (size_t len = 0; len < out.len; len++)
		assert_int_not_equal(raft_message_decode(bytes_of(out.data, len), &back), OK);
	assert_int_equal(raft_message_decode(buffer_bytes(&out), &back), OK);
	assert_int_equal(back.timing.clock_us, 11);
	assert_int_equal(back.timing.delay_us, 12);
	assert_int_equal(back.timing.unhealthy_count, STORE_REPLICAS_MAX);

	/* Raise the array's length, which precedes the ids and their two-byte headers. */
	out.data[out.len - STORE_REPLICAS_MAX * (sizeof(struct id) + 2) - 1]++;
	assert_int_equal(raft_message_decode(buffer_bytes(&out), &back), ERR_TOO_BIG);
	buffer_fini(&out);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(timing_fields_are_optional_and_bounded),
		cmocka_unit_test(every_kind_cut_anywhere_is_refused),
		cmocka_unit_test(a_hello_of_the_first_version_is_read),
		cmocka_unit_test(terms_that_fall_or_pass_the_leaders_are_refused),
		cmocka_unit_test(an_unknown_kind_is_refused),
		cmocka_unit_test(an_unknown_answer_to_a_vote_given_up_is_refused),
		cmocka_unit_test(fields_of_a_later_version_are_skipped),
		cmocka_unit_test(entries_come_back_in_order),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
