/* Killing a cgroup before Linux 5.14, with a directory that stands in for it. */
#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cmocka.h>

#include "sched/worker/os/cgroup.h"

enum { MEMBERS = 2, MEMBER_LIFETIME_S = 20 };

static pid_t start_detached_process(void)
{
	const pid_t pid = fork();

	assert_true(pid >= 0);
	if (pid == 0) {
		setsid();
		sleep(MEMBER_LIFETIME_S);
		_exit(0);
	}
	return pid;
}

static void write_file(const char *name, const char *text)
{
	FILE *file = fopen(name, "we");

	assert_non_null(file);
	fputs(text, file);
	assert_int_equal(fclose(file), 0);
}

static void members_are_killed_without_cgroup_kill(void **state)
{
	char cgroup[] = "/tmp/witan-cgroup-XXXXXX", procs[64];
	const pid_t members[MEMBERS] = {start_detached_process(), start_detached_process()};

	(void)state;
	assert_non_null(mkdtemp(cgroup));
	assert_int_equal(chdir(cgroup), 0);
	snprintf(procs, sizeof(procs), "%d\n%d\n", (int)members[0], (int)members[1]);
	write_file("cgroup.procs", procs);
	write_file("cgroup.events", "populated 1\nfrozen 0\n");

	cgroup_kill(cgroup);

	unlink("cgroup.procs");
	unlink("cgroup.events");
	rmdir(cgroup);
	for (int i = 0; i < MEMBERS; i++) {
		int status;

		assert_int_equal(waitpid(members[i], &status, 0), members[i]);
		assert_true(WIFSIGNALED(status) && WTERMSIG(status) == SIGKILL);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(members_are_killed_without_cgroup_kill)};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
