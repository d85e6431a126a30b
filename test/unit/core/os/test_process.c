#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <errno.h>
#include <signal.h>
#include <sys/wait.h>
#include <unistd.h>

#include "core/os/process.h"

#define SHELL(script) ((char *[]){"/bin/sh", "-c", script, NULL})

static int run(struct process_options options)
{
	pid_t pid;

	assert_int_equal(process_spawn(&options, &pid), 0);
	return process_wait(pid);
}

static void passes_the_environment_and_returns_the_status(void **state)
{
	(void)state;
	const int status = run((struct process_options){.argv = SHELL("exit $CODE"),
							.environment = (char *[]){"CODE=7", NULL}});

	assert_true(WIFEXITED(status));
	assert_int_equal(WEXITSTATUS(status), 7);
}

static void reports_a_missing_program(void **state)
{
	const struct process_options options = {.argv = SHELL("true"), .program = "/nonexistent"};
	pid_t pid;

	(void)state;
	assert_int_equal(process_spawn(&options, &pid), ENOENT);
	assert_int_equal(process_spawn_connected(options, &pid), -ENOENT);
}

static void connects_standard_input_before_other_descriptors(void **state)
{
	const struct process_options options = {.argv = (char *[]){"/bin/cat", NULL},
						.fds = {{STDIN_FILENO, STDOUT_FILENO}},
						.fd_count = 1,
						.own_process_group = true};
	char echo = 0;
	pid_t pid;
	const int fd = process_spawn_connected(options, &pid);

	(void)state;
	assert_true(fd >= 0);
	assert_int_equal(write(fd, "x", 1), 1);
	assert_int_equal(read(fd, &echo, 1), 1);
	assert_int_equal(echo, 'x');
	assert_int_equal(getpgid(pid), pid);
	assert_int_equal(WTERMSIG(process_kill(pid)), SIGKILL);
	close(fd);
}

static void blocks_sigint_on_request(void **state)
{
	(void)state;
	(void)signal(SIGINT, SIG_DFL); /* a shell starts background commands with it ignored */
	for (int block = 0; block <= 1; block++) {
		const struct process_options options = {.argv = (char *[]){"/bin/cat", NULL},
							.block_sigint = block};
		pid_t pid;
		const int fd = process_spawn_connected(options, &pid);

		assert_true(fd >= 0);
		kill(pid, SIGINT);
		close(fd);
		assert_int_equal(WTERMSIG(process_wait(pid)), block ? 0 : SIGINT);
	}
}

static void a_child_gets_its_session_and_open_signals(void **)
{
	sigset_t blocked, saved;

	sigemptyset(&blocked);
	sigaddset(&blocked, SIGUSR1);
	sigprocmask(SIG_BLOCK, &blocked, &saved);
	const pid_t pid = process_fork(
		(struct fork_options){.group = PROCESS_OWN_SESSION, .unblocks_signals = true});

	if (pid == 0) {
		if (getsid(0) == getpid())
			raise(SIGUSR1);
		_exit(0);
	}
	sigprocmask(SIG_SETMASK, &saved, NULL);
	assert_int_equal(process_exit_code(process_wait(pid)), 128 + SIGUSR1);
}

static void a_child_does_not_outlive_its_parent(void **)
{
	int ends[2];
	char byte;

	assert_int_equal(pipe(ends), 0);
	const pid_t parent = process_fork((struct fork_options){0});

	if (parent == 0) {
		if (process_fork((struct fork_options){.death_signal = SIGKILL}) == 0) {
			sleep(5);
			(void)!write(ends[1], "x", 1);
		}
		_exit(0);
	}
	close(ends[1]);
	assert_int_equal(process_wait(parent), 0);
	assert_int_equal(read(ends[0], &byte, 1), 0);
	close(ends[0]);
}

/* Returns the exit code. The child inherits the disposition of SIGTERM. */
static int terminate_child(sighandler_t on_term, uint32_t grace_ms)
{
	const sighandler_t saved = signal(SIGTERM, on_term);
	const pid_t pid = process_fork((struct fork_options){.group = PROCESS_OWN_GROUP});

	if (pid == 0) {
		pause();
		_exit(0);
	}
	signal(SIGTERM, saved);
	assert_false(process_exits_within(pid, 5));
	return process_exit_code(process_terminate_group(pid, grace_ms));
}

static void sigkill_follows_only_if_sigterm_is_not_enough(void **)
{
	assert_int_equal(terminate_child(SIG_DFL, 60000), 128 + SIGTERM);
	assert_int_equal(terminate_child(SIG_IGN, 10), 128 + SIGKILL);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(passes_the_environment_and_returns_the_status),
		cmocka_unit_test(reports_a_missing_program),
		cmocka_unit_test(connects_standard_input_before_other_descriptors),
		cmocka_unit_test(blocks_sigint_on_request),
		cmocka_unit_test(a_child_gets_its_session_and_open_signals),
		cmocka_unit_test(a_child_does_not_outlive_its_parent),
		cmocka_unit_test(sigkill_follows_only_if_sigterm_is_not_enough),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
