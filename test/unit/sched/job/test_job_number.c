/* The arithmetic of job numbers. test/lab/jobs/batch-options covers their order and lookup. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "core/base/rng.h"
#include "sched/shared/job/arrays/array.h"
#include "sched/shared/job/records/job_number.h"

static void numbers_and_ids_are_inverses(void **state)
{
	struct rng rng;

	(void)state;
	rng_init(&rng, 1);
	for (int i = 0; i < 1000; i++) {
		const uint32_t salt = (uint32_t)rng_next(&rng), number = (uint32_t)rng_next(&rng);

		assert_int_equal(
			job_number_from_id(salt, job_number_into_id(salt, number, id_none)),
			number);
	}
}

static void positions_follow_the_indexes(void **state)
{
	static const char *const lists[] = {"5", "3-9", "0-30:10", "1,3,7-9,500,999-1001"};

	(void)state;
	for (size_t i = 0; i < sizeof(lists) / sizeof(*lists); i++) {
		struct buffer storage = {0};
		struct job_array array = {0};
		uint32_t position = 0, found;

		assert_null(job_array_parse_list(bytes_str(lists[i]), &storage, &array));
		for (uint32_t index = array.first; index <= array.last;
		     index = job_array_next(&array, index), position++) {
			assert_int_equal(job_array_position(&array, index), position);
			assert_true(job_array_at(&array, position, &found));
			assert_int_equal(found, index);
		}
		assert_false(job_array_at(&array, position, &found));
		assert_false(job_array_at(&array, UINT32_MAX, &found));
		buffer_fini(&storage);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(numbers_and_ids_are_inverses),
		cmocka_unit_test(positions_follow_the_indexes),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
