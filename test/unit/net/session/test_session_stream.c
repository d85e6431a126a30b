/* A session's stream over a network that loses, repeats and reorders. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>

#include <cmocka.h>

#include "net/session/stream.h"

#define NUMBERS       20000u
#define IN_FLIGHT_MAX 12u

/* Each end sends the numbers from 0, and expects them in order. */
struct end {
	struct session_stream stream;
	uint32_t next_sent, next_expected;
	struct session_segment in_flight[IN_FLIGHT_MAX]; /* to this end */
	struct buffer copies[IN_FLIGHT_MAX];
};

static bool expect_numbers(void *context, struct bytes data)
{
	struct end *end = context;

	for (size_t i = 0; i < data.len; i += 4)
		assert_int_equal(get_u32(data.data + i), end->next_expected++);
	return true;
}

static void write_number(struct end *end, size_t room)
{
	struct buffer *segment = session_stream_space(&end->stream, room);
	uint8_t number[4];

	if (segment == NULL || end->next_sent == NUMBERS)
		return;
	put_u32(number, end->next_sent++);
	assert_int_equal(buffer_append(segment, bytes_of(number, sizeof(number))), OK);
}

/* A message is lost if it is overwritten before its delivery. */
static void send_segment(struct end *from, struct end *to, uint32_t slot)
{
	to->in_flight[slot] = session_stream_next(&from->stream);
	buffer_clear(&to->copies[slot]);
	assert_int_equal(buffer_append(&to->copies[slot], to->in_flight[slot].data), OK);
	to->in_flight[slot].data = buffer_bytes(&to->copies[slot]);
}

static void unreliable_network_delivers_everything_once_in_order(void **state)
{
	struct end ends[2] = {0};
	unsigned seed = 1;

	(void)state;
	for (int i = 0; i < 2; i++) {
		session_stream_init(&ends[i].stream);
		for (uint32_t slot = 0; slot < IN_FLIGHT_MAX; slot++)
			buffer_init(&ends[i].copies[slot], SESSION_SEGMENT_MAX);
	}
	for (uint32_t step = 0; step < 100 * NUMBERS; step++) {
		const int side = rand_r(&seed) % 2, action = rand_r(&seed) % 100;
		const uint32_t slot = (uint32_t)rand_r(&seed) % IN_FLIGHT_MAX;
		struct end *end = &ends[side];

		if (action < 30)
			write_number(end, action < 5 ? SESSION_SEGMENT_MAX : 4);
		else if (action < 55)
			send_segment(end, &ends[!side], slot);
		else if (action < 97)
			assert_true(session_stream_receive(&end->stream, &end->in_flight[slot],
							   expect_numbers, end));
		else
			session_stream_rewind(&end->stream);
	}
	for (int i = 0; i < 2; i++) {
		assert_int_equal(ends[i].next_expected, NUMBERS);
		session_stream_fini(&ends[i].stream);
		for (uint32_t slot = 0; slot < IN_FLIGHT_MAX; slot++)
			buffer_fini(&ends[i].copies[slot]);
	}
}

static void sender_stops_without_acks_and_receiver_then_owes_one(void **state)
{
	struct end sender = {0}, receiver = {0};

	(void)state;
	session_stream_init(&sender.stream);
	session_stream_init(&receiver.stream);
	while (session_stream_is_writable(&sender.stream)) {
		write_number(&sender, 4);
		const struct session_segment segment = session_stream_next(&sender.stream);

		assert_true(session_stream_receive(&receiver.stream, &segment, expect_numbers,
						   &receiver));
		assert_true(sender.next_sent <= STREAM_SEGMENTS);
	}
	assert_true(session_stream_is_due(&receiver.stream));
	const struct session_segment ack = session_stream_next(&receiver.stream);

	assert_true(session_stream_receive(&sender.stream, &ack, expect_numbers, &sender));
	assert_true(session_stream_is_writable(&sender.stream));
	session_stream_fini(&sender.stream);
	session_stream_fini(&receiver.stream);
}

static void impossible_numbers_are_refused(void **state)
{
	const struct session_segment unsent_ack = {.ack = 1};
	const struct session_segment too_early = {.sequence = STREAM_SEGMENTS,
						  .data = BYTES("data")};
	struct end end = {0};

	(void)state;
	session_stream_init(&end.stream);
	assert_false(session_stream_receive(&end.stream, &unsent_ack, expect_numbers, &end));
	assert_false(session_stream_receive(&end.stream, &too_early, expect_numbers, &end));
	session_stream_fini(&end.stream);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(unreliable_network_delivers_everything_once_in_order),
		cmocka_unit_test(sender_stops_without_acks_and_receiver_then_owes_one),
		cmocka_unit_test(impossible_numbers_are_refused),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
