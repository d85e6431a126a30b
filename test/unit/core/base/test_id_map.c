#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <stdbool.h>

#include "core/base/bytes.h"
#include "core/base/id_map.h"
#include "core/base/rng.h"

static void an_id_has_one_slot_and_the_limit_holds(void **state)
{
	struct id_map t;
	struct id a = {{1}}, b = {{2}}, c = {{3}};

	(void)state;
	id_map_init(&t, 2);
	assert_int_equal(t.capacity, 0);
	assert_int_equal(id_map_find(&t, a), ID_MAP_NONE);
	assert_int_equal(id_map_remove(&t, a), ID_MAP_NONE);
	assert_int_equal(id_map_add(&t, a, 10), OK);
	assert_int_equal(id_map_add(&t, a, 11), ERR_EXISTS);
	assert_int_equal(id_map_add(&t, b, 20), OK);
	assert_int_equal(id_map_add(&t, c, 30), ERR_FULL);
	assert_int_equal(id_map_find(&t, a), 10);
	assert_int_equal(id_map_find(&t, c), ID_MAP_NONE);
	assert_int_equal(id_map_remove(&t, c), ID_MAP_NONE);
	assert_int_equal(id_map_remove(&t, a), 10);
	assert_int_equal(id_map_find(&t, a), ID_MAP_NONE);
	assert_int_equal(id_map_add(&t, c, 0), OK);
	assert_int_equal(id_map_find(&t, c), 0);
	assert_int_equal(id_map_find(&t, b), 20);
	id_map_fini(&t);
	id_map_fini(&t);
	assert_int_equal(id_map_find(&t, b), ID_MAP_NONE);
}

enum { IDS = 300 };

/* Against an array: what is in, by index. Ids differ only in a few bits, so that runs collide. */
static void against_a_plain_array(struct rng *r, bool in_one_run)
{
	uint32_t slot[IDS];
	struct id id[IDS];
	struct id_map t;
	uint32_t count = 0;

	id_map_init(&t, IDS);
	for (uint32_t i = 0; i < IDS; i++) {
		slot[i] = ID_MAP_NONE;
		id[i] = id_none;
		if (in_one_run)
			put_u32(id[i].b + 8, i + 1); /* equal hashes */
		else
			rng_fill(r, id[i].b, 16);
	}
	for (uint32_t n = 0; n < 6000; n++) {
		uint32_t i = (uint32_t)rng_below(r, IDS);

		if (rng_below(r, 2) == 0) {
			assert_int_equal(id_map_add(&t, id[i], n),
					 slot[i] == ID_MAP_NONE ? OK : ERR_EXISTS);
			if (slot[i] == ID_MAP_NONE) {
				slot[i] = n;
				count++;
			}
		} else {
			assert_int_equal(id_map_remove(&t, id[i]), slot[i]);
			count -= slot[i] != ID_MAP_NONE;
			slot[i] = ID_MAP_NONE;
		}
		assert_int_equal(t.count, count);
		if (n % 50 == 0)
			for (uint32_t j = 0; j < IDS; j++)
				assert_int_equal(id_map_find(&t, id[j]), slot[j]);
	}
	id_map_fini(&t);
}

static void any_adding_and_taking_leaves_what_an_array_would_hold(void **state)
{
	struct rng r;

	(void)state;
	rng_init(&r, 11);
	against_a_plain_array(&r, false);
}

static void ids_made_to_collide_are_slower_and_not_wrong(void **state)
{
	struct rng r;

	(void)state;
	rng_init(&r, 12);
	against_a_plain_array(&r, true);
}

static void the_same_calls_give_the_same_table(void **state)
{
	struct id_map a, b;
	struct rng r;

	(void)state;
	rng_init(&r, 13);
	id_map_init(&a, 1000);
	id_map_init(&b, 1000);
	for (uint32_t i = 0; i < 1000; i++) {
		struct id id;

		rng_fill(&r, id.b, 16);
		assert_int_equal(id_map_add(&a, id, i), OK);
		assert_int_equal(id_map_add(&b, id, i), OK);
	}
	assert_int_equal(a.capacity, b.capacity);
	for (uint32_t i = 0; i < a.capacity; i++) {
		assert_int_equal(a.buckets[i].slot, b.buckets[i].slot);
		if (a.buckets[i].slot != ID_MAP_NONE)
			assert_true(id_equal(a.buckets[i].id, b.buckets[i].id));
	}
	assert_true(a.count <= a.capacity / 4 * 3);
	id_map_fini(&a);
	id_map_fini(&b);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(an_id_has_one_slot_and_the_limit_holds),
		cmocka_unit_test(any_adding_and_taking_leaves_what_an_array_would_hold),
		cmocka_unit_test(ids_made_to_collide_are_slower_and_not_wrong),
		cmocka_unit_test(the_same_calls_give_the_same_table),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
