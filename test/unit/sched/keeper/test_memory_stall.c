/* When a shortage of memory counts as a stall that the jobs have caused. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "sched/worker/keeper/memory_stall.h"

/* Amounts are in MiB. */
struct worker {
	struct memory_stall stall;
	struct memory_stall_sample sample;
	uint64_t now_us;
};

static void pass_seconds(struct worker *w, uint32_t seconds, uint64_t faults_per_second)
{
	for (uint32_t i = 0; i < seconds; i++) {
		w->now_us += 1000000;
		w->sample.major_faults += faults_per_second;
		memory_stall_observe(&w->stall, w->sample, w->now_us);
	}
}

static struct worker at_the_margin(void)
{
	struct worker w = {.sample = {.free = 25, .margin = 25, .held = 350}};

	pass_seconds(&w, 1, 0);
	return w;
}

static void grow_job(struct worker *w, uint64_t amount)
{
	w->sample.held += amount;
	w->sample.free -= amount;
}

static void a_job_that_takes_the_rest_stalls_the_worker(void **state)
{
	struct worker w = at_the_margin();

	(void)state;
	grow_job(&w, 24);
	pass_seconds(&w, 3, 100);
	assert_false(w.stall.is_stalled);
	pass_seconds(&w, 1, 100);
	assert_true(w.stall.is_stalled);
	w.sample.free += 10;
	pass_seconds(&w, 1, 100);
	assert_false(w.stall.is_stalled);
}

static void a_burst_of_faults_is_no_stall(void **state)
{
	struct worker w = at_the_margin();

	(void)state;
	grow_job(&w, 24);
	for (uint32_t i = 0; i < 10; i++) {
		pass_seconds(&w, 5, 0);
		pass_seconds(&w, 2, 1000);
		assert_false(w.stall.is_stalled);
	}
}

static void a_leak_after_another_programs_growth_is_seen(void **state)
{
	struct worker w = at_the_margin();

	(void)state;
	w.sample.free -= 12;
	pass_seconds(&w, 600, 0);
	grow_job(&w, 10);
	pass_seconds(&w, 4, 100);
	assert_true(w.stall.is_stalled);
}

static void a_tight_fit_without_faults_is_no_stall(void **state)
{
	struct worker w = at_the_margin();

	(void)state;
	grow_job(&w, 24);
	pass_seconds(&w, 600, 1);
	assert_false(w.stall.is_stalled);
}

static void faults_with_room_to_spare_are_no_stall(void **state)
{
	struct worker w = at_the_margin();

	(void)state;
	grow_job(&w, 10);
	pass_seconds(&w, 600, 100);
	assert_false(w.stall.is_stalled);
}

static void another_program_that_takes_the_rest_blames_no_job(void **state)
{
	struct worker w = at_the_margin();

	(void)state;
	grow_job(&w, 10);
	pass_seconds(&w, 600, 0);
	w.sample.free -= 12;
	pass_seconds(&w, 600, 100);
	assert_false(w.stall.is_stalled);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_job_that_takes_the_rest_stalls_the_worker),
		cmocka_unit_test(a_burst_of_faults_is_no_stall),
		cmocka_unit_test(a_leak_after_another_programs_growth_is_seen),
		cmocka_unit_test(a_tight_fit_without_faults_is_no_stall),
		cmocka_unit_test(faults_with_room_to_spare_are_no_stall),
		cmocka_unit_test(another_program_that_takes_the_rest_blames_no_job),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
