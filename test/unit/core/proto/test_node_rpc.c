#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "core/proto/node_rpc.h"

static void assert_holds(struct buffer *buffer, struct bytes expected)
{
	assert_int_equal(buffer->len, expected.len);
	assert_memory_equal(buffer->data, expected.data, expected.len);
	buffer_fini(buffer);
}

/* The value encodes to exactly `literal` and decodes from it, also with an unknown trailing field.
 * Every truncation is rejected without changing the output, and so is a buffer that is too small. */
#define CHECK_CODEC(type, literal, ...)                                                            \
	do {                                                                                       \
		const struct bytes wire = BYTES(literal);                                          \
		struct type value = {__VA_ARGS__}, decoded = {0};                                  \
		uint8_t extended[sizeof(literal)];                                                 \
		struct buffer out;                                                                 \
		memcpy(extended, wire.data, sizeof(extended));                                     \
		extended[0]++;                                                                     \
		buffer_init(&out, wire.len);                                                       \
		assert_int_equal(type##_encode(&value, &out), OK);                                 \
		assert_holds(&out, wire);                                                          \
		assert_int_equal(type##_decode(bytes_of(extended, sizeof(extended)), &decoded),    \
				 OK);                                                              \
		assert_int_equal(type##_decode(wire, &decoded), OK);                               \
		for (size_t len = 1; len < wire.len; len++)                                        \
			assert_int_not_equal(type##_decode(bytes_of(wire.data, len), &decoded),    \
					     OK);                                                  \
		assert_int_equal(type##_encode(&decoded, &out), OK);                               \
		assert_holds(&out, wire);                                                          \
		buffer_init(&out, wire.len - 1);                                                   \
		assert_int_equal(type##_encode(&value, &out), ERR_FULL);                           \
		assert_int_equal(out.len, 0);                                                      \
		buffer_fini(&out);                                                                 \
	} while (0)

#define NODE_BYTES "\xc4\x10NNNNNNNNNNNNNNNN"

static void listing_requests_have_exact_bytes(void **state)
{
	(void)state;
	CHECK_CODEC(members_request, "\x91\x01", .view = VIEW_ALL);
	CHECK_CODEC(members_request, "\x91\x00", .view = VIEW_SCHEDULERS);
	CHECK_CODEC(events_request, "\x91\xcd\x01\x02", .after = 258);
}

/* Fields at the end are omitted while they are unset. */
static void assert_short_stop(struct stop_request request, struct bytes wire)
{
	struct buffer out = BUFFER_INIT(wire.len);
	struct stop_request decoded = {0};

	assert_int_equal(stop_request_encode(&request, &out), OK);
	assert_holds(&out, wire);
	assert_int_equal(stop_request_decode(wire, &decoded), OK);
	buffer_init(&out, wire.len);
	assert_int_equal(stop_request_encode(&decoded, &out), OK);
	assert_holds(&out, wire);
}

static void stop_has_exact_bytes(void **state)
{
	(void)state;
	assert_short_stop((struct stop_request){.hand_over = true}, BYTES("\x93\xc3\xc2\x00"));
	assert_short_stop((struct stop_request){.has_deadline = true, .deadline_ms = 1000},
			  BYTES("\x93\xc2\xc3\xcd\x03\xe8"));
	assert_short_stop((struct stop_request){.hand_over = true, .force = true},
			  BYTES("\x94\xc3\xc2\x00\xc3"));
	assert_short_stop(
		(struct stop_request){.has_deadline = true, .deadline_ms = 1000, .force = true},
		BYTES("\x94\xc2\xc3\xcd\x03\xe8\xc3"));
	CHECK_CODEC(stop_request, "\x95\xc2\xc2\x00\xc2\xc3", .follows_leave = true);
	CHECK_CODEC(stop_response, "\x91\x03", .running_jobs = 3);
}

static void udp_check_has_exact_bytes(void **state)
{
	struct id node;

	(void)state;
	memset(&node, 'N', sizeof(node));
	CHECK_CODEC(udp_check_request, "\x93\x01" NODE_BYTES "\xc4\x06\x0a\x00\x00\x01\x61\x27",
		    .view = VIEW_ALL, .node = node, .addr = addr_v4(10, 0, 0, 1, 10081));
	CHECK_CODEC(udp_check_response, "\x91\xc3", .received = true);
}

static void user_event_has_exact_bytes(void **state)
{
	(void)state;
	CHECK_CODEC(user_event_request, "\x94\xa4ping\xa3k=v\xa2hi\x64", .name = BYTES("ping"),
		    .selector = BYTES("k=v"), .payload = BYTES("hi"), .wait_ms = 100);
	CHECK_CODEC(query_progress, "\x93\x05\xc3\xc4\x04rows", .node_count = 5, .is_last = true,
		    .listing = BYTES("rows"));
}

static void recovery_has_exact_bytes(void **state)
{
	(void)state;
	CHECK_CODEC(recovery_request, "\x94\xc3\x07\x92\xa2s1\xa2s2\xc3", .execute = true,
		    .digest = 7, .name_count = 2, .names = {"s1", "s2"}, .force = true);
	CHECK_CODEC(recovery_response, "\x92\x07\xa4plan", .digest = 7, .text = BYTES("plan"));
}

static void stop_request_accepts_short_forms(void **state)
{
	struct stop_request request;

	(void)state;
	assert_int_equal(stop_request_decode(BYTES("\x91\xc3"), &request), OK);
	assert_true(request.hand_over);
	assert_int_equal(stop_request_decode(BYTES("\x92\xc3\xc3"), &request), OK);
	assert_false(request.has_deadline);
	assert_int_equal(stop_request_decode(BYTES(""), &request), OK);
	assert_false(request.hand_over);
	assert_int_equal(stop_request_decode(BYTES("\x90"), &request), OK);
	assert_int_equal(stop_request_decode(BYTES("\x91\x01"), &request), ERR_MALFORMED);
}

static void unknown_view_and_missing_address_are_rejected(void **state)
{
	struct members_request members;
	struct udp_check_request check;

	(void)state;
	assert_int_equal(members_request_decode(BYTES("\x91\x02"), &members), ERR_MALFORMED);
	assert_int_equal(members_request_decode(BYTES("\x90"), &members), ERR_MALFORMED);
	assert_int_equal(udp_check_request_decode(BYTES("\x93\x01" NODE_BYTES "\xc4\x00"), &check),
			 ERR_MALFORMED);
}

static void recovery_request_limits_the_number_of_names(void **state)
{
	uint8_t body[6 + STORE_REPLICAS_MAX + 1] = {0x93, 0xc2, 0, 0xdc, 0, STORE_REPLICAS_MAX};
	struct recovery_request request;

	(void)state;
	memset(body + 6, 0xa0, STORE_REPLICAS_MAX + 1);
	assert_int_equal(recovery_request_decode(bytes_of(body, sizeof(body) - 1), &request), OK);
	body[5]++;
	assert_int_equal(recovery_request_decode(bytes_of(body, sizeof(body)), &request),
			 ERR_TOO_BIG);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(listing_requests_have_exact_bytes),
		cmocka_unit_test(stop_has_exact_bytes),
		cmocka_unit_test(udp_check_has_exact_bytes),
		cmocka_unit_test(user_event_has_exact_bytes),
		cmocka_unit_test(recovery_has_exact_bytes),
		cmocka_unit_test(stop_request_accepts_short_forms),
		cmocka_unit_test(unknown_view_and_missing_address_are_rejected),
		cmocka_unit_test(recovery_request_limits_the_number_of_names),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
