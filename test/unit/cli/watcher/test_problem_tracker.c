/* When a watcher reports that a problem has appeared or cleared. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include <cmocka.h>

#include "cli/watcher/problem_tracker.h"
#include "core/base/rng.h"

#define SETTLE_S 20
#define SUBJECTS 4u

struct entry {
	enum problem_kind kind;
	const char *subject; /* a node if it starts with "w" */
};

struct world {
	struct problem_tracker tracker;
	int64_t now_s;
	char trace[512];
};

#define WORLD                                                                                      \
	{                                                                                          \
		.tracker.settle_ms = SETTLE_S * 1000                                               \
	}
#define ENTRIES(...) ((const struct entry[]){__VA_ARGS__, {0}})
#define NONE         ((const struct entry[]){{0}})

static void poll_list(struct world *w, const struct entry *entries)
{
	AUTO_PROBLEMS list = {0};

	for (; entries->subject; entries++) {
		struct problem *problem = problem_add_plain(&list, entries->kind, entries->subject);

		if (entries->subject[0] == 'w')
			memcpy(&problem->node, entries->subject, strlen(entries->subject));
	}
	problem_list_finish(&list);
	w->now_s++;
	problem_tracker_update(&w->tracker, &list, w->now_s * 1000, (uint64_t)w->now_s);
}

static void run_handler(struct world *w)
{
	for (struct tracked_problem *item; (item = problem_tracker_next_event(&w->tracker));) {
		const size_t len = strlen(w->trace);

		snprintf(w->trace + len, sizeof(w->trace) - len, "%c%s ",
			 item->state == TRACKED_CLEARED ? '-' : '+',
			 problem_describe(item->problem.kind)->name);
		problem_tracker_complete(&w->tracker, item);
	}
}

static void expect_after(struct world *w, int seconds, const struct entry *entries,
			 const char *trace)
{
	w->trace[0] = '\0';
	for (int i = 0; i < seconds; i++) {
		poll_list(w, entries);
		run_handler(w);
	}
	assert_string_equal(w->trace, trace);
}

static void restart(struct world *w)
{
	AUTO_BUFFER saved = BUFFER_INIT((size_t)(w->tracker.count + 1) * TRACKED_PROBLEM_SIZE_MAX);

	assert_int_equal(problem_tracker_encode(&w->tracker, &saved), OK);
	problem_tracker_fini(&w->tracker);
	assert_int_equal(problem_tracker_decode(buffer_bytes(&saved), &w->tracker), OK);
}

static void brief_changes_are_not_reported(void **state)
{
	(void)state;
	struct world w = WORLD;
	const struct entry *full = ENTRIES({PROBLEM_DISK_FULL, "w1"});

	expect_after(&w, SETTLE_S, full, "");
	expect_after(&w, 1, NONE, "");
	expect_after(&w, SETTLE_S + 1, full, "+disk-full ");
	expect_after(&w, SETTLE_S, NONE, "");
	expect_after(&w, 100, full, "");
	expect_after(&w, SETTLE_S + 1, NONE, "-disk-full ");
	problem_tracker_fini(&w.tracker);
}

static void without_a_director_only_a_nodes_own_problems_clear(void **state)
{
	(void)state;
	struct world w = WORLD;

	expect_after(&w, 60,
		     ENTRIES({PROBLEM_DISK_FULL, "w1"}, {PROBLEM_CALENDAR_FAILED, "backup"}),
		     "+disk-full +calendar-failed ");
	expect_after(&w, 60, ENTRIES({PROBLEM_UNKNOWN, PROBLEM_SUBJECT_CLUSTER}), "+unknown ");
	expect_after(&w, 60, ENTRIES({PROBLEM_UNKNOWN, "director"}),
		     "-disk-full -unknown +unknown ");
	expect_after(&w, 60, ENTRIES({PROBLEM_UNKNOWN, PROBLEM_SUBJECT_CLUSTER}), "+unknown ");
	expect_after(&w, 60, NONE, "-calendar-failed -unknown -unknown ");
	problem_tracker_fini(&w.tracker);
}

static void the_failure_of_a_node_does_not_clear_its_problems(void **state)
{
	(void)state;
	struct world w = WORLD;

	expect_after(&w, 60, ENTRIES({PROBLEM_DISK_FULL, "w1"}, {PROBLEM_CLOCK_SKEW, "w2"}),
		     "+disk-full +clock-skew ");
	expect_after(&w, 60, ENTRIES({PROBLEM_WORKER_DOWN, "w1"}), "-clock-skew +worker-down ");
	expect_after(&w, 60, ENTRIES({PROBLEM_DISK_FULL, "w1"}), "-worker-down ");
	expect_after(&w, 60, ENTRIES({PROBLEM_UNKNOWN, "unreachable nodes"}), "+unknown ");
	problem_tracker_fini(&w.tracker);
}

