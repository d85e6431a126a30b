/* Times with an offset from UTC, as job files, --at and --since take them. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "core/base/text.h"

static void an_offset_is_subtracted(void **state)
{
	static const char *const same[] = {
		"2027-01-01T00:15:00+00:00", "2027-01-01T00:15:00-00:00",
		"2027-01-01T06:00:00+05:45", "2026-12-31T20:45:00-03:30",
		"2027-01-01T01:15:00+0100",  "2027-01-01 01:15:00.999999+01:00",
		"2027-01-01T01:15+01:00",    "2027-01-01 00:15Z"};

	(void)state;
	for (size_t i = 0; i < sizeof(same) / sizeof(*same); i++) {
		uint64_t us = 0;

		assert_int_equal(text_to_time(same[i], &us), OK);
		assert_string_equal(text_time(us).s, "2027-01-01T00:15:00Z");
	}
}

static void a_bad_offset_is_refused(void **state)
{
	static const char *const bad[] = {"2027-01-01T00:15:00+",       "2027-01-01T00:15:00+1",
					  "2027-01-01T00:15:00+01:60",  "2027-01-01T00:15:00-24:00",
					  "2027-01-01T00:15:00+01:00Z", "2027-02-29T00:15:00+01:00",
					  "1970-01-01T00:15:00+01:00",  "2027-01-01T00:15"};
	uint64_t us = 0;

	(void)state;
	for (size_t i = 0; i < sizeof(bad) / sizeof(*bad); i++)
		assert_int_equal(text_to_time(bad[i], &us), ERR_MALFORMED);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(an_offset_is_subtracted),
		cmocka_unit_test(a_bad_offset_is_refused),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
