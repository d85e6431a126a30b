#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "core/base/limits.h"
#include "gossip/persist_codec.h"

static void a_file_cut_anywhere_is_refused_and_leaves_an_empty_past(void **state)
{
	struct addr known[2] = {addr_v4(10, 0, 0, 1, 8081), addr_v4(10, 0, 0, 2, 8081)};
	struct saved_view p = {
		.incarnation_limit = 1024, .version = 7, .peers = known, .peer_count = 2};
	struct saved_view read;
	struct buffer b;
	(void)state;

	buffer_init(&b, 1000);
	assert_int_equal(saved_view_encode(&p, &b), OK);
	for (size_t len = 0; len < b.len; len++) {
		assert_int_not_equal(saved_view_decode(bytes_of(b.data, len), &read), OK);
		assert_true(read.peers == NULL && read.peer_count == 0 &&
			    read.incarnation_limit == 0);
	}
	assert_int_equal(saved_view_decode(buffer_bytes(&b), &read), OK);
	assert_true(read.incarnation_limit == 1024 && read.version == 7 && read.peer_count == 2);
	assert_true(addr_equal(read.peers[1], known[1]));
	saved_view_fini(&read);
	b.data[0] = 2;
	assert_int_equal(saved_view_decode(buffer_bytes(&b), &read), ERR_VERSION);
	buffer_fini(&b);
}

static void more_addresses_than_are_ever_written_are_refused(void **state)
{
	struct addr known[SAVED_PEERS_MAX];
	struct saved_view p = {.peers = known, .peer_count = SAVED_PEERS_MAX};
	struct saved_view read;
	struct buffer b;
	(void)state;

	for (uint32_t i = 0; i < SAVED_PEERS_MAX; i++)
		known[i] = addr_v4(10, 0, 0, (uint8_t)i, 8081);
	buffer_init(&b, 10000);
	assert_int_equal(saved_view_encode(&p, &b), OK);
	assert_int_equal(saved_view_decode(buffer_bytes(&b), &read), OK);
	saved_view_fini(&read);
	/* array 16 of 256 becomes one of 257, with one more element */
	uint8_t *count = memmem(b.data, b.len, "\xdc\x01\x00", 3);
	assert_non_null(count);
	count[2] = 1;
	assert_int_equal(buffer_append(&b, bytes_of("\xc0", 1)), OK);
	assert_int_equal(saved_view_decode(buffer_bytes(&b), &read), ERR_TOO_BIG);
	buffer_fini(&b);
}

static void the_missed_are_tried_in_turn_until_found_and_the_oldest_makes_room(void **state)
{
	struct saved_view p = {0};
	(void)state;

	for (uint32_t i = 0; i <= SAVED_PEERS_MAX; i++) {
		saved_view_add_peer(&p, addr_v4(10, 0, (uint8_t)(i >> 8), (uint8_t)i, 8081));
		saved_view_add_peer(&p, addr_v4(10, 0, (uint8_t)(i >> 8), (uint8_t)i, 8081));
	}
	assert_int_equal(p.peer_count, SAVED_PEERS_MAX);
	assert_int_equal(saved_view_next_peer(&p).ip[3], 1);
	assert_int_equal(saved_view_next_peer(&p).ip[3], 2);
	saved_view_remove_current_peer(&p);
	assert_int_equal(saved_view_next_peer(&p).ip[3], 3);
	for (uint32_t i = 4; i <= SAVED_PEERS_MAX; i++)
		saved_view_next_peer(&p);
	assert_int_equal(saved_view_next_peer(&p).ip[3], 1);
	assert_int_equal(saved_view_next_peer(&p).ip[3], 3);
	saved_view_fini(&p);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_file_cut_anywhere_is_refused_and_leaves_an_empty_past),
		cmocka_unit_test(more_addresses_than_are_ever_written_are_refused),
		cmocka_unit_test(
			the_missed_are_tried_in_turn_until_found_and_the_oldest_makes_room),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