static void a_restarted_director_has_time_to_find_a_problem_again(void **state)
{
	(void)state;
	struct world w = WORLD;
	const struct entry *waiting = ENTRIES({PROBLEM_NO_WORKER, "alice"});

	expect_after(&w, 60, waiting, "+no-worker ");
	expect_after(&w, (int)problem_describe(PROBLEM_NO_WORKER)->after_s + 5, NONE, "");
	expect_after(&w, 60, waiting, "");
	problem_tracker_fini(&w.tracker);
}

static void an_entry_that_is_only_counted_has_not_cleared(void **state)
{
	(void)state;
	struct world w = WORLD;

	expect_after(&w, 60, ENTRIES({PROBLEM_DISK_FULL, "w1"}), "+disk-full ");
	expect_after(&w, 60, ENTRIES({PROBLEM_DISK_FULL, PROBLEM_SUBJECT_OTHERS}), "+disk-full ");
	expect_after(&w, 60, NONE, "-disk-full -disk-full ");
	problem_tracker_fini(&w.tracker);
}

static void failed_nodes_that_are_only_counted_hide_only_the_problems_of_nodes(void **state)
{
	(void)state;
	struct world w = WORLD;

	expect_after(
		&w, 60,
		ENTRIES({PROBLEM_DISK_FULL, "w1"}, {PROBLEM_NO_QUORUM, PROBLEM_SUBJECT_CLUSTER}),
		"+no-quorum +disk-full ");
	expect_after(&w, 60, ENTRIES({PROBLEM_WORKER_DOWN, PROBLEM_SUBJECT_OTHERS}),
		     "-no-quorum +worker-down ");
	problem_tracker_fini(&w.tracker);
}

static void a_problem_that_clears_while_the_command_fails_is_still_reported(void **state)
{
	(void)state;
	struct world w = WORLD;

	for (int i = 0; i < 120; i++)
		poll_list(&w, i < 60 ? ENTRIES({PROBLEM_DISK_FULL, "w1"}) : NONE);
	restart(&w);
	assert_int_equal(problem_tracker_next_event(&w.tracker)->event_us, SETTLE_S + 1);
	expect_after(&w, 60, NONE, "+disk-full -disk-full ");
	problem_tracker_fini(&w.tracker);
}

static void run_random_seconds(struct world *w, struct rng *rng, bool is_calm, bool *is_listed,
			       bool *is_reported)
{
	static const char *const names[SUBJECTS] = {"w0", "w1", "w2", "w3"};

	for (int second = 0; second < 3 * SETTLE_S; second++) {
		struct entry entries[SUBJECTS + 1] = {0};
		struct tracked_problem *item;
		uint32_t count = 0;

		for (uint32_t i = 0; i < SUBJECTS; i++) {
			if (!is_calm && rng_below(rng, 30) == 0)
				is_listed[i] = !is_listed[i];
			if (is_listed[i])
				entries[count++] = (struct entry){PROBLEM_DISK_FULL, names[i]};
		}
		poll_list(w, entries);
		if (!is_calm && rng_below(rng, 40) == 0)
			restart(w);
		while ((is_calm || rng_below(rng, 10) == 0) &&
		       (item = problem_tracker_next_event(&w->tracker))) {
			bool *told = &is_reported[item->problem.subject[1] - '0'];

			assert_int_equal(*told, item->state == TRACKED_CLEARED);
			*told = !*told;
			problem_tracker_complete(&w->tracker, item);
		}
	}
}

/* Under restarts and failing runs, a problem's events alternate, and the last one becomes true. */
static void events_alternate_and_reach_the_truth(void **state)
{
	(void)state;
	for (uint64_t seed = 0; seed < 50; seed++) {
		bool is_listed[SUBJECTS] = {0}, is_reported[SUBJECTS] = {0};
		struct world w = WORLD;
		struct rng rng;

		rng_init(&rng, seed);
		for (int round = 1; round <= 12; round++) {
			const bool is_calm = round % 4 == 0;

			run_random_seconds(&w, &rng, is_calm, is_listed, is_reported);
			if (is_calm)
				assert_memory_equal(is_listed, is_reported, sizeof(is_listed));
		}
		problem_tracker_fini(&w.tracker);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(brief_changes_are_not_reported),
		cmocka_unit_test(without_a_director_only_a_nodes_own_problems_clear),
		cmocka_unit_test(the_failure_of_a_node_does_not_clear_its_problems),
		cmocka_unit_test(a_restarted_director_has_time_to_find_a_problem_again),
		cmocka_unit_test(an_entry_that_is_only_counted_has_not_cleared),
		cmocka_unit_test(
			failed_nodes_that_are_only_counted_hide_only_the_problems_of_nodes),
		cmocka_unit_test(a_problem_that_clears_while_the_command_fails_is_still_reported),
		cmocka_unit_test(events_alternate_and_reach_the_truth),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
