/* Scans that never end, of jobs that do, use a bounded number of threads and connections. */
#include <pthread.h>
#include <sched.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/mount.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include <cmocka.h>

#include "sched/worker/keeper/os/job_memory.h"

static uint32_t count_threads(void)
{
	struct procfs_process self;

	assert_true(procfs_read_process(getpid(), &self));
	return self.thread_count;
}

/* Returns whether the job's scan has ended. */
static bool run_launched_job(void)
{
	struct job_memory *memory = job_memory_open(&(struct memory_source){.supervisor = 2});
	const struct memory_sample sample =
		job_memory_measure(memory, &(struct procfs_snapshot){0}, memory, WALK_ALWAYS);

	job_memory_close(memory);
	return sample.scan_cpu_us > 0;
}

static void *run_job_in_thread(void *unused)
{
	(void)run_launched_job();
	return unused;
}

/* At once, because each waits for its scan. */
static void run_jobs_up_to_the_bound(void)
{
	pthread_t threads[ABANDONED_SCANS_MAX];

	for (uint32_t i = 0; i < ABANDONED_SCANS_MAX; i++)
		assert_int_equal(pthread_create(&threads[i], NULL, run_job_in_thread, NULL), 0);
	for (uint32_t i = 0; i < ABANDONED_SCANS_MAX; i++)
		pthread_join(threads[i], NULL);
}

static void silent_launcher_does_not_exhaust_the_threads(void **state)
{
	const struct sockaddr_un address = {.sun_family = AF_UNIX, .sun_path = LAUNCHER_SOCKET};
	struct rlimit descriptors;

	(void)state;
	if (unshare(CLONE_NEWNS) != 0 || mount("", "/", NULL, MS_REC | MS_PRIVATE, NULL) != 0 ||
	    mount("none", "/run", "tmpfs", 0, NULL) != 0)
		skip(); /* it takes root */
	assert_int_equal(getrlimit(RLIMIT_NOFILE, &descriptors), 0);
	descriptors.rlim_cur = descriptors.rlim_max;
	assert_int_equal(setrlimit(RLIMIT_NOFILE, &descriptors), 0);
	const int launcher = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);

	assert_int_equal(bind(launcher, (const struct sockaddr *)&address, sizeof(address)), 0);
	assert_int_equal(listen(launcher, 2 * ABANDONED_SCANS_MAX), 0);
	run_jobs_up_to_the_bound();
	const uint32_t thread_count = count_threads();

	assert_true(thread_count > ABANDONED_SCANS_MAX);
	for (uint32_t i = 0; i < 10; i++)
		assert_false(run_launched_job());
	assert_true(count_threads() <= thread_count);

	close(launcher);
	for (uint32_t i = 0; !run_launched_job(); i++) {
		assert_true(i < 1000);
		usleep(10000);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(silent_launcher_does_not_exhaust_the_threads),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
