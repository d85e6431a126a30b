#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "sched/worker/host_load.h"

static void what_is_no_such_file_changes_nothing(void **state)
{
	struct host_load l = {.busy_ticks = 1,
			      .total_ticks = 2,
			      .cpu_permille = 3,
			      .memory_permille = 4},
			 was = l;

	(void)state;
	host_load_update_cpu(&l, (struct bytes){0});
	host_load_update_cpu(&l, BYTES("cpu 1 2 3"));
	host_load_update_cpu(&l, BYTES("cpux"));
	host_load_update_memory(&l, (struct bytes){0});
	host_load_update_memory(&l, BYTES("MemTotal: 100 kB\n"));
	host_load_update_memory(&l, BYTES("MemTotal: 100 kB\nMemAvailable: 101 kB\n"));
	host_load_update_memory(&l, BYTES("MemTotal: 0 kB\nMemAvailable: 0 kB\n"));
	assert_memory_equal(&l, &was, sizeof(l));
}

static void processor_time_counts_since_the_last_look(void **state)
{
	struct host_load l = {0};

	(void)state;
	host_load_update_cpu(&l, BYTES("cpu  100 0 0 900 0 0 0 0 0 0\ncpu0 1 2"));
	assert_int_equal(host_load_permille(&l),
			 0); /* since the start of the machine: that says nothing */
	host_load_update_cpu(&l, BYTES("cpu  150 0 25 910 15 0 0 0 0 0\n"));
	assert_int_equal(l.cpu_permille, 750);
	host_load_update_cpu(&l, BYTES("cpu  150 0 25 910 15 0 0 0 0 0\n")); /* no time passed */
	assert_int_equal(l.cpu_permille, 750);
}

static void the_scarcer_of_both_is_told(void **state)
{
	struct host_load l = {.cpu_permille = 200};

	(void)state;
	host_load_update_memory(
		&l, BYTES("MemTotal:       1000 kB\nMemFree:  10 kB\nMemAvailable:   700 kB\n"));
	assert_int_equal(l.memory_permille, 300);
	assert_int_equal(host_load_permille(&l), 300);
	l.cpu_permille = 301;
	assert_int_equal(host_load_permille(&l), 301);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(what_is_no_such_file_changes_nothing),
		cmocka_unit_test(processor_time_counts_since_the_last_look),
		cmocka_unit_test(the_scarcer_of_both_is_told),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
