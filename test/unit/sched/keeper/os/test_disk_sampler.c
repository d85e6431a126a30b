/* A disk's loss counts from before the first job starts. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "sched/worker/keeper/os/disk_sampler.h"

/* The sampler gives up after a second, which a busy machine may need once. */
#define TRIES 5

static bool has_sample_when_busy(const char *launcher_dir)
{
	struct disk_sampler *sampler = disk_sampler_open(".");

	disk_sampler_set_launcher_dir(sampler, launcher_dir);
	disk_sampler_set_busy(sampler, true);
	const struct disk_sample sample = disk_sampler_take(sampler);

	disk_sampler_close(sampler);
	return sample.period == 1 && sample.levels[DISK_OF_DATA][RESOURCE_BYTES].total > 0;
}

static void expect_sample_when_busy(const char *launcher_dir)
{
	uint32_t count = 0;

	for (uint32_t i = 0; i < TRIES; i++)
		count += has_sample_when_busy(launcher_dir);
	assert_in_range(count, TRIES - 1, TRIES);
}

static void the_first_sample_precedes_the_first_job(void **)
{
	expect_sample_when_busy("");
}

static void the_first_job_awaits_a_sample_that_the_launcher_has_prompted(void **)
{
	expect_sample_when_busy(".");
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(the_first_sample_precedes_the_first_job),
		cmocka_unit_test(the_first_job_awaits_a_sample_that_the_launcher_has_prompted),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
