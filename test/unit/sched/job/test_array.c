#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "core/base/bytes.h"
#include "sched/shared/job/arrays/array.h"

static void what_is_no_range_is_refused(void **state)
{
	static const char *const wrong[] = {
		"",    "-",   "5-",    "-5",   "5-1",          "1-2-3",   "1-5:0",          "1-5:",
		"5:1", "a-b", "1-5:x", "1 -5", "1-1000000000", "1-5:1:1", "1-5:99999999999"};
	struct job_array a = {.step = 7};

	(void)state;
	for (size_t i = 0; i < sizeof(wrong) / sizeof(*wrong); i++)
		assert_int_not_equal(job_array_parse(wrong[i], &a), OK);
	assert_int_equal(a.step, 7);
}

static void a_range_ends_with_an_index_that_is_run(void **state)
{
	struct job_array a;

	(void)state;
	assert_int_equal(job_array_parse("0-35:10", &a), OK);
	assert_int_equal(a.last, 30);
	assert_int_equal(job_array_count(&a), 4);
	assert_string_equal(job_array_text(&a).s, "0-30:10");
	assert_true(job_array_contains(&a, 20));
	assert_false(job_array_contains(&a, 25));
	assert_false(job_array_contains(&a, 40));
	assert_int_equal(job_array_parse("7", &a), OK);
	assert_int_equal(job_array_count(&a), 1);
	assert_int_equal(job_array_parse("0-999999999", &a), OK);
	assert_int_equal(job_array_count(&a), 1000000000);
}

static void each_element_has_an_id_of_its_own(void **state)
{
	struct id array = {{1, 2, 3}}, other = {{1, 2, 4}};

	(void)state;
	for (uint32_t i = 0; i < 300; i++) {
		assert_false(
			id_equal(job_array_element_id(array, i), job_array_element_id(other, i)));
		assert_true(
			id_equal(job_array_element_id(array, i), job_array_element_id(array, i)));
		for (uint32_t k = 0; k < i; k++)
			assert_false(id_equal(job_array_element_id(array, i),
					      job_array_element_id(array, k)));
	}
}

static void bytes_that_are_no_range_are_refused(void **state)
{
	const struct bytes wrong[] = {
		BYTES("\x94\x01\x05\x00\x00"),     /* no step */
		BYTES("\x94\x05\x01\x01\x00"),     /* backwards */
		BYTES("\x94\x01\x06\x02\x00"),     /* its last index is not run */
		BYTES("\x95\x01\x05\x01\x00\x00"), /* of a later version */
		BYTES("\x94\x01\xce\xff\xff\xff\xff\x01\x00"),
	};

	(void)state;
	for (size_t i = 0; i < sizeof(wrong) / sizeof(*wrong); i++) {
		struct unpack u;

		unpack_init(&u, wrong[i]);
		assert_int_equal(job_array_decode(&u).step, 0);
		assert_int_not_equal(unpack_err(&u), OK);
	}
}

static void lists_are_sorted_and_merged(void **state)
{
	static const char *const cases[][2] = {
		{"1,3,5", "1,3,5"}, {"9, 1-3 2-4,9,", "1-4,9"},
		{"2,1", "1-2"},     {"0-20:10,21", "0,10,20-21"},
		{"1-10,3", "1-10"}, {"0-999999999:3%8", "0-999999999:3"}};
	static const char *const invalid[] = {"",         ",",    "1,,2",  "1,x",
					      "1-10,000", "1-5%", "1-5%0", "1,0-999999:2"};
	struct buffer storage = {0};
	struct job_array array = {0};

	(void)state;
	for (size_t i = 0; i < sizeof(cases) / sizeof(*cases); i++) {
		assert_null(job_array_parse_list(bytes_str(cases[i][0]), &storage, &array));
		assert_string_equal(job_array_text(&array).s, cases[i][1]);
	}
	assert_int_equal(array.max_parallel, 8);
	for (size_t i = 0; i < sizeof(invalid) / sizeof(*invalid); i++)
		assert_non_null(job_array_parse_list(bytes_str(invalid[i]), &storage, &array));
	buffer_fini(&storage);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(lists_are_sorted_and_merged),
		cmocka_unit_test(what_is_no_range_is_refused),
		cmocka_unit_test(a_range_ends_with_an_index_that_is_run),
		cmocka_unit_test(each_element_has_an_id_of_its_own),
		cmocka_unit_test(bytes_that_are_no_range_are_refused),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
