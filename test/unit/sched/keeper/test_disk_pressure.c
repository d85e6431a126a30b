/* When jobs are measured, and when they count as the cause of a full disk. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "sched/keeper/disk_pressure.h"

#define MIB   (UINT64_C(1) << 20)
#define TOTAL (100000 * MIB)

static void set_free(struct disk_pressure *p, uint64_t free_mib)
{
	disk_pressure_update(p, (struct disk_level){TOTAL, free_mib * MIB}, 1000 * MIB);
}

/* A measurement during which the free space falls from `begins_at_mib` to `ends_at_mib`. */
static void measure(struct disk_pressure *p, uint64_t begins_at_mib, uint64_t ends_at_mib,
		    const struct measured_job *jobs, uint32_t count)
{
	set_free(p, begins_at_mib);
	disk_pressure_begin_measurement(p);
	set_free(p, ends_at_mib);
	disk_pressure_end_measurement(p, ends_at_mib * MIB, jobs, count);
}

static struct measured_job job(struct job_holding *holding, uint64_t used_mib, uint64_t created_mib,
			       uint64_t changed_mib)
{
	return (struct measured_job){.holding = holding,
				     .used = used_mib * MIB,
				     .created = created_mib * MIB,
				     .changed = changed_mib * MIB};
}

#define JOBS(...)                                                                                  \
	(struct measured_job[]){__VA_ARGS__},                                                      \
		sizeof((struct measured_job[]){__VA_ARGS__}) / sizeof(struct measured_job)

static bool is_cause(const struct disk_pressure *p, const struct job_holding *holding)
{
	return disk_pressure_is_from_jobs(p, job_holding_growth(holding));
}

static void jobs_are_measured_only_under_pressure(void **state)
{
	struct disk_pressure p = {.resource = RESOURCE_BYTES};
	uint32_t count = 0;

	(void)state;
	for (uint64_t free_mib = 1000; free_mib >= 8; free_mib--) {
		set_free(&p, free_mib);
		assert_false(disk_pressure_is_critical(&p));
		if (!disk_pressure_wants_measurement(&p))
			continue;
		assert_true(free_mib < 256);
		disk_pressure_begin_measurement(&p);
		count++;
	}
	assert_in_range(count, 5, 15);
	set_free(&p, 7);
	assert_true(disk_pressure_is_critical(&p) && disk_pressure_wants_measurement(&p));
	disk_pressure_begin_measurement(&p);
	assert_false(disk_pressure_wants_measurement(&p));
}

static void a_file_system_without_a_limit_is_never_low(void **state)
{
	struct disk_pressure p = {.resource = RESOURCE_INODES};

	(void)state;
	disk_pressure_update(&p, (struct disk_level){0}, 0);
	assert_false(disk_pressure_wants_measurement(&p) || disk_pressure_is_critical(&p));
}

static void jobs_are_the_cause_if_they_have_taken_half_of_the_loss(void **state)
{
	struct disk_pressure p = {.resource = RESOURCE_BYTES};

	(void)state;
	measure(&p, 204, 204, NULL, 0);
	set_free(&p, 4);
	assert_false(disk_pressure_is_from_jobs(&p, 99 * MIB));
	assert_true(disk_pressure_is_from_jobs(&p, 100 * MIB));
}

static void after_a_sudden_loss_all_of_it_counts(void **state)
{
	struct disk_pressure p = {.resource = RESOURCE_BYTES};

	(void)state;
	measure(&p, 0, 0, NULL, 0);
	assert_false(disk_pressure_is_from_jobs(&p, 499 * MIB));
	assert_true(disk_pressure_is_from_jobs(&p, 500 * MIB));
	assert_true(disk_pressure_wants_measurement(&p));
}

/* The job takes all of the 1000 MiB, in a new file or in an old one. */
static void the_cause_is_found_whenever_the_first_measurement_ends(void **state)
{
	(void)state;
	for (uint64_t begins_at = 0; begins_at < 256; begins_at++) {
		for (uint64_t ends_at = 0; ends_at <= begins_at; ends_at++) {
			struct disk_pressure p = {.resource = RESOURCE_BYTES};
			struct job_holding fresh = {0}, old = {0};
			const uint64_t taken = 1000 - ends_at, last = ends_at < 7 ? ends_at : 7;

			measure(&p, begins_at, ends_at, JOBS(job(&fresh, taken, taken, 0)));
			measure(&p, last, last, JOBS(job(&fresh, 1000 - last, 0, 0)));
			assert_true(is_cause(&p, &fresh));

			p = (struct disk_pressure){.resource = RESOURCE_BYTES};
			measure(&p, begins_at, ends_at,
				JOBS(job(&old, 9000 + taken, 0, 9000 + taken)));
			measure(&p, last, last, JOBS(job(&old, 10000 - last, 0, 0)));
			assert_true(is_cause(&p, &old));
		}
	}
}

