/* Whatever a worker reports, it speaks only of itself, and it reads no private text. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "core/base/rng.h"
#include "sched/shared/api/problem_access.h"

#define SEEDS 50u

static void fill_randomly(struct problem_list *list, uint64_t seed)
{
	struct rng rng;

	rng_init(&rng, seed);
	for (uint64_t left = rng_below(&rng, 3000); left > 0; left--) {
		const enum problem_kind kind =
			(enum problem_kind)rng_below(&rng, PROBLEM_KIND_COUNT);
		char subject[NAME_MAX_LEN + 1];

		snprintf(subject, sizeof(subject), "subject %u", (unsigned)left);
		struct problem *problem = problem_add(list, kind, subject, "private");

		problem->node.b[0] = (uint8_t)rng_below(&rng, 3);
		snprintf(problem->remedy, sizeof(problem->remedy), "private");
	}
	problem_list_finish(list);
}

static void worker_has_one_entry_of_a_kind_about_itself(void **state)
{
	uint32_t total = 0;

	(void)state;
	for (uint64_t seed = 0; seed < SEEDS; seed++) {
		AUTO_PROBLEMS reported = {0};
		AUTO_PROBLEMS accepted = {0};

		fill_randomly(&reported, seed);
		problem_access_accept(&reported, PROBLEM_SENDER_WORKER, &accepted);
		for (uint32_t i = 0; i < accepted.count; i++) {
			const struct problem *problem = &accepted.items[i];
			const struct problem_description *kind = problem_describe(problem->kind);

			assert_int_equal(kind->scope, PROBLEM_SCOPE_NODE);
			assert_int_not_equal(kind->severity, PROBLEM_SEVERITY_CRITICAL);
			assert_string_equal(problem->subject, "");
			assert_string_equal(problem->remedy, "");
			assert_true(id_is_none(problem->node));
			assert_int_equal(problem->count, 1);
			assert_true(i == 0 || accepted.items[i - 1].kind != problem->kind);
		}
		total += accepted.count;
	}
	assert_true(total > SEEDS);
}

static uint64_t count_kind(const struct problem_list *list, enum problem_kind kind)
{
	uint64_t count = 0;

	for (uint32_t i = 0; i < list->count; i++)
		count += list->items[i].kind == kind ? list->items[i].count : 0;
	return count;
}

static void worker_reads_every_count_but_nothing_of_jobs_or_settings(void **state)
{
	(void)state;
	for (uint64_t seed = 0; seed < SEEDS; seed++) {
		AUTO_PROBLEMS list = {0};
		AUTO_PROBLEMS shown = {0};

		fill_randomly(&list, seed);
		problem_access_restrict(&list, &shown);
		for (enum problem_kind kind = 0; kind < PROBLEM_KIND_COUNT; kind++)
			assert_int_equal(count_kind(&shown, kind), count_kind(&list, kind));
		for (uint32_t i = 0; i < shown.count; i++) {
			const struct problem *problem = &shown.items[i];
			const bool is_about_jobs =
				problem->kind == PROBLEM_NO_WORKER && id_is_none(problem->node);

			if (is_about_jobs)
				assert_string_equal(problem->subject, PROBLEM_SUBJECT_OTHERS);
			if (is_about_jobs || problem->kind == PROBLEM_CONFIG_INVALID) {
				assert_null(strstr(problem->detail, "private"));
				assert_string_equal(problem->remedy, "");
			}
		}
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(worker_has_one_entry_of_a_kind_about_itself),
		cmocka_unit_test(worker_reads_every_count_but_nothing_of_jobs_or_settings),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
