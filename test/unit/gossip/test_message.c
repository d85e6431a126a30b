#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "core/machine/notification.h"
#include "gossip/message.h"

static struct buffer b;

static int set_up(void **state)
{
	(void)state;
	buffer_init(&b, DATAGRAM_BODY_MAX);
	return 0;
}

static int tear_down(void **state)
{
	(void)state;
	buffer_fini(&b);
	return 0;
}

static struct id an_id(uint8_t n)
{
	struct id id = {{n, 1, 2, 3}};
	return id;
}

/* As earlier versions say it: without how many, and whether the port is closed. */
static void an_accusation_of_an_earlier_version_is_understood(void **state)
{
	static const uint8_t type = MESSAGE_UPDATE;
	struct swim_message m;
	struct pack p;
	(void)state;

	assert_int_equal(buffer_append(&b, bytes_of(&type, 1)), OK);
	pack_init(&p, &b);
	pack_array(&p, 6);
	pack_id(&p, an_id(2));
	pack_u64(&p, 3);
	pack_u64(&p, 4);
	pack_u64(&p, MEMBER_SUSPECT);
	pack_u64(&p, 5);
	pack_id(&p, an_id(6));
	assert_int_equal(pack_err(&p), OK);

	struct bytes body = buffer_bytes(&b);
	assert_int_equal(message_validate(body), OK);
	assert_true(message_next(&body, &m));
	assert_true(id_equal(m.update.accuser, an_id(6)));
	assert_int_equal(m.update.accuser_count, 0);
	assert_false(m.update.port_closed);
	assert_false(message_next(&body, &m));
}

/* Earlier versions say that they are there, and no more. */
static void an_ack_may_say_where_its_sender_stands(void **state)
{
	struct swim_probe_message ack = {.seq = 7, .target = an_id(1)};
	struct swim_message m;
	(void)state;

	assert_int_equal(message_encode_probe(&b, MESSAGE_ACK, &ack), OK);
	ack.has_coordinate = true;
	ack.coordinate = (struct vivaldi_coordinate){{-40000, 3, 0}, 200, -5, 900};
	assert_int_equal(message_encode_probe(&b, MESSAGE_ACK, &ack), OK);

	struct bytes body = buffer_bytes(&b);
	assert_int_equal(message_validate(body), OK);
	assert_true(message_next(&body, &m));
	assert_false(m.probe.has_coordinate);
	assert_true(message_next(&body, &m));
	assert_true(m.probe.has_coordinate);
	assert_memory_equal(&m.probe.coordinate, &ack.coordinate, sizeof(ack.coordinate));
	assert_false(message_next(&body, &m));
}

static void one_of_each(void)
{
	static const uint8_t signature[64] = {9};
	struct swim_probe_message p = {.seq = 77, .target = an_id(1), .timeout_ms = 500};
	struct member_update u = {.id = an_id(2),
				  .boot = 3,
				  .incarnation = 4,
				  .state = MEMBER_DEAD,
				  .info_digest = 5,
				  .accuser = an_id(6),
				  .suspected_ms = 2300,
				  .accuser_count = 3};
	struct member_leave l = {an_id(3), 1, 2, signature};
	struct view_digest d = {11, 12, 13, true};
	struct id asked[2] = {an_id(4), an_id(5)};
	struct pack w;

	buffer_clear(&b);
	for (enum swim_message_type t = MESSAGE_PING; t <= MESSAGE_NACK; t++)
		assert_int_equal(message_encode_probe(&b, t, &p), OK);
	assert_int_equal(message_encode_update(&b, &u), OK);
	assert_int_equal(message_encode_node_info(&b, BYTES("facts")), OK);
	assert_int_equal(message_encode_info_request(&b, asked, 2), OK);
	assert_int_equal(message_encode_leave(&b, &l), OK);
	assert_int_equal(message_encode_digest(&b, &d), OK);
	summary_begin(&w, &b, 2, 3, 2);
	summary_add(&w, &u);
	u.state = MEMBER_ALIVE;
	summary_add(&w, &u);
	assert_int_equal(pack_end(&w), OK);
	assert_int_equal(message_encode_summary_request(&b, 2, 3), OK);
}

