/* The processes that a sample of a job's usage finds in the real /proc. */
#include <pthread.h>
#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cmocka.h>

#include "sched/worker/os/process_tree.h"

static int ready[2];

static void *fork_and_pause(void *unused)
{
	const pid_t leader = getpid();

	if (fork() == 0 && write(STDOUT_FILENO, &leader, sizeof(leader)) < 0)
		_exit(1);
	pause();
	return unused;
}

/* Leaves an orphan, a child of a second thread, and `extra` children of the main thread. */
[[noreturn]] static void run_job(uint32_t extra)
{
	pthread_t thread;

	setsid();
	if (fork() == 0) {
		if (fork() == 0)
			pause();
		_exit(0);
	}
	wait(NULL);
	for (uint32_t i = 0; i < extra; i++)
		if (fork() == 0)
			_exit(pause());
	pthread_create(&thread, NULL, fork_and_pause, NULL);
	_exit(pause());
}

/* Like the keeper's spawn threads, it stays the job's parent. */
static void *spawn_job(void *extra)
{
	char count[16];

	snprintf(count, sizeof(count), "%u", *(const uint32_t *)extra);
	const pid_t pid = fork();

	if (pid == 0) { /* the child of a threaded process may start threads only after exec */
		dup2(ready[1], STDOUT_FILENO);
		_exit(execl("/proc/self/exe", "job", count, (char *)NULL));
	}
	waitpid(pid, NULL, 0);
	return NULL;
}

/* Checks that each of the job's processes is found once. Returns whether init was read too. */
static bool sample_job(uint32_t extra)
{
	struct process_tree tree = {0}, *trees = &tree;
	struct procfs_snapshot processes;
	uint32_t marked = 0;
	pthread_t spawner;
	pid_t first;

	assert_int_equal(prctl(PR_SET_CHILD_SUBREAPER, 1), 0);
	assert_int_equal(pipe(ready), 0);
	assert_int_equal(pthread_create(&spawner, NULL, spawn_job, &extra), 0);
	assert_int_equal(read(ready[0], &first, sizeof(first)), sizeof(first));
	tree.leader = first;
	process_trees_sample(&trees, 1, &processes);
	kill(-first, SIGKILL);
	pthread_join(spawner, NULL);
	while (wait(NULL) > 0)
		continue;
	for (uint32_t i = 0; i < processes.count; i++)
		marked += processes.items[i].mark == &tree;
	const bool has_init = procfs_find(&processes, 1) != NULL;

	procfs_snapshot_fini(&processes);
	assert_int_equal(marked, 3 + extra);
	return has_init;
}

static void sample_reads_only_the_job(void **state)
{
	(void)state;
	assert_int_equal(sample_job(2), access("/proc/thread-self/children", F_OK) != 0);
}

static void large_job_is_sampled_whole(void **state)
{
	(void)state;
	(void)sample_job(300);
}

int main(int argc, char **argv)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(sample_reads_only_the_job),
		cmocka_unit_test(large_job_is_sampled_whole),
	};

	if (argc == 2)
		run_job((uint32_t)strtoul(argv[1], NULL, 10));
	return cmocka_run_group_tests(tests, NULL, NULL);
}
