/* Which output a hold keeps from eviction, and the order of eviction afterwards. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "sched/worker/reader_holds.h"

#define SIZE 1000u

static struct attempt attempt_of(uint8_t job, uint32_t step)
{
	return (struct attempt){.job = {{job}}, .step = step, .number = 1};
}

static void end_attempt(struct spool *s, struct attempt attempt, uint64_t ended_us)
{
	struct spool_entry *entry = spool_add(s, attempt);

	entry->state = SPOOL_ACKED;
	entry->ended_wall_us = ended_us;
	entry->out_size = entry->disk_bytes = SIZE;
}

static void hold(struct spool *s, uint64_t reader, struct attempt attempt, enum hold_reach reach,
		 uint32_t duration_s)
{
	const struct output_request request = {
		.attempt = attempt,
		.hold = {.reader = reader, .duration_s = duration_s, .reach = reach}};

	(void)reader_holds_renew(s, &request, NULL, 1);
}

static void expect_eviction(struct spool *s, uint64_t bytes_max, struct attempt expected)
{
	struct attempt evicted;

	assert_true(spool_evict_next(s, 0, bytes_max, UINT64_MAX, &evicted));
	assert_true(attempt_equal(evicted, expected));
}

static void expect_no_eviction(struct spool *s, uint64_t bytes_max)
{
	struct attempt evicted;

	assert_false(spool_evict_next(s, 0, bytes_max, UINT64_MAX, &evicted));
}

static void each_reader_holds_from_its_own_step_on(void **state)
{
	struct spool s;

	(void)state;
	spool_init(&s);
	for (uint32_t step = 0; step < 4; step++)
		end_attempt(&s, attempt_of(1, step), 1 + step);
	hold(&s, 1, attempt_of(1, 0), HOLD_LATER_STEPS, 60);
	expect_no_eviction(&s, 1);
	hold(&s, 1, attempt_of(1, 2), HOLD_LATER_STEPS, 60);
	hold(&s, 2, attempt_of(1, 0), HOLD_NO_OTHER, 60);
	expect_eviction(&s, 1, attempt_of(1, 1));
	expect_no_eviction(&s, 1);
	spool_fini(&s);
}

static void released_output_goes_after_older_output(void **state)
{
	struct spool s;

	(void)state;
	spool_init(&s);
	end_attempt(&s, attempt_of(1, 0), 1);
	end_attempt(&s, attempt_of(2, 0), 2);
	hold(&s, 1, attempt_of(2, 0), HOLD_NO_OTHER, 60);
	expect_no_eviction(&s, SIZE);
	hold(&s, 1, attempt_of(2, 0), HOLD_NO_OTHER, 0);
	expect_eviction(&s, SIZE, attempt_of(1, 0));
	spool_fini(&s);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(each_reader_holds_from_its_own_step_on),
		cmocka_unit_test(released_output_goes_after_older_output)};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
