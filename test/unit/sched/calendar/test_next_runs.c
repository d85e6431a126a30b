#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "sched/calendar/next_runs.h"

#define SECOND UINT64_C(1000000)
#define NOW    INT64_C(1797500040) /* a whole minute */

static struct agenda a;

static int fresh(void **state)
{
	(void)state;
	agenda_init(&a);
	return 0;
}

static int gone(void **state)
{
	(void)state;
	agenda_fini(&a);
	return 0;
}

static enum err note(const char *name, const char *cron, const char *zone)
{
	struct calendar_row row = {.put_us = (uint64_t)NOW * SECOND};

	snprintf(row.cron, sizeof(row.cron), "%s", cron);
	snprintf(row.zone_name, sizeof(row.zone_name), "%s", zone);
	return agenda_note(&a, bytes_str(name), &row);
}

static void words_that_are_not_known_here_are_refused(void **state)
{
	(void)state;
	assert_int_equal(note("a", "@sometimes", "UTC"), ERR_USAGE);
	assert_int_equal(a.count, 0);
	assert_null(agenda_take(&a, UINT64_MAX / 2));
}

static void what_was_taken_waits_for_its_row(void **state)
{
	struct fired_row row = {.at = NOW + 60};
	struct agenda_item *one;

	(void)state;
	assert_int_equal(note("a", "* * * * *", "UTC"), OK);
	assert_null(agenda_take(&a, (uint64_t)(NOW + 59) * SECOND));
	one = agenda_take(&a, (uint64_t)(NOW + 60) * SECOND);
	assert_non_null(one);
	assert_int_equal(one->next, NOW + 60);
	one->token = 7;
	assert_null(agenda_take(&a, (uint64_t)(NOW + 130) * SECOND));
	agenda_again(&a, 8);
	assert_null(agenda_take(&a, (uint64_t)(NOW + 130) * SECOND));
	agenda_again(&a, 7); /* that batch is lost */
	one = agenda_take(&a, (uint64_t)(NOW + 61) * SECOND);
	assert_int_equal(one->next, NOW + 60);
	one->token = 9;
	agenda_fired(&a, BYTES("a"), &row);
	assert_int_equal(agenda_due_us(&a), (uint64_t)(NOW + 120) * SECOND);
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
			agenda_drop(&a, bytes_str(name));
			assert_null(agenda_find(&a, bytes_str(name)));
		}
		for (uint32_t i = 1; i < a.count; i++)
			assert_true(strcmp(a.at[a.by_name[i - 1]].name, a.at[a.by_name[i]].name) <
				    0);
	}
	assert_non_null(agenda_find(&a, BYTES("n1")));
}

static void a_clock_that_is_known_better_moves_what_is_due(void **state)
{
	struct zone east = {.rule = {.winter = 3600, .summer = 3600}};

	(void)state;
	assert_int_equal(note("a", "0 12 * * *", "Europe/Berlin"), OK);
	uint64_t before_us = agenda_due_us(&a);
	agenda_set_zone(&a, 0, &east);
	assert_int_equal(agenda_due_us(&a), before_us - 3600 * SECOND);
}

static void places_without_entries_make_room_for_others(void **state)
{
	char name[32];

	(void)state;
	for (uint32_t i = 0; i < ZONES_MAX + 10; i++) {
		snprintf(name, sizeof(name), "Here/%u", i);
		assert_int_equal(note("a", "* * * * *", name), OK);
		assert_string_equal(a.zone[agenda_find(&a, BYTES("a"))->zone].name, name);
	}
	assert_int_equal(a.zones, ZONES_MAX);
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
