/* Finding the job of an orphan, among many orphans and in deeply nested cgroups. */
#include <sched.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cmocka.h>

#include "core/os/process.h"
#include "sched/worker/keeper/os/usage_sampler.h"

#define ORPHANS      100u
#define EXIT_SKIPPED 77

static pid_t start_job_process(void)
{
	char program[] = "/bin/sleep", seconds[] = "60", marker[] = "WITAN_ATTEMPT=1";
	char *argv[] = {program, seconds, NULL}, *environment[] = {marker, NULL};
	const struct process_options options = {.argv = argv, .environment = environment};
	pid_t pid;

	assert_int_equal(process_spawn(&options, &pid), 0);
	return pid;
}

static void sampler_remembers_every_orphan(void **state)
{
	const struct process_tree tree = {.leader = start_job_process()};
	struct usage_sampler *sampler = usage_sampler_open();
	pid_t orphans[ORPHANS];
	uint32_t known = 0;

	(void)state;
	for (uint32_t i = 0; i < ORPHANS; i++)
		orphans[i] = start_job_process();
	struct usage_probe *probe = usage_sampler_add(sampler, &tree, &(struct memory_source){0});

	for (uint32_t round = 0; round < 100 && known < ORPHANS; round++) {
		usleep(100000);
		known = 0;
		for (uint32_t i = 0; i < ORPHANS; i++)
			known += usage_sampler_find_leader(sampler, orphans[i]) == tree.leader;
	}
	usage_sampler_remove(sampler, probe);
	usage_sampler_close(sampler);
	for (uint32_t i = 0; i < ORPHANS; i++)
		process_kill(orphans[i]);
	process_kill(tree.leader);
	assert_int_equal(known, ORPHANS);
}

/* A killed orphan stays while it waits for a file server, and its job's pids are reused meanwhile. */
static void later_job_with_the_same_pid_does_not_inherit_an_orphan(void **state)
{
	struct process_tree first = {.leader = INT32_MAX, .markers = {"WITAN_ATTEMPT=1"}};
	struct process_tree second = {.leader = INT32_MAX, .markers = {"WITAN_ATTEMPT=2"}};
	struct process_tree *trees[] = {&first, &second};
	struct procfs_process orphan;
	char environment[64];
	bool has_markers;

	(void)state;
	assert_true(procfs_read_process(start_job_process(), &orphan));
	(void)procfs_await_environment(orphan.pid, environment, sizeof(environment), UINT64_MAX);
	const struct process_tree *owner = process_trees_match(&trees[0], 1, &orphan, &has_markers);
	const struct process_tree *heir = process_trees_match(&trees[1], 1, &orphan, &has_markers);

	process_kill(orphan.pid);
	assert_ptr_equal(owner, &first);
	assert_null(heir);
	assert_true(has_markers);
}

/* Replaces /proc, so it runs in a child. Returns the exit code. */
static int match_after_long_lines(void)
{
	struct process_tree tree = {.leader = 5, .cgroup = "/sys/fs/cgroup/jobs/slot-1"};
	struct process_tree *trees = &tree;
	const struct procfs_process orphan = {.pid = 7};
	bool has_markers;

	if (unshare(CLONE_NEWNS) != 0 || mount("none", "/", NULL, MS_REC | MS_PRIVATE, NULL) != 0 ||
	    mount("none", "/proc", "tmpfs", 0, NULL) != 0)
		return EXIT_SKIPPED;
	(void)mkdir("/proc/7", 0700);
	FILE *file = fopen("/proc/7/cgroup", "we");

	if (!file)
		return 1;
	for (int id = 13; id > 0; id--)
		fprintf(file, "%d:name=h%d:/%0200d/%0200d\n", id, id, 0, 0);
	fputs("0::/jobs/slot-1\n", file);
	fclose(file);
	return process_trees_match(&trees, 1, &orphan, &has_markers) == &tree ? 0 : 1;
}

static void slot_is_found_at_the_end_of_a_long_cgroup_list(void **state)
{
	const pid_t pid = fork();

	(void)state;
	assert_true(pid >= 0);
	if (pid == 0)
		_exit(match_after_long_lines());
	const int status = process_wait(pid);

	if (WEXITSTATUS(status) == EXIT_SKIPPED)
		skip();
	assert_int_equal(status, 0);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(slot_is_found_at_the_end_of_a_long_cgroup_list),
		cmocka_unit_test(sampler_remembers_every_orphan),
		cmocka_unit_test(later_job_with_the_same_pid_does_not_inherit_an_orphan),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