static void a_file_that_was_replaced_before_a_timely_measurement_is_no_growth(void **state)
{
	struct disk_pressure p = {.resource = RESOURCE_BYTES};
	struct job_holding saver = {0};

	(void)state;
	measure(&p, 250, 240, JOBS(job(&saver, 900, 900, 0)));
	measure(&p, 0, 0, JOBS(job(&saver, 900, 0, 0)));
	assert_int_equal(job_holding_growth(&saver), 0);
}

static void a_new_file_counts_before_a_larger_one_that_has_changed(void **state)
{
	struct disk_pressure p = {.resource = RESOURCE_BYTES};
	struct job_holding hog = {0}, writer = {0};

	(void)state;
	measure(&p, 0, 0, JOBS(job(&writer, 9000, 0, 9000), job(&hog, 900, 900, 0)));
	assert_true(is_cause(&p, &hog));
	measure(&p, 0, 0, JOBS(job(&writer, 9000, 0, 0)));
	assert_int_equal(job_holding_growth(&writer), 0);
}

/* The hog is measured early in a slow first measurement. */
static void measured_growth_counts_before_a_larger_file_that_has_changed(void **state)
{
	struct disk_pressure p = {.resource = RESOURCE_BYTES};
	struct job_holding hog = {0}, writer = {0};

	(void)state;
	measure(&p, 250, 0, JOBS(job(&hog, 2000, 0, 2000), job(&writer, 9000, 0, 9000)));
	assert_int_equal(job_holding_growth(&writer), 0);
	measure(&p, 0, 0, JOBS(job(&hog, 2250, 0, 0), job(&writer, 9000, 0, 0)));
	assert_true(is_cause(&p, &hog));
	assert_int_equal(job_holding_growth(&writer), 0);
}

static void changed_files_count_only_if_one_suspect_remains(void **state)
{
	(void)state;
	for (uint64_t ends_at = 0; ends_at <= 19; ends_at += 19) {
		struct disk_pressure p = {.resource = RESOURCE_BYTES};
		struct job_holding hog = {0}, writer = {0};

		measure(&p, ends_at, ends_at,
			JOBS(job(&writer, 9000, 0, 9000), job(&hog, 2000, 0, 2000)));
		measure(&p, 0, 0, JOBS(job(&writer, 9000, 0, 0), job(&hog, 2000 + ends_at, 0, 0)));
		assert_int_equal(is_cause(&p, &hog), ends_at > 0);
		assert_false(is_cause(&p, &writer));
	}
}

static void nobody_pays_for_a_suspect_that_has_ended(void **state)
{
	struct disk_pressure p = {.resource = RESOURCE_BYTES};
	struct job_holding writer = {0};

	(void)state;
	measure(&p, 0, 0, JOBS(job(&writer, 2000, 0, 2000), job(NULL, 9000, 0, 9000)));
	measure(&p, 0, 0, JOBS(job(&writer, 2000, 0, 0)));
	assert_int_equal(job_holding_growth(&writer), 0);

	struct job_holding hog = {0};

	p = (struct disk_pressure){.resource = RESOURCE_BYTES};
	writer = (struct job_holding){0};
	measure(&p, 250, 0, JOBS(job(&writer, 2000, 0, 2000), job(&hog, 9000, 0, 9000)));
	measure(&p, 0, 0, JOBS(job(&writer, 2000, 0, 0)));
	assert_int_equal(job_holding_growth(&writer), 0);
}

/* The writer is measured as the first measurement begins. */
static void a_loss_during_the_first_measurement_counts_against_small_growth(void **state)
{
	struct disk_pressure p = {.resource = RESOURCE_BYTES};
	struct job_holding writer = {0};

	(void)state;
	measure(&p, 250, 30, JOBS(job(&writer, 1, 0, 1)));
	measure(&p, 7, 7, JOBS(job(&writer, 21, 0, 0)));
	assert_false(is_cause(&p, &writer));
}

static void created_and_measured_growth_together_count_before_changed_files(void **state)
{
	struct disk_pressure p = {.resource = RESOURCE_BYTES};
	struct job_holding hog = {0}, writer = {0};

	(void)state;
	measure(&p, 250, 7, JOBS(job(&hog, 450, 450, 0), job(&writer, 9000, 0, 9000)));
	measure(&p, 7, 7, JOBS(job(&hog, 560, 0, 0), job(&writer, 9000, 0, 0)));
	assert_true(is_cause(&p, &hog));
	assert_int_equal(job_holding_growth(&writer), 0);
}

static void estimates_are_dropped_once_the_disk_is_steady(void **state)
{
	struct disk_pressure p = {.resource = RESOURCE_BYTES};
	struct job_holding writer = {0};

	(void)state;
	measure(&p, 250, 100, JOBS(job(&writer, 9000, 0, 9000)));
	assert_true(disk_pressure_wants_measurement(&p));
	measure(&p, 100, 100, JOBS(job(&writer, 9000, 0, 0)));
	assert_false(disk_pressure_wants_measurement(&p) || disk_pressure_is_from_elsewhere(&p, 0));
	measure(&p, 0, 0, JOBS(job(&writer, 9030, 0, 0)));
	assert_false(is_cause(&p, &writer));
}

