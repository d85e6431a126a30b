#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <unistd.h>

#include <cmocka.h>

#include "cli/base/clock.h"
#include "cli/base/retry.h"

static void zero_timeout_allows_no_retry(void **state)
{
	struct retry retry = retry_within(RETRY_LOCAL, 0);

	(void)state;
	assert_false(retry_wait(&retry));
}

static void pauses_between_attempts_until_the_deadline(void **state)
{
	const int64_t start_ms = monotonic_ms();
	struct retry retry = retry_within(RETRY_REQUEST, 60);
	int retries = 0;

	(void)state;
	while (retry_wait(&retry))
		retries++;
	assert_true(retries <= 3);
	assert_true(retry.paused_ms <= 60);
	assert_true(monotonic_ms() - start_ms >= 60);
}

static void pauses_grow_up_to_the_longest_of_the_pace(void **state)
{
	static const uint32_t steps_ms[] = {4, 5, 6, 7, 8, 10, 12, 15, 18, 20, 20};
	struct retry retry = retry_forever(RETRY_LOCAL);

	(void)state;
	for (size_t i = 0; i < sizeof(steps_ms) / sizeof(*steps_ms); i++) {
		const int64_t before_ms = retry.paused_ms;

		assert_true(retry_wait(&retry));
		assert_int_equal(retry.step_ms, steps_ms[i]);
		assert_in_range(retry.paused_ms - before_ms, steps_ms[i] / 2, steps_ms[i]);
	}
}

/* A command notices a new director, or a cluster to join, at most this much too late. */
static void a_long_wait_keeps_its_pauses_short(void **state)
{
	static const struct {
		enum retry_pace pace;
		uint32_t longest_ms;
	} limits[] = {{RETRY_REQUEST, 100}, {RETRY_PROGRESS, 250}, {RETRY_OUTSIDE, 1000}};

	(void)state;
	for (size_t i = 0; i < sizeof(limits) / sizeof(*limits); i++) {
		struct retry retry = retry_forever(limits[i].pace);

		retry.step_ms = limits[i].longest_ms;
		assert_true(retry_wait(&retry));
		assert_int_equal(retry.step_ms, limits[i].longest_ms);
	}
}

static void slow_tries_do_not_use_up_a_limit_on_pauses(void **state)
{
	struct retry retry = retry_pausing_for(RETRY_LOCAL, 10);

	(void)state;
	retry_pause(RETRY_REQUEST); /* a try that takes longer than the limit */
	while (retry_wait(&retry))
		assert_true(retry.paused_ms < 10 + retry.step_ms);
	assert_true(retry.paused_ms >= 10);
}

static void the_first_deadline_stays(void **state)
{
	struct retry retry = {0};

	(void)state;
	assert_false(retry_is_over(&retry));
	retry_ensure_deadline(&retry, monotonic_ms());
	retry_ensure_deadline(&retry, INT64_MAX);
	assert_true(retry_is_over(&retry));
}

static void an_interrupt_ends_the_wait(void **state)
{
	volatile sig_atomic_t interrupted = 0;
	struct retry retry = retry_forever(RETRY_LOCAL);

	(void)state;
	retry.interrupted = &interrupted;
	assert_true(retry_wait(&retry));
	interrupted = SIGINT;
	assert_false(retry_wait(&retry));
}

static void a_wait_is_reported_once(void **state)
{
	struct retry retry = retry_forever(RETRY_LOCAL);
	FILE *captured = tmpfile();
	const int original = dup(STDERR_FILENO);
	char text[128] = "";

	(void)state;
	assert_non_null(captured);
	assert_int_equal(dup2(fileno(captured), STDERR_FILENO), STDERR_FILENO);
	retry_report(&retry, "waiting for %s", "this");
	retry_report(&retry, "waiting for %s", "that");
	assert_int_equal(dup2(original, STDERR_FILENO), STDERR_FILENO);
	assert_true(pread(fileno(captured), text, sizeof(text) - 1, 0) > 0);
	close(original);
	fclose(captured);
	assert_string_equal(text, "witan: waiting for this\n");
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(zero_timeout_allows_no_retry),
		cmocka_unit_test(pauses_between_attempts_until_the_deadline),
		cmocka_unit_test(pauses_grow_up_to_the_longest_of_the_pace),
		cmocka_unit_test(a_long_wait_keeps_its_pauses_short),
		cmocka_unit_test(slow_tries_do_not_use_up_a_limit_on_pauses),
		cmocka_unit_test(the_first_deadline_stays),
		cmocka_unit_test(an_interrupt_ends_the_wait),
		cmocka_unit_test(a_wait_is_reported_once),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
