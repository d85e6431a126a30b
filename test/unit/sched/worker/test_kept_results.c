/* A worker protects results again when a dependent needs them. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "sched/worker/needed_results.h"

#define END 5000u

static void kept_results_survive_pressure(void **state)
{
	const struct attempt kept = {.job = {{1}}, .number = 1},
			     other = {.job = {{2}}, .number = 1};
	struct outbox *outbox = outbox_open();
	struct attempt evicted;
	struct spool s;

	(void)state;
	spool_init(&s);
	evictable_outputs_add(
		&s.evictable, OUTPUT_PREFERRED,
		&(struct retained_output){.attempt = kept, .ended_wall_us = 10, .bytes = END});
	evictable_outputs_add(
		&s.evictable, OUTPUT_PREFERRED,
		&(struct retained_output){.attempt = other, .ended_wall_us = 20, .bytes = END});
	const struct output_request keep = {.attempt = kept, .offset = {END}, .use = RESULTS_KEEP};

	needed_handle_read(&s, &keep, 1, outbox);
	assert_true(spool_evict_next(&s, 0, 1, UINT64_MAX, &evicted) &&
		    attempt_equal(evicted, other));
	assert_false(spool_evict_next(&s, 0, 1, UINT64_MAX, &evicted));
	const struct output_request footer = {.attempt = kept, .offset = {END + 1024}};

	needed_handle_read(&s, &footer, 16, outbox);
	assert_int_equal(needed_state(&s, kept), RESULT_NEEDED);
	needed_handle_read(&s, &(struct output_request){.attempt = kept}, END, outbox);
	assert_int_equal(needed_state(&s, kept), RESULT_SENT);
	assert_false(spool_evict_next(&s, 0, 1, UINT64_MAX, &evicted));
	needed_set_state(&s, kept, RESULT_CACHE, outbox);
	assert_true(spool_evict_next(&s, 0, 1, UINT64_MAX, &evicted) &&
		    attempt_equal(evicted, kept));
	spool_fini(&s);
	outbox_close(outbox);
}

/* A parallel step of 10 µs has ended at 500, and its sibling is known to have ended at 900. */
static uint64_t end_time_at(uint64_t wall_us)
{
	struct spool_entry entry = {.attempt = {.job = {{1}}, .step = 1, .number = 2},
				    .started_wall_us = 490,
				    .ended_wall_us = 500};
	struct spool s;

	spool_init(&s);
	evictable_outputs_add(&s.evictable, OUTPUT_PLAIN,
			      &(struct retained_output){.attempt = {.job = {{1}}, .number = 1},
							.ended_wall_us = 900});
	needed_keep_order(&s, &entry, wall_us);
	spool_fini(&s);
	assert_int_equal(entry.ended_wall_us - entry.started_wall_us, 10);
	return entry.ended_wall_us;
}

static void step_that_ends_after_the_clock_was_set_back_is_the_last(void **state)
{
	(void)state;
	assert_int_equal(end_time_at(501), 901);
	assert_int_equal(end_time_at(1000), 500); /* it was only reaped late */
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(kept_results_survive_pressure),
		cmocka_unit_test(step_that_ends_after_the_clock_was_set_back_is_the_last)};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