static void on_a_nearly_full_disk_estimates_count_only_for_a_job_that_goes_on(void **state)
{
	(void)state;
	for (uint64_t growth = 0; growth <= 6; growth += 6) {
		struct disk_pressure p = {.resource = RESOURCE_BYTES};
		struct job_holding writer = {0};

		measure(&p, 13, 13, JOBS(job(&writer, 9000, 0, 9000)));
		measure(&p, 13, 13, JOBS(job(&writer, 9000, 0, 0)));
		assert_false(disk_pressure_wants_measurement(&p));
		measure(&p, 7, 7, JOBS(job(&writer, 9000 + growth, 0, 0)));
		assert_int_equal(is_cause(&p, &writer), growth > 0);
	}
}

/* The measurement that stops the first job has passed the second before that had grown. */
static void what_was_written_before_a_kill_stops_no_second_job(void **state)
{
	struct disk_pressure p = {.resource = RESOURCE_BYTES};
	struct job_holding second = {0};

	(void)state;
	measure(&p, 250, 250, JOBS(job(&second, 0, 0, 0)));
	measure(&p, 100, 0, JOBS(job(&second, 60, 0, 0)));
	disk_pressure_forget_loss(&p);
	job_holding_forget_growth(&second);
	assert_true(disk_pressure_wants_measurement(&p));
	measure(&p, 0, 0, JOBS(job(&second, 100, 0, 0)));
	assert_false(is_cause(&p, &second));
}

static void a_new_job_is_found_if_the_disk_was_never_seen_with_room(void **state)
{
	struct disk_pressure p = {.resource = RESOURCE_BYTES};
	struct job_holding hog = {0};
	struct measured_job new_job = job(&hog, 1000, 1000, 0);

	(void)state;
	new_job.is_new = true;
	disk_pressure_update(&p, (struct disk_level){TOTAL, 0}, 0);
	disk_pressure_begin_measurement(&p);
	disk_pressure_end_measurement(&p, 0, &new_job, 1);
	assert_true(is_cause(&p, &hog));
}

static void another_cause_is_clear_only_after_a_second_measurement(void **state)
{
	struct disk_pressure p = {.resource = RESOURCE_BYTES};

	(void)state;
	measure(&p, 250, 250, NULL, 0);
	set_free(&p, 150);
	assert_false(disk_pressure_is_from_elsewhere(&p, 0));
	disk_pressure_begin_measurement(&p);
	set_free(&p, 20);
	assert_true(disk_pressure_is_from_elsewhere(&p, 49 * MIB));
	assert_false(disk_pressure_is_from_elsewhere(&p, 50 * MIB));
}

static void only_what_a_job_adds_counts(void **state)
{
	struct disk_pressure p = {.resource = RESOURCE_BYTES};
	struct job_holding old = {0}, fresh = {0};
	struct measured_job new_job = job(&fresh, 70, 70, 0);

	(void)state;
	measure(&p, 200, 200, JOBS(job(&old, 900, 900, 0)));
	measure(&p, 195, 195, JOBS(job(&old, 905, 0, 0)));
	assert_int_equal(job_holding_growth(&old), 5 * MIB);
	measure(&p, 195, 195, JOBS(job(&old, 100, 0, 0)));
	new_job.is_new = true;
	measure(&p, 95, 95, JOBS(job(&old, 130, 0, 0), new_job));
	assert_int_equal(job_holding_growth(&old), 30 * MIB);
	assert_int_equal(job_holding_growth(&fresh), 70 * MIB);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(jobs_are_measured_only_under_pressure),
		cmocka_unit_test(a_file_system_without_a_limit_is_never_low),
		cmocka_unit_test(jobs_are_the_cause_if_they_have_taken_half_of_the_loss),
		cmocka_unit_test(after_a_sudden_loss_all_of_it_counts),
		cmocka_unit_test(the_cause_is_found_whenever_the_first_measurement_ends),
		cmocka_unit_test(a_file_that_was_replaced_before_a_timely_measurement_is_no_growth),
		cmocka_unit_test(a_new_file_counts_before_a_larger_one_that_has_changed),
		cmocka_unit_test(measured_growth_counts_before_a_larger_file_that_has_changed),
		cmocka_unit_test(changed_files_count_only_if_one_suspect_remains),
		cmocka_unit_test(nobody_pays_for_a_suspect_that_has_ended),
		cmocka_unit_test(a_loss_during_the_first_measurement_counts_against_small_growth),
		cmocka_unit_test(created_and_measured_growth_together_count_before_changed_files),
		cmocka_unit_test(estimates_are_dropped_once_the_disk_is_steady),
		cmocka_unit_test(on_a_nearly_full_disk_estimates_count_only_for_a_job_that_goes_on),
		cmocka_unit_test(what_was_written_before_a_kill_stops_no_second_job),
		cmocka_unit_test(a_new_job_is_found_if_the_disk_was_never_seen_with_room),
		cmocka_unit_test(another_cause_is_clear_only_after_a_second_measurement),
		cmocka_unit_test(only_what_a_job_adds_counts),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