static void a_body_cut_anywhere_but_between_messages_is_refused_whole(void **state)
{
	size_t ends = 0;
	(void)state;

	one_of_each();
	assert_int_equal(message_validate(buffer_bytes(&b)), OK);
	for (size_t len = 1; len < b.len; len++) {
		/* In memory of its own, so that reading past the end is seen. */
		uint8_t *cut = malloc(len);

		memcpy(cut, b.data, len);
		ends += message_validate(bytes_of(cut, len)) == OK;
		free(cut);
	}
	assert_int_equal(ends, 10); /* after each of eleven messages but the last */
}

static void refuse(const char *what, const uint8_t *at, size_t len)
{
	if (message_validate(bytes_of(at, len)) == OK)
		fail_msg("accepted: %s", what);
}

static void what_is_out_of_bounds_is_refused(void **state)
{
	static const uint8_t bits_9[] = {MESSAGE_SUMMARY_REQUEST, 0x92, 9, 0};
	static const uint8_t part_beyond[] = {MESSAGE_SUMMARY_REQUEST, 0x92, 2, 4};
	static const uint8_t no_ids[] = {MESSAGE_INFO_REQUEST, 0x91, 0xc4, 0};
	static const uint8_t half_an_id[] = {
		MESSAGE_INFO_REQUEST, 0x91, 0xc4, 8, 1, 2, 3, 4, 5, 6, 7, 8};
	static const uint8_t huge_array[] = {MESSAGE_PING, 0xdd, 0x0f, 0xff, 0xff, 0xff};
	static const uint8_t no_facts[] = {MESSAGE_NODE_INFO, 0x91, 0xc4, 0};
	static const uint8_t unknown_without_array[] = {200, 5};
	struct member_update u = {.id = an_id(1), .incarnation = INCARNATION_MAX};
	(void)state;

	refuse("bits", bits_9, sizeof(bits_9));
	refuse("part", part_beyond, sizeof(part_beyond));
	refuse("no ids", no_ids, sizeof(no_ids));
	refuse("half an id", half_an_id, sizeof(half_an_id));
	refuse("huge array", huge_array, sizeof(huge_array));
	refuse("no facts", no_facts, sizeof(no_facts));
	refuse("unknown", unknown_without_array, sizeof(unknown_without_array));

	assert_int_equal(message_encode_update(&b, &u), OK);
	assert_int_equal(message_validate(buffer_bytes(&b)), OK);
	uint8_t *incarnation = memchr(b.data, 0xcf, b.len); /* eight bytes, the highest first */
	assert_non_null(incarnation);
	incarnation[8] = 1;
	assert_int_not_equal(message_validate(buffer_bytes(&b)), OK);
}

static void a_state_that_does_not_exist_is_refused(void **state)
{
	struct member_update u = {.id = an_id(1), .boot = 1, .state = MEMBER_LEFT};
	(void)state;

	assert_int_equal(message_encode_update(&b, &u), OK);
	assert_int_equal(b.data[b.len - 2], MEMBER_LEFT);
	b.data[b.len - 2] = MEMBER_LEFT + 1;
	assert_int_not_equal(message_validate(buffer_bytes(&b)), OK);
}

static void what_does_not_fit_is_not_there_at_all(void **state)
{
	struct buffer small;
	struct member_update u = {.id = an_id(1), .boot = 1, .info_digest = UINT64_MAX};
	(void)state;

	for (size_t limit = 0; limit < 30; limit++) {
		buffer_init(&small, limit);
		assert_int_equal(message_encode_update(&small, &u), ERR_FULL);
		assert_int_equal(small.len, 0);
		buffer_fini(&small);
	}
}

