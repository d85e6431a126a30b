/* A full spool evicts the oldest output of the owner who has the most in it, on random input. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "core/base/rng.h"
#include "sched/worker/spool.h"

enum {
	SEEDS = 30,
	OWNERS = 6,
	SPOOL_MAX = 1000000,
	JOBS_BY_SIZE = 1000,
	JOBS_BY_COUNT = RETAINED_OUTPUTS_MAX + 2000
};

struct output {
	uint32_t owner;
	uint64_t bytes; /* 0 once it is evicted */
	bool has_failed;
};

static struct output outputs[JOBS_BY_COUNT];

/* The entry is loaded from its status file, as after a restart. */
static struct spool_entry *end_job(struct spool *s, uint32_t number, struct output output)
{
	const struct spool_entry ended = {.state = SPOOL_ACKED,
					  .owner = output.owner,
					  .code = output.has_failed,
					  .ended_wall_us = number + 1,
					  .out_size = output.bytes,
					  .disk_bytes = output.bytes};
	struct spool_entry *entry =
		spool_add(s, (struct attempt){.job = {{1}}, .step = number, .number = 1});
	AUTO_BUFFER file = BUFFER_INIT(JOB_TEXT_MAX);

	assert_int_equal(spool_status_encode(&ended, &file), OK);
	assert_int_equal(spool_status_decode(buffer_bytes(&file), entry), OK);
	outputs[number] = output;
	return entry;
}

static void end_random_job(struct spool *s, struct rng *rng, uint32_t number, uint64_t bytes_max)
{
	struct output output = {.owner = 1 + (uint32_t)rng_below(rng, rng_between(rng, 1, OWNERS))};

	output.bytes = rng_between(rng, 1, bytes_max);
	output.has_failed = rng_below(rng, 3) == 0;
	end_job(s, number, output);
}

/* Among the first `count` outputs. */
static void check_eviction(uint32_t count, uint32_t evicted, uint64_t limit)
{
	const struct output lost = outputs[evicted];
	uint64_t held[OWNERS + 1] = {0}, total = 0;

	for (uint32_t i = 0; i < count; i++) {
		held[outputs[i].owner] += outputs[i].bytes;
		total += outputs[i].bytes;
		if (i < evicted && outputs[i].owner == lost.owner &&
		    outputs[i].has_failed == lost.has_failed)
			assert_int_equal(outputs[i].bytes, 0);
	}
	assert_true(total > limit);
	for (uint32_t owner = 1; owner <= OWNERS; owner++)
		assert_true(held[owner] <= held[lost.owner]);
	outputs[evicted].bytes = 0;
}

static void the_owner_with_the_most_bytes_loses_their_oldest(void **state)
{
	(void)state;
	for (uint64_t seed = 1; seed <= SEEDS; seed++) {
		struct attempt evicted;
		struct spool s;
		struct rng rng;

		rng_init(&rng, seed);
		spool_init(&s);
		for (uint32_t i = 0; i < JOBS_BY_SIZE; i++) {
			end_random_job(&s, &rng, i, SPOOL_MAX / (seed * seed / 3 + 1));
			while (spool_evict_next(&s, 0, SPOOL_MAX, UINT64_MAX, &evicted))
				check_eviction(i + 1, evicted.step, SPOOL_MAX);
			assert_true(spool_retained_bytes(&s) <= SPOOL_MAX);
		}
		spool_fini(&s);
	}
}

static void the_owner_with_the_most_attempts_loses_their_oldest(void **state)
{
	struct attempt evicted;
	struct spool s;
	struct rng rng;

	(void)state;
	rng_init(&rng, 1);
	spool_init(&s);
	for (uint32_t i = 0; i < JOBS_BY_COUNT; i++) {
		end_random_job(&s, &rng, i, 1);
		while (spool_evict_next(&s, 0, 0, UINT64_MAX, &evicted))
			check_eviction(i + 1 - SPOOL_FINISHED_MAX, evicted.step,
				       RETAINED_OUTPUTS_MAX);
	}
	assert_int_equal(s.evictable.count, RETAINED_OUTPUTS_MAX);
	assert_int_equal(s.count, SPOOL_FINISHED_MAX);
	spool_fini(&s);
}

