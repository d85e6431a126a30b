/* When jobs are measured, and when they count as the cause of a full disk. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "core/base/limits.h"
#include "core/base/minmax.h"
#include "sched/worker/keeper/disk_pressure.h"

#define MIB        (UINT64_C(1) << 20)
#define TOTAL      (100000 * MIB)
#define TICK_US    UINT64_C(10000)
#define WORLD_JOBS 6u

/* A disk, its jobs, and a keeper that measures them whenever that is due. */
struct world {
	struct disk_pressure pressure;
	struct disk_level level;
	uint64_t now_us;
	struct job_holding holdings[WORLD_JOBS];
	struct measured_job jobs[WORLD_JOBS];
	enum shortage_action actions[WORLD_JOBS];
	uint32_t job_count, measurement_count;
	struct disk_verdict verdict;
};

static void begin(struct world *w, uint64_t free_mib, uint32_t job_count)
{
	*w = (struct world){.level = {.total = TOTAL, .free = free_mib * MIB},
			    .now_us = SECOND_US,
			    .job_count = job_count};
	for (uint32_t i = 0; i < job_count; i++)
		w->jobs[i].holding = &w->holdings[i];
	disk_pressure_update(&w->pressure, w->level);
	disk_pressure_restart(&w->pressure, w->level);
	disk_pressure_note_start(&w->pressure, w->now_us);
}

static void begin_measurement(struct world *w)
{
	disk_pressure_update(&w->pressure, w->level);
	disk_pressure_begin_measurement(&w->pressure, w->now_us);
	w->measurement_count++;
}

static void end_measurement(struct world *w)
{
	disk_pressure_update(&w->pressure, w->level);
	w->verdict = disk_pressure_end_measurement(&w->pressure, w->jobs, w->job_count, w->now_us);
	if (w->verdict.action == SHORTAGE_WAIT)
		return;
	w->actions[w->verdict.filler] = w->verdict.action;
	w->jobs[w->verdict.filler].is_leaving = true;
}

static void tick(struct world *w)
{
	w->now_us += TICK_US;
	disk_pressure_update(&w->pressure, w->level);
	if (w->now_us < disk_pressure_due_us(&w->pressure))
		return;
	begin_measurement(w);
	end_measurement(w);
}

static void pass_seconds(struct world *w, uint64_t seconds)
{
	for (uint64_t i = 0; i < seconds * SECOND_US / TICK_US; i++)
		tick(w);
}

/* Returns what has fitted. */
static uint64_t take(struct world *w, uint64_t mib)
{
	const uint64_t bytes = min_u64(mib * MIB, w->level.free);

	w->level.free -= bytes;
	w->level.consumed += bytes;
	return bytes;
}

static void grow(struct world *w, uint32_t job, uint64_t bytes)
{
	w->jobs[job].size.apparent += bytes;
	w->jobs[job].size.exclusive += bytes;
}

static void job_writes(struct world *w, uint32_t job, uint64_t mib)
{
	grow(w, job, take(w, mib));
}

static void job_fills_disk(struct world *w, uint32_t job, uint64_t mib_per_tick)
{
	while (w->level.free > 0) {
		job_writes(w, job, mib_per_tick);
		tick(w);
	}
	pass_seconds(w, 3);
}

static void expect_actions(const struct world *w, enum shortage_action first,
			   enum shortage_action second)
{
	assert_int_equal(w->actions[0], first);
	assert_int_equal(w->actions[1], second);
}

static void a_short_job_is_not_measured_and_a_long_one_rarely(void **state)
{
	struct world w;

	(void)state;
	begin(&w, 50000, 1);
	for (uint32_t i = 0; i < 20; i++) {
		job_writes(&w, 0, 10);
		tick(&w);
	}
	assert_int_equal(w.measurement_count, 0);
	pass_seconds(&w, 3600);
	assert_in_range(w.measurement_count, 60, 70);
}

