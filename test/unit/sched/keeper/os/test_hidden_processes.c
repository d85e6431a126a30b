/* Samples of a job's usage where /proc is mounted with hidepid. The test has its own PID and mount
 * namespaces, so the job's processes end with it. */
#include <linux/capability.h>
#include <sched.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/mount.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cmocka.h>

#include "sched/worker/os/process_tree.h"

/* Exit codes, because cmocka's assertions do not work in a child process. */
enum outcome { FOUND, MISSED, NOT_HIDDEN, SETUP_FAILED, UNSUPPORTED };

struct job_pids {
	pid_t hidden, descendant;
};

static void require(bool succeeded)
{
	if (!succeeded)
		_exit(SETUP_FAILED);
}

static enum outcome run_in_child(enum outcome (*run)(void))
{
	const pid_t pid = fork();
	int status;

	if (pid == 0)
		_exit((int)run());
	if (pid < 0 || waitpid(pid, &status, 0) != pid || !WIFEXITED(status))
		return SETUP_FAILED;
	return (enum outcome)WEXITSTATUS(status);
}

/* Returns only in the child. The parent stays alive, so that the child is not adopted. */
static void continue_in_child(void)
{
	const pid_t pid = fork();

	require(pid >= 0);
	if (pid > 0)
		_exit(pause());
}

/* A chain of three processes. The middle one is not dumpable, like a setuid program. */
[[noreturn]] static void run_job(int ready_fd)
{
	require(setsid() > 0);
	continue_in_child();
	require(prctl(PR_SET_DUMPABLE, 0) == 0);
	continue_in_child();
	require(prctl(PR_SET_DUMPABLE, 1) == 0);
	const struct job_pids pids = {.hidden = getppid(), .descendant = getpid()};

	require(write(ready_fd, &pids, sizeof(pids)) == sizeof(pids));
	_exit(pause());
}

static enum outcome sample_job(void)
{
	struct process_tree tree = {0}, *trees = &tree;
	struct procfs_snapshot processes;
	struct job_pids pids;
	int ready[2];

	require(pipe(ready) == 0);
	tree.leader = fork();
	require(tree.leader >= 0);
	if (tree.leader == 0)
		run_job(ready[1]);
	require(read(ready[0], &pids, sizeof(pids)) == sizeof(pids));
	process_trees_sample(&trees, 1, &processes);
	if (procfs_find(&processes, pids.hidden))
		return NOT_HIDDEN;
	const struct procfs_process *descendant = procfs_find(&processes, pids.descendant);

	return descendant && descendant->mark == &tree ? FOUND : MISSED;
}

static enum outcome sample_with_hidepid(void)
{
	struct __user_cap_header_struct header = {.version = _LINUX_CAPABILITY_VERSION_3};
	const struct __user_cap_data_struct none[_LINUX_CAPABILITY_U32S_3] = {0};

	/* The other modes of hidepid exempt the group root. */
	if (mount("proc", "/proc", "proc", 0, "hidepid=ptraceable") != 0)
		return UNSUPPORTED;
	require(syscall(SYS_capset, &header, none) == 0);
	return sample_job();
}

static enum outcome sample_in_namespaces(void)
{
	const int flags = CLONE_NEWPID | CLONE_NEWNS;

	if (unshare(geteuid() == 0 ? flags : flags | CLONE_NEWUSER) != 0)
		return UNSUPPORTED;
	if (mount(NULL, "/", NULL, MS_REC | MS_PRIVATE, NULL) != 0)
		return UNSUPPORTED;
	return run_in_child(sample_with_hidepid);
}

static void descendant_of_a_hidden_process_is_sampled(void **state)
{
	const enum outcome outcome = run_in_child(sample_in_namespaces);

	(void)state;
	if (outcome == UNSUPPORTED)
		skip();
	assert_int_equal(outcome, FOUND);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(descendant_of_a_hidden_process_is_sampled),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
