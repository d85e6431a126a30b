/* The file monitor blames the disk only for the disk's own delays. */
#include "test/unit/net/world_uv.h"

#include <pthread.h>

#include "net/uv/file_monitor.h"

/* No thread can be created with a stack that exceeds the address space. */
static void set_default_stack(size_t size)
{
	pthread_attr_t attr;

	assert_int_equal(pthread_attr_init(&attr), 0);
	assert_int_equal(pthread_attr_setstacksize(&attr, size), 0);
	assert_int_equal(pthread_setattr_default_np(&attr), 0);
	pthread_attr_destroy(&attr);
}

static void lack_of_threads_only_delays_a_measurement(void **state)
{
	static struct config config;
	struct world *w = world_open();
	const struct loop_options options = {.root = "/", .config = &config};
	struct host_status status = {0};
	struct file_monitor monitor = {
		.pool = blocking_pool_open(&w->loop), .options = &options, .status = &status};

	(void)state;
	set_default_stack(SIZE_MAX / 2);
	for (int second = 0; second < 60; second++)
		file_monitor_tick(&monitor);
	set_default_stack(8u << 20);
	assert_null(status.disk.failure);
	file_monitor_tick(&monitor);
	while (monitor.config_stamp == 0)
		uv_run(&w->loop, UV_RUN_ONCE);
	blocking_pool_close(monitor.pool);
	world_close(w);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(lack_of_threads_only_delays_a_measurement),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