static void slow_measurements_take_a_hundredth_of_the_time(void **state)
{
	struct world w;

	(void)state;
	begin(&w, 50000, 1);
	begin_measurement(&w);
	w.now_us += 10 * SECOND_US;
	end_measurement(&w);
	assert_int_equal(disk_pressure_due_us(&w.pressure), w.now_us + 1000 * SECOND_US);
	take(&w, 49900);
	disk_pressure_update(&w.pressure, w.level);
	assert_int_equal(disk_pressure_due_us(&w.pressure), 0);
}

static void a_file_system_without_a_limit_is_never_low(void **state)
{
	struct disk_pressure p = {.resource = RESOURCE_INODES};

	(void)state;
	disk_pressure_update(&p, (struct disk_level){0});
	assert_int_equal(p.stage, DISK_HAS_ROOM);
	assert_int_equal(disk_pressure_due_us(&p), UINT64_MAX);
}

static void the_job_that_fills_the_disk_fails_at_any_speed(void **state)
{
	struct world w;

	(void)state;
	for (uint64_t rate = 1; rate <= 1000; rate++) {
		begin(&w, 1100, 2);
		job_writes(&w, 0, 100);
		job_fills_disk(&w, 1, rate);
		expect_actions(&w, SHORTAGE_WAIT, SHORTAGE_FAIL);
		assert_false(w.verdict.is_from_elsewhere);
	}
}

static void a_job_that_has_stopped_growing_is_safe_from_any_program(void **state)
{
	struct world w;

	(void)state;
	for (uint64_t left = 13; left < 1000; left += 7) {
		for (uint64_t rate = 1; rate <= 1000; rate *= 3) {
			begin(&w, 1000, 2);
			job_writes(&w, 0, 1000 - left);
			tick(&w);
			while (take(&w, rate) > 0) {
				grow(&w, 0, 4096);
				tick(&w);
			}
			pass_seconds(&w, 3);
			expect_actions(&w, SHORTAGE_WAIT, SHORTAGE_WAIT);
		}
	}
}

static void a_job_that_pauses_before_its_last_writes_fails(void **state)
{
	struct world w;

	(void)state;
	begin(&w, 1000, 2);
	job_writes(&w, 1, 985);
	pass_seconds(&w, 3);
	take(&w, 1);
	pass_seconds(&w, 3);
	job_fills_disk(&w, 1, 1);
	expect_actions(&w, SHORTAGE_WAIT, SHORTAGE_FAIL);
}

static void a_small_job_beside_a_large_one_is_queued_again(void **state)
{
	struct world w;

	(void)state;
	begin(&w, 1000, 2);
	job_writes(&w, 0, 940);
	pass_seconds(&w, 1);
	job_fills_disk(&w, 1, 1);
	expect_actions(&w, SHORTAGE_WAIT, SHORTAGE_REQUEUE);
}

static void one_loss_stops_one_job(void **state)
{
	struct world w;

	(void)state;
	begin(&w, 1000, 2);
	while (w.level.free > 0) {
		job_writes(&w, 0, 2);
		job_writes(&w, 1, 3);
		tick(&w);
	}
	pass_seconds(&w, 3);
	expect_actions(&w, SHORTAGE_WAIT, SHORTAGE_REQUEUE);
}

/* Every 200 ms each job writes 4 MiB, `spacing` ticks after the one before. The files of a stopped job go
 * at its next turn. */
static void write_in_bursts(struct world *w, uint32_t spacing)
{
	for (uint32_t burst = 0; burst < 25; burst++) {
		for (uint32_t i = 0; i < WORLD_JOBS; i++) {
			if (w->actions[i] != SHORTAGE_WAIT) {
				w->level.free += w->jobs[i].size.exclusive;
				w->jobs[i].size = (struct job_size){0};
				continue;
			}
			assert_true(w->level.free >= 4 * MIB);
			job_writes(w, i, 4);
			for (uint32_t k = 0; k < spacing; k++)
				tick(w);
		}
		for (uint32_t k = WORLD_JOBS * spacing; k < 20; k++)
			tick(w);
	}
}