static void nobody_pays_for_output_whose_status_is_being_written(void **state)
{
	struct attempt evicted;
	struct spool s;

	(void)state;
	spool_init(&s);
	end_job(&s, 0, (struct output){.owner = 1, .bytes = 1});
	struct spool_entry *large = end_job(&s, 1, (struct output){.owner = 2, .bytes = SPOOL_MAX});

	large->write_token = 1;
	assert_false(spool_evict_next(&s, 0, SPOOL_MAX, UINT64_MAX, &evicted));
	large->write_token = 0;
	assert_true(spool_evict_next(&s, 0, SPOOL_MAX, UINT64_MAX, &evicted));
	assert_int_equal(evicted.step, 1);
	spool_fini(&s);
}

/* The status files of the first half of the jobs are from a release that recorded no owner. */
static void check_upgrade(uint32_t job_count, uint64_t bytes)
{
	struct attempt evicted;
	uint32_t oldest = 0;
	struct spool s;

	spool_init(&s);
	for (uint32_t i = 0; i < job_count; i++) {
		end_job(&s, i, (struct output){.owner = i >= job_count / 2, .bytes = bytes});
		while (spool_evict_next(&s, 0, SPOOL_MAX, UINT64_MAX, &evicted))
			assert_int_equal(evicted.step, oldest++);
	}
	assert_true(oldest > 0);
	spool_fini(&s);
}

static void a_lone_owner_loses_their_oldest_after_an_upgrade(void **state)
{
	(void)state;
	check_upgrade(30, SPOOL_MAX / 10);
	check_upgrade(3000, SPOOL_MAX / 1000);
	check_upgrade(JOBS_BY_COUNT, 1);
}

static void output_expires_although_newer_output_has_left_the_table(void **state)
{
	/* Results leave the table early when their owner loses output, and are released later. */
	const struct retained_output released = {.owner = 2, .ended_wall_us = 100, .bytes = 1};
	struct attempt evicted;
	struct spool s;

	(void)state;
	spool_init(&s);
	end_job(&s, 7, (struct output){.owner = 1, .bytes = 1});
	evictable_outputs_add(&s.evictable, OUTPUT_PREFERRED, &released);
	assert_true(spool_evict_next(&s, 50, 0, UINT64_MAX, &evicted));
	assert_int_equal(evicted.step, 7);
	spool_fini(&s);
}

static void fresh_output_stays_while_it_would_fit_alone(void **state)
{
	const struct output third = {.owner = 2, .bytes = SPOOL_MAX / 3};
	const uint64_t fresh_us = 10;
	struct attempt evicted;
	struct spool s;

	(void)state;
	spool_init(&s);
	end_job(&s, 0, (struct output){.owner = 1, .bytes = SPOOL_MAX / 2});
	for (uint32_t i = 10; i < 13; i++) {
		end_job(&s, i, third);
		assert_false(spool_evict_next(&s, 0, SPOOL_MAX, fresh_us, &evicted));
	}
	end_job(&s, 13, third);
	assert_true(spool_evict_next(&s, 0, SPOOL_MAX, fresh_us, &evicted));
	assert_int_equal(evicted.step, 10);
	assert_false(spool_evict_next(&s, 0, SPOOL_MAX, fresh_us, &evicted));
	assert_true(spool_evict_next(&s, 0, SPOOL_MAX, fresh_us + 100, &evicted));
	assert_int_equal(evicted.step, 11);
	spool_fini(&s);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(the_owner_with_the_most_bytes_loses_their_oldest),
		cmocka_unit_test(the_owner_with_the_most_attempts_loses_their_oldest),
		cmocka_unit_test(nobody_pays_for_output_whose_status_is_being_written),
		cmocka_unit_test(a_lone_owner_loses_their_oldest_after_an_upgrade),
		cmocka_unit_test(output_expires_although_newer_output_has_left_the_table),
		cmocka_unit_test(fresh_output_stays_while_it_would_fit_alone),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
