#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "core/base/rng.h"
#include "sched/shared/api/health.h"
#include "sched/shared/api/problem_listing.h"

#define SECOND UINT64_C(1000000)

static void add_random(struct problem_list *list, struct rng *rng, uint64_t counts[])
{
	const uint64_t total = rng_below(rng, 4000), kinds = 1 + rng_below(rng, PROBLEM_KIND_COUNT);

	for (uint32_t i = 0; i < total; i++) {
		const enum problem_kind kind = (enum problem_kind)rng_below(rng, kinds);
		char subject[NAME_MAX_LEN + 1];

		snprintf(subject, sizeof(subject), "%064u", i);
		struct problem *problem = problem_add(list, kind, subject, "%0400u", i);

		memset(problem->remedy, 'r', sizeof(problem->remedy) - 1);
		problem->node.b[0] = 1;
		problem->since_us = problem->deadline_us = UINT64_MAX / 2;
		counts[kind]++;
	}
	problem_list_finish(list);
}

static void expect_counts(const struct problem_list *list, const uint64_t expected[])
{
	uint64_t counts[PROBLEM_KIND_COUNT] = {0};

	assert_true(list->count <= PROBLEMS_MAX + PROBLEM_KIND_COUNT);
	for (uint32_t i = 0; i < list->count; i++) {
		counts[list->items[i].kind] += list->items[i].count;
		assert_ptr_equal(problem_list_find(list, &list->items[i]), &list->items[i]);
	}
	assert_memory_equal(counts, expected, sizeof(counts));
}

static void any_list_fits_a_frame_and_counts_every_problem(void **state)
{
	(void)state;
	for (uint64_t seed = 1; seed <= 20; seed++) {
		uint64_t counts[PROBLEM_KIND_COUNT] = {0};
		AUTO_BUFFER encoded = BUFFER_INIT(FRAME_MAX - 4096);
		AUTO_PROBLEMS sent = {0};
		AUTO_PROBLEMS received = {0};
		struct rng rng;

		rng_init(&rng, seed);
		add_random(&sent, &rng, counts);
		expect_counts(&sent, counts);
		assert_int_equal(problem_list_encode(&sent, &encoded), OK);
		assert_int_equal(problem_list_decode(buffer_bytes(&encoded), &received), OK);
		problem_list_finish(&received);
		expect_counts(&received, counts);
	}
}

static void two_causes_of_one_problem_are_both_shown(void **state)
{
	AUTO_PROBLEMS list = {0};

	(void)state;
	problem_add(&list, PROBLEM_UNHEALTHY, "w1", "no mount");
	problem_add(&list, PROBLEM_UNHEALTHY, "w1", "bad\033 DIMM");
	problem_add(&list, PROBLEM_UNHEALTHY, "w1", "no mount");
	problem_list_finish(&list);
	assert_int_equal(list.count, 1);
	assert_string_equal(list.items[0].detail, "bad? DIMM; no mount");
}

/* Replaces `list` by the result of a check at `time_s` that finds the problem, or nothing. */
static void check_at(struct problem_list *list, uint64_t time_s, bool is_present)
{
	struct problem_list found = {0};

	if (is_present)
		problem_add(&found, PROBLEM_NO_WORKER, "alice", "%u jobs", (unsigned)time_s);
	problem_list_finish(&found);
	problem_list_keep_starts(&found, list, time_s * SECOND, (1000 + time_s) * SECOND);
	problem_list_fini(list);
	*list = found;
}

static void problem_starts_when_it_appears_and_again_after_it_has_cleared(void **state)
{
	const uint64_t after_s = problem_describe(PROBLEM_NO_WORKER)->after_s;
	AUTO_PROBLEMS list = {0};

	(void)state;
	check_at(&list, 10, true);
	check_at(&list, 20, true);
	assert_int_equal(list.items[0].since_us, 1010 * SECOND);
	assert_int_equal(list.items[0].due_us, (10 + after_s) * SECOND);
	check_at(&list, 30, false);
	check_at(&list, 40, true);
	assert_int_equal(list.items[0].since_us, 1040 * SECOND);
}

static void remedy_names_the_subject_and_the_node(void **state)
{
	struct problem problem = {.kind = PROBLEM_CALENDAR_FAILED, .subject = "NODE_ID"};
	char remedy[PROBLEM_TEXT_MAX];

	(void)state;
	assert_non_null(strstr(problem_remedy(&problem, remedy), "calendar run NODE_ID"));
	problem = (struct problem){.kind = PROBLEM_WORKER_DOWN, .node = {{0xab, 0xcd}}};
	assert_non_null(strstr(problem_remedy(&problem, remedy), "node remove abcd0000"));
}

static void kind_of_a_newer_release_is_kept_by_name(void **state)
{
	static const char *const columns[] = {"KIND", "SUBJECT", "DETAIL", NULL};
	AUTO_BUFFER encoded = BUFFER_INIT(FRAME_MAX);
	AUTO_PROBLEMS list = {0};
	struct listing_builder listing;

	(void)state;
	listing_init(&listing, columns, FRAME_MAX);
	listing_text(&listing, "too-hot");
	listing_text(&listing, "w1");
	listing_text(&listing, "95 degrees");
	assert_int_equal(listing_encode(&listing, &encoded), OK);
	listing_fini(&listing);
	assert_int_equal(problem_list_decode(buffer_bytes(&encoded), &list), OK);
	assert_int_equal(list.items[0].kind, PROBLEM_OTHER);
	assert_string_equal(list.items[0].detail, "too-hot: 95 degrees");
}

static void every_kind_has_its_own_name_and_a_remedy_and_shows_within_a_minute(void **state)
{
	(void)state;
	for (enum problem_kind kind = 0; kind < PROBLEM_KIND_COUNT; kind++) {
		const struct problem_description *description = problem_describe(kind);

		assert_int_equal(problem_kind_parse(bytes_str(description->name)), kind);
		assert_in_range(strlen(description->fix), 1, PROBLEM_TEXT_MAX - NAME_MAX_LEN);
		assert_true(description->after_s <= 45);
	}
	for (enum health_condition condition = 1; condition < CONDITION_COUNT; condition++)
		assert_int_not_equal(health_describe(condition)->level, HEALTH_OK);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(any_list_fits_a_frame_and_counts_every_problem),
		cmocka_unit_test(two_causes_of_one_problem_are_both_shown),
		cmocka_unit_test(problem_starts_when_it_appears_and_again_after_it_has_cleared),
		cmocka_unit_test(remedy_names_the_subject_and_the_node),
		cmocka_unit_test(kind_of_a_newer_release_is_kept_by_name),
		cmocka_unit_test(
			every_kind_has_its_own_name_and_a_remedy_and_shows_within_a_minute),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
