#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>

#include <cmocka.h>

#include "core/base/rng.h"
#include "gossip/vivaldi.h"

#define COUNT 20u
#define FIRST 4u /* honest ones begin here, where there are liars */

/* A street: each house is a millisecond from the next. */
static struct vivaldi street[COUNT];
static struct rng rng;

static uint32_t trip_us(uint32_t a, uint32_t b)
{
	return 1000u * (a > b ? a - b : b - a);
}

static int set_up(void **state)
{
	(void)state;
	rng_init(&rng, 1);
	for (uint32_t i = 0; i < COUNT; i++) {
		struct id id;

		rng_fill(&rng, &id, sizeof(id));
		vivaldi_init(&street[i], id);
	}
	return 0;
}

/* Each asks so many others, one after the other; those below `liars` say anything, and are sure of it. */
static void ask(uint32_t rounds, uint32_t liars)
{
	for (uint32_t n = 0; n < rounds * COUNT; n++) {
		uint32_t who = n % COUNT, whom = (uint32_t)rng_below(&rng, COUNT);
		struct vivaldi_coordinate there = street[whom].coordinate;

		if (who == whom || who < liars)
			continue;
		if (whom < liars)
			there = (struct vivaldi_coordinate){
				{VIVALDI_MAX_US, -VIVALDI_MAX_US, (int32_t)n},
				VIVALDI_MAX_US,
				-VIVALDI_MAX_US,
				10};
		vivaldi_update(&street[who], &there, trip_us(who, whom));
	}
}

static void assert_near(uint32_t a, uint32_t b, uint32_t off_us)
{
	uint32_t is = trip_us(a, b),
		 told = vivaldi_rtt_us(&street[a].coordinate, &street[b].coordinate);

	assert_in_range(told, is > off_us ? is - off_us : 0, is + off_us);
}

static void who_has_met_nobody_may_be_anywhere(void **state)
{
	(void)state;

	assert_true(vivaldi_error_us(&street[0].coordinate, &street[1].coordinate) >=
		    VIVALDI_INITIAL_ERROR_US);
}

static void trips_that_nobody_made_are_told(void **state)
{
	(void)state;

	ask(200, 0);
	for (uint32_t i = 0; i + 1 < COUNT; i++)
		assert_near(0, i + 1, 1000);
	assert_in_range(vivaldi_error_us(&street[0].coordinate, &street[19].coordinate), 1, 2000);
}

static void one_late_answer_moves_nobody_far(void **state)
{
	(void)state;

	ask(200, 0);
	vivaldi_update(&street[0], &street[1].coordinate, 5000000);
	assert_near(0, 10, 1500);
}

static void a_new_way_is_learnt_all_the_same(void **state)
{
	(void)state;

	ask(200, 0);
	for (int i = 0; i < 60; i++)
		vivaldi_update(&street[0], &street[10].coordinate, 300000);
	assert_in_range(vivaldi_rtt_us(&street[0].coordinate, &street[10].coordinate), 290000,
			310000);
}

static void those_who_lie_keep_nobody_from_the_truth(void **state)
{
	(void)state;

	ask(400, FIRST);
	for (uint32_t i = FIRST; i + 8 < COUNT; i++)
		assert_near(i, i + 8, 4000);
}

static enum err read_back(const int64_t field[6], struct vivaldi_coordinate *out)
{
	struct buffer b;
	struct pack p;
	struct unpack u;

	buffer_init(&b, 64);
	pack_init(&p, &b);
	pack_array(&p, 7);
	for (int i = 0; i < 6; i++)
		pack_i64(&p, field[i]);
	pack_u64(&p, 1); /* of a later version */
	assert_int_equal(pack_err(&p), OK);
	unpack_init(&u, buffer_bytes(&b));
	vivaldi_coordinate_decode(&u, out);
	enum err err = unpack_done(&u) ? OK : unpack_err(&u);
	buffer_fini(&b);
	return err;
}

static void what_is_out_of_this_world_is_refused(void **state)
{
	struct vivaldi_coordinate p;
	(void)state;

	assert_int_equal(read_back((const int64_t[]){-5, 6, 7, 8, -9, 10}, &p), OK);
	assert_int_equal(p.position_us[0], -5);
	assert_int_equal(p.adjustment_us, -9);
	assert_int_equal(read_back((const int64_t[]){VIVALDI_MAX_US + 1, 0, 0, 0, 0, 10}, &p),
			 ERR_MALFORMED);
	assert_int_equal(read_back((const int64_t[]){0, 0, INT64_MIN, 0, 0, 10}, &p),
			 ERR_MALFORMED);
	assert_int_equal(read_back((const int64_t[]){0, 0, 0, -1, 0, 10}, &p), ERR_MALFORMED);
	assert_int_equal(read_back((const int64_t[]){0, 0, 0, 0, 0, 0}, &p), ERR_MALFORMED);
}

static void coordinate_response_keeps_its_wire_format(void **state)
{
	static const uint8_t wire[] = {0x96, 0xfb, 6, 7, 8, 0xf7, 10};
	const struct vivaldi_coordinate sent = {{-5, 6, 7}, 8, -9, 10};
	struct vivaldi_coordinate received;
	struct buffer body;
	(void)state;

	buffer_init(&body, 64);
	assert_int_equal(coordinate_response_encode(&sent, &body), OK);
	assert_int_equal(body.len, sizeof(wire));
	assert_memory_equal(body.data, wire, sizeof(wire));
	assert_int_equal(coordinate_response_decode(buffer_bytes(&body), &received), OK);
	assert_memory_equal(&received, &sent, sizeof(sent));
	for (size_t len = 0; len < sizeof(wire); len++)
		assert_int_not_equal(coordinate_response_decode(bytes_of(wire, len), &received),
				     OK);
	buffer_fini(&body);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup(who_has_met_nobody_may_be_anywhere, set_up),
		cmocka_unit_test_setup(trips_that_nobody_made_are_told, set_up),
		cmocka_unit_test_setup(one_late_answer_moves_nobody_far, set_up),
		cmocka_unit_test_setup(a_new_way_is_learnt_all_the_same, set_up),
		cmocka_unit_test_setup(those_who_lie_keep_nobody_from_the_truth, set_up),
		cmocka_unit_test(what_is_out_of_this_world_is_refused),
		cmocka_unit_test(coordinate_response_keeps_its_wire_format),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
