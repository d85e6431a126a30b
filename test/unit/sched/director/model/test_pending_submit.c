#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "sched/director/model/pending_submit.h"

enum { SUBMITS = 500 };

static void a_key_is_known_as_long_as_its_submit_is_under_way(void **state)
{
	static struct pending_submit f[SUBMITS];
	struct pending_submits all;
	uint32_t left = SUBMITS;

	(void)state;
	pending_submits_init(&all);
	assert_false(pending_submits_has_key(&all, "order-1"));
	for (uint32_t i = 0; i < SUBMITS; i++) {
		if (i % 5 > 0) /* some have none */
			snprintf(f[i].key, sizeof(f[i].key), "order-%u", i);
		f[i].record.len = i;
		pending_submits_add(&all, &f[i]);
	}
	assert_int_equal(all.count, SUBMITS);
	for (uint32_t i = 0; i < SUBMITS; i += 3, left--)
		pending_submits_remove(&all, &f[i]);
	for (uint32_t i = 1; i < SUBMITS; i++) {
		char key[32];

		snprintf(key, sizeof(key), "order-%u", i);
		assert_int_equal(pending_submits_has_key(&all, key), i % 5 > 0 && i % 3 > 0);
	}
	for (struct pending_submit *one = pending_submits_first(&all), *next; one;
	     one = next, left--) {
		next = pending_submits_next(one);
		assert_true(!next || next > one); /* in their order */
		pending_submits_remove(&all, one);
	}
	assert_int_equal(left, 0);
	assert_int_equal(all.bytes, 0);
	assert_null(pending_submits_last(&all));
	assert_null(all.by_key);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_key_is_known_as_long_as_its_submit_is_under_way),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
