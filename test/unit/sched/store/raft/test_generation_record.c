/* The record of a generation: its bytes, its relations, its terms. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "sched/store/raft/generation.h"

static struct id id_with(uint8_t n)
{
	struct id id = {{0}};

	id.b[0] = n;
	id.b[7] = n;
	id.b[15] = 1;
	return id;
}

static struct generation child(const struct generation *of, uint8_t n)
{
	struct generation g = generation_child(of, id_with(n));

	voters_add(&g.voters, (struct raft_member){.voter = id_with(40),
						   .node = id_with(50),
						   .scheduler = true,
						   .votes = true,
						   .boot = 3,
						   .nonce = 4});
	g.base_index = 100;
	g.base_term = 7;
	g.node = id_with(50);
	g.uid = 1000;
	g.wall_us = 1700000000000000;
	return g;
}

static void a_child_outlives_its_parent_and_all_before(void **state)
{
	struct generation first = generation_first(id_with(1)), second = child(&first, 2),
			  third = child(&second, 3), other = child(&first, 4);

	(void)state;
	assert_int_equal(generation_compare(&first, &third), GENERATION_OLDER);
	assert_int_equal(generation_compare(&third, &first), GENERATION_NEWER);
	assert_int_equal(generation_compare(&second, &second), GENERATION_SAME);
	assert_int_equal(generation_compare(&second, &other), GENERATION_DIVERGED);
	assert_int_equal(generation_compare(&third, &other), GENERATION_DIVERGED);
	generation_add_retired(&third, other.id);
	assert_int_equal(generation_compare(&other, &third), GENERATION_OLDER);
	assert_true(id_equal(third.ancestors[0], second.id));
}

static void a_mark_says_whose_it_is(void **state)
{
	struct generation first = generation_first(id_with(1)), second = child(&first, 2),
			  other = child(&first, 4), third = child(&second, 3);

	(void)state;
	assert_int_equal(generation_tag(&first), 1);
	assert_int_equal(generation_tag(&second) & 0xfffff, 2);
	assert_true(generation_tag(&second) != generation_tag(&other));
	assert_true(generation_matches(&second, second.store, generation_tag(&second)));
	assert_false(generation_matches(&second, id_with(9), generation_tag(&second)));
	assert_false(generation_matches(&second, second.store, generation_tag(&other)));
	assert_true(generation_supersedes(&third, first.store, generation_tag(&second)));
	assert_true(generation_supersedes(&third, first.store, 1));
	assert_false(generation_supersedes(&third, first.store, generation_tag(&other)));
	assert_false(generation_supersedes(&third, id_with(9), 1));
	generation_add_retired(&third, id_with(9)); /* another store, in its first generation */
	assert_true(generation_supersedes(&third, id_with(9), 1));
}

static void a_term_holds_its_generation(void **state)
{
	(void)state;
	assert_int_equal(generation_of_term(0), 1);
	assert_int_equal(generation_of_term(4711), 1);
	assert_int_equal(generation_first_term(1), 0);
	assert_int_equal(generation_of_term(generation_first_term(2)), 2);
	assert_true(generation_first_term(2) > 4711);
	assert_int_equal(generation_epoch(generation_first_term(3) + 5).generation, 3);
	assert_int_equal(generation_epoch(generation_first_term(3) + 5).term, 5);
}

static void ancestors_beyond_the_bound_are_forgotten_the_oldest_first(void **state)
{
	struct generation g = generation_first(id_with(1));

	(void)state;
	for (uint8_t n = 2; n < 2 + GENERATION_ANCESTORS_MAX + 5; n++) {
		struct generation next = child(&g, n);

		g = next;
	}
	assert_int_equal(g.ancestor_count, GENERATION_ANCESTORS_MAX);
	assert_true(generation_has_ancestor(&g, id_with(GENERATION_ANCESTORS_MAX + 5)));
	assert_false(generation_has_ancestor(&g, id_with(1)));
}

static void what_was_put_is_taken_again_and_no_shorter_piece_is(void **state)
{
	struct generation first = generation_first(id_with(1)), g = child(&first, 2), back;
	struct buffer out;

	(void)state;
	generation_add_retired(&g, id_with(9));
	buffer_init(&out, 4096);
	assert_int_equal(generation_encode(&g, &out), OK);
	for (size_t len = 0; len < out.len; len++)
		assert_int_not_equal(generation_decode(bytes_of(out.data, len), &back), OK);
	assert_int_equal(generation_decode(buffer_bytes(&out), &back), OK);
	assert_int_equal(back.number, 2);
	assert_int_equal(back.ancestor_count, 2);
	assert_true(id_equal(back.retired, id_with(9)));
	assert_int_equal(back.voters.count, 1);
	assert_int_equal(back.voters.members[0].boot, 3);
	assert_int_equal(back.base_index, 100);
	assert_int_equal(back.uid, 1000);
	assert_int_equal(back.wall_us, 1700000000000000);
	buffer_fini(&out);
}

static void refused(struct generation g)
{
	struct generation back;
	struct buffer out;

	buffer_init(&out, 4096);
	assert_int_equal(generation_encode(&g, &out), OK);
	assert_int_not_equal(generation_decode(buffer_bytes(&out), &back), OK);
	buffer_fini(&out);
}

static void a_record_that_can_not_be_is_refused(void **state)
{
	struct generation first = generation_first(id_with(1)), good = child(&first, 2), g;

	(void)state;
	g = good;
	g.ancestors[0] = g.id; /* its own parent */
	refused(g);
	g = good;
	g.ancestor_count = 0;
	refused(g);
	g = good;
	g.number = GENERATION_MAX + 1;
	refused(g);
	g = good;
	g.id = id_none;
	refused(g);
	g = first;
	g.id = id_with(5); /* a first one has the store's */
	refused(g);
}

static void the_bytes_are_these(void **state)
{
	static const uint8_t head[] = {0x9b, 0x01, 0xc4, 0x10, 0x01, 0, 0, 0, 0, 0,    0,
				       0x01, 0,    0,    0,    0,    0, 0, 0, 1, 0xc4, 0x10};
	static const uint8_t tail[] = {0x90, 0xc4, 0x00, 0x00, 0x00, 0xc4, 0x10};
	struct generation first = generation_first(id_with(1));
	struct buffer out;

	(void)state;
	buffer_init(&out, 4096);
	assert_int_equal(generation_encode(&first, &out), OK);
	assert_memory_equal(out.data, head, sizeof(head));
	assert_memory_equal(out.data + sizeof(head) + 16, tail, sizeof(tail));
	buffer_fini(&out);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_record_that_can_not_be_is_refused),
		cmocka_unit_test(a_child_outlives_its_parent_and_all_before),
		cmocka_unit_test(a_mark_says_whose_it_is),
		cmocka_unit_test(a_term_holds_its_generation),
		cmocka_unit_test(ancestors_beyond_the_bound_are_forgotten_the_oldest_first),
		cmocka_unit_test(what_was_put_is_taken_again_and_no_shorter_piece_is),
		cmocka_unit_test(the_bytes_are_these),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