static void jobs_that_write_in_bursts_are_queued_again_before_a_write_fails(void **state)
{
	struct world w;

	(void)state;
	for (uint64_t free_mib = 300; free_mib < 590; free_mib += 7) {
		for (uint32_t spacing = 0; spacing <= 3; spacing++) {
			begin(&w, free_mib, WORLD_JOBS);
			write_in_bursts(&w, spacing);
			for (uint32_t i = 0; i < WORLD_JOBS; i++)
				assert_int_not_equal(w.actions[i], SHORTAGE_FAIL);
		}
	}
}

static void a_slow_writer_is_not_stopped_early_for_one_that_runs_once(void **state)
{
	struct world w;

	(void)state;
	begin(&w, 1300, 3);
	w.jobs[0].runs_once = true;
	job_writes(&w, 2, 1000);
	pass_seconds(&w, 5);
	while (w.level.free > 50 * MIB) {
		job_writes(&w, 0, 3);
		job_writes(&w, 1, 1);
		tick(&w);
	}
	pass_seconds(&w, 3);
	expect_actions(&w, SHORTAGE_WAIT, SHORTAGE_WAIT);
}

static void a_lone_job_may_take_more_than_one_with_neighbours(void **state)
{
	struct world w;

	(void)state;
	begin(&w, 1000, 1);
	job_writes(&w, 0, 997);
	pass_seconds(&w, 3);
	assert_int_equal(w.actions[0], SHORTAGE_WAIT);
	assert_int_equal(w.verdict.filler, 0);
	job_fills_disk(&w, 0, 1);
	assert_int_equal(w.actions[0], SHORTAGE_FAIL);
}

/* As on a file system that shares or compresses blocks, and does not tell. */
static void growth_that_exceeds_the_loss_proves_nothing(void **state)
{
	struct world w;

	(void)state;
	begin(&w, 300, 2);
	grow(&w, 0, 900 * MIB);
	take(&w, 300);
	pass_seconds(&w, 3);
	expect_actions(&w, SHORTAGE_WAIT, SHORTAGE_WAIT);

	begin(&w, 300, 2);
	grow(&w, 0, 900 * MIB);
	job_fills_disk(&w, 1, 300);
	assert_int_equal(w.actions[0], SHORTAGE_WAIT);
	assert_int_not_equal(w.actions[1], SHORTAGE_WAIT);
}

static void an_input_whose_cached_copy_is_evicted_has_not_grown(void **state)
{
	struct world w;

	(void)state;
	begin(&w, 300, 2);
	w.jobs[0].size = (struct job_size){.apparent = 300 * MIB, .shared = 300 * MIB};
	pass_seconds(&w, 1);
	w.jobs[0].size = (struct job_size){.apparent = 300 * MIB, .exclusive = 300 * MIB};
	take(&w, 300);
	pass_seconds(&w, 3);
	expect_actions(&w, SHORTAGE_WAIT, SHORTAGE_WAIT);
	assert_true(w.verdict.is_from_elsewhere);
}

static void evicting_caches_does_not_hide_the_job_that_takes_their_room(void **state)
{
	struct world w;

	(void)state;
	begin(&w, 1000, 2);
	job_writes(&w, 1, 980);
	for (uint32_t i = 0; i < 500; i++) {
		w.level.free += 5 * MIB;
		tick(&w);
		job_writes(&w, 1, 5);
		tick(&w);
	}
	job_fills_disk(&w, 1, 1);
	expect_actions(&w, SHORTAGE_WAIT, SHORTAGE_FAIL);
}

static void the_files_of_earlier_steps_are_no_growth(void **state)
{
	struct world w;

	(void)state;
	begin(&w, 300, 2);
	w.jobs[0].shared_directory = (struct id){{1}};
	grow(&w, 0, 300 * MIB);
	take(&w, 300);
	pass_seconds(&w, 3);
	expect_actions(&w, SHORTAGE_WAIT, SHORTAGE_WAIT);
}

static void a_directory_that_steps_share_counts_once(void **state)
{
	struct world w;

	(void)state;
	begin(&w, 300, 2);
	w.jobs[0].shared_directory = w.jobs[1].shared_directory = (struct id){{1}};
	pass_seconds(&w, 1);
	grow(&w, 1, 300 * MIB);
	job_fills_disk(&w, 0, 300);
	assert_int_equal(w.actions[0] + w.actions[1], SHORTAGE_FAIL);
}

