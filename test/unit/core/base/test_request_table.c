/* The request table against a plain array. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "core/base/request_table.h"

#define LIMIT 40u
#define KEYS  7u

struct request {
	uint64_t added; /* 0 while not in the table */
	uint64_t subject, link, deadline_us;
	uint32_t slot;
};

static void check(const struct request_table *t, const struct request *all, uint64_t key)
{
	const struct request *on_link = NULL;
	uint64_t earliest_us = UINT64_MAX, added = 0;
	uint32_t count = 0;

	for (const struct request *r = all; r < all + LIMIT; r++) {
		if (r->added == 0)
			continue;
		count += r->subject == key;
		if (key != 0 && r->link == key && (!on_link || r->added < on_link->added))
			on_link = r;
		if (r->deadline_us < earliest_us)
			earliest_us = r->deadline_us;
	}
	assert_ptr_equal(request_table_find_link(t, key), on_link);
	assert_null(request_table_find_due(t, earliest_us - 1));
	const struct request *due = request_table_find_due(t, earliest_us);
	assert_int_equal(due ? due->deadline_us : UINT64_MAX, earliest_us);
	assert_int_equal(request_table_count_subject(t, request_table_key(key)), count);
	for (const struct request *r = request_table_find(t, request_table_key(key)); r;
	     r = request_table_next(t, r->slot)) {
		assert_true(r->subject == key && r->added > added);
		added = r->added;
		count--;
	}
	assert_int_equal(count, 0);
}

static void lookups_agree_with_a_scan(void **state)
{
	struct request all[LIMIT] = {0};
	struct request_table t;
	uint64_t random = 1;

	(void)state;
	request_table_init(&t, LIMIT);
	for (uint64_t step = 1; step < 20000; step++) {
		random = random * 48271 % INT32_MAX;
		struct request *r = &all[step <= LIMIT ? step - 1 : random % LIMIT];

		if (r->added != 0) {
			request_table_remove(&t, r->slot);
			r->added = 0;
		} else {
			*r = (struct request){.added = step,
					      .subject = random % KEYS,
					      .link = random / KEYS % KEYS,
					      .deadline_us = random};
			r->slot = request_table_add(&t, r, request_table_key(r->subject), r->link);
			request_table_set_deadline(&t, r->slot, r->deadline_us);
		}
		check(&t, all, step % KEYS);
	}
	request_table_fini(&t);
}

int main(void)
{
	const struct CMUnitTest tests[] = {cmocka_unit_test(lookups_agree_with_a_scan)};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
