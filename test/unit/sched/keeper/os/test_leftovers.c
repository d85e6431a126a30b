/* A new keeper kills the processes of its predecessor's jobs, whatever they are doing. */
#include <setjmp.h>
#include <signal.h>
#include <spawn.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cmocka.h>

#include "sched/worker/keeper/os/children.h"
#include "sched/worker/os/procfs.h"

#define ROUNDS 200u

/* posix_spawn() returns while the child may still show this process's environment. */
static void wait_for_variable(pid_t pid, const char *variable)
{
	char environment[4096];
	size_t len;

	do
		len = procfs_await_environment(pid, environment, sizeof(environment), 0);
	while (!procfs_environment_has(environment, len, variable));
}

static void a_process_is_found_during_exec(void **state)
{
	char script[] = "exec /bin/sh -c \"$0\" \"$0\"", node[32], variable[64];
	char *const argv[] = {"sh", "-c", script, script, NULL}, *const env[] = {variable, NULL};

	(void)state;
	snprintf(node, sizeof(node), "test-leftovers-%d", (int)getpid());
	snprintf(variable, sizeof(variable), "WITAN_NODE=%s", node);
	for (uint32_t i = 0; i < ROUNDS; i++) {
		pid_t pid;

		assert_int_equal(posix_spawn(&pid, "/bin/sh", NULL, NULL, argv, env), 0);
		wait_for_variable(pid, variable);
		const uint32_t killed = children_kill_leftovers(node, "");

		kill(pid, SIGKILL);
		assert_int_equal(waitpid(pid, NULL, 0), pid);
		assert_int_equal(killed, 1);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_process_is_found_during_exec),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