static void what_was_written_is_read(void **state)
{
	struct swim_message m;
	struct member_update u;
	(void)state;

	one_of_each();
	struct bytes left = buffer_bytes(&b);
	for (enum swim_message_type t = MESSAGE_PING; t <= MESSAGE_NACK; t++) {
		assert_true(message_next(&left, &m));
		assert_int_equal(m.type, t);
		assert_int_equal(m.probe.seq, 77);
		assert_true(id_equal(m.probe.target, an_id(1)));
		assert_int_equal(m.probe.timeout_ms, t == MESSAGE_PING_REQ ? 500 : 0);
	}
	assert_true(message_next(&left, &m));
	assert_true(id_equal(m.update.id, an_id(2)) && id_equal(m.update.accuser, an_id(6)));
	assert_true(m.update.boot == 3 && m.update.incarnation == 4 && m.update.info_digest == 5);
	assert_true(m.update.state == MEMBER_DEAD && m.update.suspected_ms == 2300 &&
		    m.update.accuser_count == 3);
	assert_true(message_next(&left, &m));
	assert_true(bytes_equal(m.node_info, BYTES("facts")));
	assert_true(message_next(&left, &m));
	assert_int_equal(m.requested_ids.len, 32);
	assert_true(message_next(&left, &m));
	assert_true(id_equal(m.leave.id, an_id(3)) && m.leave.signature[0] == 9);
	assert_true(message_next(&left, &m));
	assert_true(m.digest.sum == 11 && m.digest.version == 12 && m.digest.size == 13 &&
		    m.digest.wants_reply);
	assert_true(message_next(&left, &m));
	assert_true(m.summary.bits == 2 && m.summary.part == 3 && m.summary.count == 2);
	assert_true(summary_next(&m.summary, &u) && u.state == MEMBER_DEAD);
	assert_true(summary_next(&m.summary, &u) && u.state == MEMBER_ALIVE);
	assert_false(summary_next(&m.summary, &u));
	assert_true(message_next(&left, &m));
	assert_true(m.type == MESSAGE_SUMMARY_REQUEST && m.summary.part == 3);
	assert_false(message_next(&left, &m));
}

static void a_later_version_may_add_fields_and_types(void **state)
{
	static const uint8_t later[] = {
		MESSAGE_SUMMARY_REQUEST, 0x93, 1, 1, 0xa1, 'x', 99, 0x91, 0xc0,
		MESSAGE_SUMMARY_REQUEST, 0x92, 0, 0};
	struct bytes left = bytes_of(later, sizeof(later));
	struct swim_message m;
	(void)state;

	assert_int_equal(message_validate(left), OK);
	assert_true(message_next(&left, &m) && m.type == MESSAGE_SUMMARY_REQUEST &&
		    m.summary.bits == 1);
	assert_true(message_next(&left, &m) && m.type == MESSAGE_UNKNOWN);
	assert_true(message_next(&left, &m) && m.type == MESSAGE_SUMMARY_REQUEST);
	assert_false(message_next(&left, &m));
}

static void the_text_of_a_leave_is_fixed(void **state)
{
	struct member_leave l = {an_id(7), 0x0102, 0x0304, NULL};
	(void)state;

	assert_int_equal(message_leave_signed_bytes(&l, BYTES("cluster"), &b), OK);
	assert_int_equal(b.len, 13 + 7 + 16 + 8 + 8);
	assert_memory_equal(b.data, "witan-leave-1cluster\x07\x01\x02\x03", 24);
	assert_memory_equal(b.data + 36, "\x02\x01\0\0\0\0\0\0\x04\x03\0\0\0\0\0\0", 16);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(an_accusation_of_an_earlier_version_is_understood),
		TEST(an_ack_may_say_where_its_sender_stands),
		TEST(a_body_cut_anywhere_but_between_messages_is_refused_whole),
		TEST(what_is_out_of_bounds_is_refused),
		TEST(a_state_that_does_not_exist_is_refused),
		TEST(what_does_not_fit_is_not_there_at_all),
		TEST(what_was_written_is_read),
		TEST(a_later_version_may_add_fields_and_types),
		TEST(the_text_of_a_leave_is_fixed),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
