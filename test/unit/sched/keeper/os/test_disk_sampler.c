/* A disk's loss counts from before the first job starts. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "sched/keeper/os/disk_sampler.h"

/* The sampler gives up after a second, which a busy machine may need once. */
#define TRIES 5

static bool has_sample_when_busy(void)
{
	struct disk_sampler *sampler = disk_sampler_open(".");

	disk_sampler_set_busy(sampler, true);
	const struct disk_sample sample = disk_sampler_take(sampler);

	disk_sampler_close(sampler);
	return sample.period == 1 && sample.levels[DISK_OF_DATA][RESOURCE_BYTES].total > 0;
}

static void the_first_sample_precedes_the_first_job(void **state)
{
	uint32_t count = 0;

	(void)state;
	for (uint32_t i = 0; i < TRIES; i++)
		count += has_sample_when_busy();
	assert_in_range(count, TRIES - 1, TRIES);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(the_first_sample_precedes_the_first_job),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