static void a_job_is_found_on_a_disk_that_something_else_has_left_low(void **state)
{
	struct world w;

	(void)state;
	begin(&w, 9000, 2);
	take(&w, 8900);
	pass_seconds(&w, 3);
	job_fills_disk(&w, 1, 1);
	expect_actions(&w, SHORTAGE_WAIT, SHORTAGE_FAIL);
}

/* The job is measured first, and the disk fills while the measurement goes on. */
static void the_cause_is_found_whenever_a_measurement_ends(void **state)
{
	struct world w;

	(void)state;
	for (uint64_t begins_at = 0; begins_at < 400; begins_at += 5) {
		for (uint64_t ends_at = 0; ends_at <= begins_at; ends_at += 5) {
			begin(&w, 1000, 2);
			job_writes(&w, 1, 1000 - begins_at);
			begin_measurement(&w);
			const uint64_t unseen = take(&w, begins_at - ends_at);

			end_measurement(&w);
			assert_false(w.verdict.is_from_elsewhere);
			grow(&w, 1, unseen);
			job_fills_disk(&w, 1, 1000);
			expect_actions(&w, SHORTAGE_WAIT, SHORTAGE_FAIL);
		}
	}
}

static void nobody_pays_for_a_job_that_has_ended(void **state)
{
	struct world w;

	(void)state;
	begin(&w, 1000, 2);
	job_writes(&w, 0, 50);
	job_writes(&w, 1, 950);
	w.jobs[1].holding = NULL;
	tick(&w);
	w.job_count = 1;
	pass_seconds(&w, 3);
	assert_int_equal(w.actions[0], SHORTAGE_WAIT);
	assert_false(w.verdict.is_from_elsewhere);
}

static void a_last_write_does_not_explain_what_a_program_has_taken(void **state)
{
	struct world w;

	(void)state;
	begin(&w, 1000, 2);
	while (w.level.free > 40 * MIB) {
		take(&w, 1);
		tick(&w);
	}
	job_fills_disk(&w, 0, 40);
	expect_actions(&w, SHORTAGE_WAIT, SHORTAGE_WAIT);
	assert_true(w.verdict.is_from_elsewhere);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_short_job_is_not_measured_and_a_long_one_rarely),
		cmocka_unit_test(slow_measurements_take_a_hundredth_of_the_time),
		cmocka_unit_test(a_file_system_without_a_limit_is_never_low),
		cmocka_unit_test(the_job_that_fills_the_disk_fails_at_any_speed),
		cmocka_unit_test(a_job_that_has_stopped_growing_is_safe_from_any_program),
		cmocka_unit_test(a_job_that_pauses_before_its_last_writes_fails),
		cmocka_unit_test(a_small_job_beside_a_large_one_is_queued_again),
		cmocka_unit_test(one_loss_stops_one_job),
		cmocka_unit_test(jobs_that_write_in_bursts_are_queued_again_before_a_write_fails),
		cmocka_unit_test(a_slow_writer_is_not_stopped_early_for_one_that_runs_once),
		cmocka_unit_test(a_lone_job_may_take_more_than_one_with_neighbours),
		cmocka_unit_test(growth_that_exceeds_the_loss_proves_nothing),
		cmocka_unit_test(an_input_whose_cached_copy_is_evicted_has_not_grown),
		cmocka_unit_test(evicting_caches_does_not_hide_the_job_that_takes_their_room),
		cmocka_unit_test(the_files_of_earlier_steps_are_no_growth),
		cmocka_unit_test(a_directory_that_steps_share_counts_once),
		cmocka_unit_test(a_job_is_found_on_a_disk_that_something_else_has_left_low),
		cmocka_unit_test(the_cause_is_found_whenever_a_measurement_ends),
		cmocka_unit_test(nobody_pays_for_a_job_that_has_ended),
		cmocka_unit_test(a_last_write_does_not_explain_what_a_program_has_taken),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
