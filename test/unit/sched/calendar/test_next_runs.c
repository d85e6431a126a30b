#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "sched/shared/calendar/next_runs.h"

#define SECOND UINT64_C(1000000)
#define NOW    INT64_C(1797500040) /* a whole minute */

static struct next_runs a;

static int fresh(void **state)
{
	(void)state;
	next_runs_init(&a);
	return 0;
}

static int gone(void **state)
{
	(void)state;
	next_runs_fini(&a);
	return 0;
}

static enum err note(const char *name, const char *cron, const char *zone)
{
	struct calendar_record row = {.updated_us = (uint64_t)NOW * SECOND};

	snprintf(row.cron, sizeof(row.cron), "%s", cron);
	snprintf(row.zone_name, sizeof(row.zone_name), "%s", zone);
	return next_runs_set(&a, bytes_str(name), &row);
}

static void words_that_are_not_known_here_are_refused(void **state)
{
	(void)state;
	assert_int_equal(note("a", "@sometimes", "UTC"), ERR_USAGE);
	assert_int_equal(a.count, 0);
	assert_null(next_runs_pop_due(&a, UINT64_MAX / 2));
}

static void what_was_taken_waits_for_its_row(void **state)
{
	struct fired_record row = {.time_s = NOW + 60};
	struct next_run *one;

	(void)state;
	assert_int_equal(note("a", "* * * * *", "UTC"), OK);
	assert_null(next_runs_pop_due(&a, (uint64_t)(NOW + 59) * SECOND));
	one = next_runs_pop_due(&a, (uint64_t)(NOW + 60) * SECOND);
	assert_non_null(one);
	assert_int_equal(one->next_s, NOW + 60);
	one->batch_token = 7;
	assert_null(next_runs_pop_due(&a, (uint64_t)(NOW + 130) * SECOND));
	next_runs_batch_failed(&a, 8);
	assert_null(next_runs_pop_due(&a, (uint64_t)(NOW + 130) * SECOND));
	next_runs_batch_failed(&a, 7); /* that batch is lost */
	one = next_runs_pop_due(&a, (uint64_t)(NOW + 61) * SECOND);
	assert_int_equal(one->next_s, NOW + 60);
	one->batch_token = 9;
	next_runs_apply_fired(&a, BYTES("a"), &row);
	assert_int_equal(next_runs_deadline_us(&a), (uint64_t)(NOW + 120) * SECOND);
}

static void names_are_found_whatever_came_and_went(void **state)
{
	char name[16];

	(void)state;
	for (int round = 0; round < 3; round++) {
		for (int i = 0; i < 100; i++) {
			snprintf(name, sizeof(name), "n%d", i * 37 % 100);
			assert_int_equal(note(name, "* * * * *", "UTC"), OK);
		}
		assert_int_equal(a.count, 100);
		for (int i = round; i < 100; i += 3) {
			snprintf(name, sizeof(name), "n%d", i);
			next_runs_remove(&a, bytes_str(name));
			assert_null(next_runs_find(&a, bytes_str(name)));
		}
		for (uint32_t i = 1; i < a.count; i++)
			assert_true(strcmp(a.slots[a.by_name[i - 1]].name,
					   a.slots[a.by_name[i]].name) < 0);
	}
	assert_non_null(next_runs_find(&a, BYTES("n1")));
}

static void a_clock_that_is_known_better_moves_what_is_due(void **state)
{
	struct time_zone east = {.rule = {.std_offset = 3600, .dst_offset = 3600}};

	(void)state;
	assert_int_equal(note("a", "0 12 * * *", "Europe/Berlin"), OK);
	uint64_t before_us = next_runs_deadline_us(&a);
	next_runs_set_zone(&a, 0, &east);
	assert_int_equal(next_runs_deadline_us(&a), before_us - 3600 * SECOND);
}

static void places_without_entries_make_room_for_others(void **state)
{
	char name[32];

	(void)state;
	for (uint32_t i = 0; i < TIMEZONES_MAX + 10; i++) {
		snprintf(name, sizeof(name), "Here/%u", i);
		assert_int_equal(note("a", "* * * * *", name), OK);
		assert_string_equal(a.zones[next_runs_find(&a, BYTES("a"))->zone_index].name, name);
	}
	assert_int_equal(a.zone_count, TIMEZONES_MAX);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup_teardown(words_that_are_not_known_here_are_refused, fresh,
						gone),
		cmocka_unit_test_setup_teardown(what_was_taken_waits_for_its_row, fresh, gone),
		cmocka_unit_test_setup_teardown(names_are_found_whatever_came_and_went, fresh,
						gone),
		cmocka_unit_test_setup_teardown(a_clock_that_is_known_better_moves_what_is_due,
						fresh, gone),
		cmocka_unit_test_setup_teardown(places_without_entries_make_room_for_others, fresh,
						gone),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
