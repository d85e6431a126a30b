/* Which output a full spool gives up, on random input. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "core/base/rng.h"
#include "sched/worker/spool.h"

enum { SEEDS = 50, JOBS = 300, SPOOL_MAX = 1000000 };

struct output {
	uint64_t bytes; /* 0 once it is evicted */
	bool has_failed;
};

static void end_job(struct spool *s, uint32_t number, struct output output)
{
	struct spool_entry *entry =
		spool_add(s, (struct attempt){.job = {{1}}, .step = number, .number = 1});

	entry->state = SPOOL_ACKED;
	entry->ended_wall_us = number + 1;
	entry->code = output.has_failed;
	entry->out_size = entry->disk_bytes = output.bytes;
}

static void check_eviction(const struct output *outputs, uint32_t count, uint32_t evicted)
{
	uint64_t total_bytes = 0, success_bytes = 0;
	uint32_t successes = 0;

	for (uint32_t i = 0; i < count; i++) {
		if (outputs[i].bytes == 0)
			continue;
		assert_false(i < evicted && outputs[i].has_failed == outputs[evicted].has_failed);
		total_bytes += outputs[i].bytes;
		success_bytes += outputs[i].has_failed ? 0 : outputs[i].bytes;
		successes += !outputs[i].has_failed;
	}
	assert_true(total_bytes > SPOOL_MAX);
	if (outputs[evicted].has_failed)
		assert_true(successes <= 1 || success_bytes <= total_bytes / 10);
	else
		assert_true(evicted + 1 < count);
}

static void successes_go_first_except_for_a_tenth_and_the_latest(void **state)
{
	(void)state;
	for (uint64_t seed = 1; seed <= SEEDS; seed++) {
		struct output outputs[JOBS];
		struct attempt evicted;
		struct spool s;
		struct rng rng;

		rng_init(&rng, seed);
		spool_init(&s);
		for (uint32_t i = 0; i < JOBS; i++) {
			outputs[i] = (struct output){rng_between(&rng, 1, SPOOL_MAX / (seed + 1)),
						     rng_below(&rng, 3) == 0};
			end_job(&s, i, outputs[i]);
			while (spool_evict_next(&s, 0, SPOOL_MAX, &evicted)) {
				check_eviction(outputs, i + 1, evicted.step);
				outputs[evicted.step].bytes = 0;
			}
			assert_true(spool_retained_bytes(&s) <= SPOOL_MAX);
		}
		spool_fini(&s);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(successes_go_first_except_for_a_tenth_and_the_latest),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
