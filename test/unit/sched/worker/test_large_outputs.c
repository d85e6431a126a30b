/* Output that only the worker has in full does not count among the attempts that it keeps. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "sched/worker/spool.h"

/* Returns the number of the attempt that is evicted for it, or 0. */
static uint32_t end_attempt(struct spool *s, uint32_t number, uint64_t size)
{
	struct spool_entry *entry = spool_add(s, (struct attempt){.job = {{1}}, .number = number});
	struct attempt evicted = {0};

	entry->state = SPOOL_ACKED;
	entry->ended_wall_us = number;
	entry->out_size = entry->disk_bytes = size;
	return spool_evict_next(s, 0, 0, UINT64_MAX, &evicted) ? evicted.number : 0;
}

static void large_output_has_its_own_limit(void **state)
{
	uint32_t number = 1;
	struct spool s;

	(void)state;
	spool_init(&s);
	while (number <= LARGE_OUTPUTS_MAX + SPOOL_FINISHED_MAX)
		assert_int_equal(end_attempt(&s, number++, OUTPUT_TAIL_MAX + 1), 0);
	const uint32_t first_small = number;

	for (uint32_t i = 1; i <= SPOOL_FINISHED_MAX; i++)
		assert_int_equal(end_attempt(&s, number++, OUTPUT_TAIL_MAX), i);
	for (uint32_t i = 0; i < RETAINED_OUTPUTS_MAX; i++)
		assert_int_equal(end_attempt(&s, number++, OUTPUT_TAIL_MAX), 0);
	assert_int_equal(end_attempt(&s, number, OUTPUT_TAIL_MAX), first_small);
	spool_fini(&s);
}

int main(void)
{
	const struct CMUnitTest tests[] = {cmocka_unit_test(large_output_has_its_own_limit)};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
