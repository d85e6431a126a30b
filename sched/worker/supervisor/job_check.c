/* A run is a child of the supervisor, like the command, so it has the same account, limits and view. */
#include "sched/worker/supervisor/job_check.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include "core/base/must.h"
#include "core/os/clock.h"
#include "core/os/fd.h"
#include "core/os/linux_compat.h"
#include "core/os/process.h"
#include "core/proto/rpc.h"
#include "sched/shared/proto/exec/supervision.h"
#include "sched/worker/os/supervisor_status.h"
#include "sched/worker/report/report.h"
#include "sched/worker/supervisor/descendants.h"
#include "sched/worker/supervisor/program.h"

#define SHELL        "/bin/sh"
#define SHELL_SYNTAX "|&;<>()$`\\\"'*?[#~\n"
/* A check can hang in the kernel, as on a dead file server. Its runner then goes on alone. */
#define RUNNER_EXIT_MS 1000
#define READ_SIZE      (64u << 10)
#define LAST_READS_MAX 16u /* empty the largest pipe that a user can make */

/* --- The check's process --- */

/* Many images have one program and no shell, and a check such as `/server --ping` needs none. */
[[noreturn]] static void exec_without_shell(const char *check)
{
	char *argv[JOB_CHECK_MAX + 1] = {0};
	char *rest = must_strndup(check, strnlen(check, JOB_CHECK_MAX));
	size_t count = 0;

	for (char *word; (word = strsep(&rest, " \t"));)
		if (word[0])
			argv[count++] = word;
	if (count > 0 && !strpbrk(check, SHELL_SYNTAX))
		program_exec(argv, true);
	report("the image has no " SHELL ", so the check can only be a program and its arguments, "
	       "without quotes or variables");
	_exit(127);
}

[[noreturn]] static void exec_check(const struct job_check *check, int output_fd)
{
	const struct job_plan *plan = check->plan;
	const int null_fd = fd_move_up(open("/dev/null", O_RDONLY), STDERR_FILENO + 1);
	sigset_t none;

	if (dup2(output_fd, STDOUT_FILENO) < 0 || dup2(output_fd, STDERR_FILENO) < 0 ||
	    dup2(null_fd, STDIN_FILENO) < 0)
		_exit(EXIT_RUN_FAILED);
	(void)setpgid(0, 0); /* its `kill 0` must not reach the job */
	if (check->image) {
		(void)fchmod(output_fd, 0666); /* for /dev/stdout, as another user of the image */
		if (!attempt_image_enter_beside(check->image, plan->command))
			_exit(EXIT_RUN_FAILED);
	}
	prctl(PR_SET_PDEATHSIG, SIGKILL);
	sigemptyset(&none);
	sigprocmask(SIG_SETMASK, &none, NULL);
	if (check->image && access(SHELL, F_OK) != 0)
		exec_without_shell(plan->check);
	program_exec((char *const *)(const char *const[]){SHELL, "-c", plan->check, NULL},
		     check->image != NULL);
}

/* --- The runner --- */

/* Returns the exit code, as a shell would. SIGTERM ends the wait. */
static int await_check(pid_t check_pid)
{
	sigset_t signals;
	int status;

	sigemptyset(&signals);
	sigaddset(&signals, SIGCHLD);
	sigaddset(&signals, SIGTERM);
	while (sigwaitinfo(&signals, NULL) != SIGTERM)
		for (pid_t pid; (pid = waitpid(-1, &status, WNOHANG)) > 0;)
			if (pid == check_pid)
				return process_exit_code(status);
	return 128 + SIGTERM;
}

[[noreturn]] static void become_runner(const struct job_check *check, int output_fd)
{
	prctl(PR_SET_NAME, "witan-check");
	prctl(PR_SET_CHILD_SUBREAPER, 1);
	const pid_t pid = process_fork((struct fork_options){0});

	if (pid == 0)
		exec_check(check, output_fd);
	if (pid < 0) {
		dprintf(output_fd, "witan: cannot start it: %s\n", strerror(errno));
		_exit(EXIT_RUN_FAILED);
	}
	/* While it held the pipe to the command's input, that input could not end. */
	(void)syscall(SYS_close_range, 0u, ~0u, 0u);
	const int code = await_check(pid);

	descendants_kill();
	_exit(code);
}

/* --- The supervisor --- */

static uint64_t now_ms(void)
{
	return clock_now_us() / 1000;
}

void job_check_init(struct job_check *check, const struct job_plan *plan,
		    struct attempt_image *image)
{
	*check = (struct job_check){
		.plan = plan, .image = image, .command_started_ms = now_ms(), .output_fd = -1};
	check->began_ms = check->command_started_ms;
}

static bool is_active(const struct job_check *check)
{
	return check->plan->check && !check->is_paused && !check->has_failed;
}

static uint64_t due_ms(const struct job_check *check)
{
	return check->began_ms + (check->runner != 0 ? CHECK_TIMEOUT_MS : CHECK_INTERVAL_MS);
}

struct pollfd job_check_events(const struct job_check *check, int *timeout_ms)
{
	if (!is_active(check))
		return (struct pollfd){.fd = -1};
	const uint64_t now = now_ms();
	const int wait_ms = now < due_ms(check) ? (int)(due_ms(check) - now) : 0;

	if (*timeout_ms < 0 || wait_ms < *timeout_ms)
		*timeout_ms = wait_ms;
	return (struct pollfd){.fd = check->output_fd, .events = POLLIN};
}

void job_check_note_exit(struct job_check *check, pid_t pid, int status)
{
	if (pid != check->runner)
		return;
	check->has_runner_exited = true;
	check->runner_status = status;
}

/* Sets errno on failure. */
static bool start_run(struct job_check *check)
{
	int ends[2];

	check->began_ms = now_ms();
	check->line = (struct check_line){0};
	if (pipe2(ends, O_CLOEXEC) != 0)
		return false;
	AUTO_FD write_fd = ends[1];
	const pid_t pid = process_fork((struct fork_options){.death_signal = SIGTERM});

	if (pid == 0)
		become_runner(check, write_fd);
	if (pid < 0) {
		fd_close(ends[0]);
		return false;
	}
	(void)fcntl(ends[0], F_SETFL, O_NONBLOCK);
	check->runner = pid;
	check->output_fd = ends[0];
	return true;
}

static void close_output(struct job_check *check)
{
	fd_close(check->output_fd);
	check->output_fd = -1;
}

/* Returns whether there may be more now. */
static bool read_output(struct job_check *check)
{
	static uint8_t data[READ_SIZE];

	if (check->output_fd < 0)
		return false;
	const ssize_t len = read(check->output_fd, data, sizeof(data));

	if (len > 0)
		check_line_feed(&check->line, bytes_of(data, (size_t)len));
	if (len == 0)
		close_output(check);
	return len > 0;
}

/* It is reaped like an orphan. */
static void stop_runner(pid_t runner)
{
	AUTO_FD pid_fd = (int)syscall(SYS_pidfd_open, runner, 0);

	kill(runner, SIGTERM);
	kill(runner, SIGCONT);
	(void)poll(&(struct pollfd){.fd = pid_fd, .events = POLLIN}, 1, RUNNER_EXIT_MS);
}

static void end_run(struct job_check *check)
{
	if (!check->has_runner_exited)
		stop_runner(check->runner);
	for (uint32_t i = 0; i < LAST_READS_MAX; i++)
		if (!read_output(check))
			break;
	close_output(check);
	check->runner = 0;
	check->has_runner_exited = false;
}

/* `outcome` completes "the last run". */
static void count_run(struct job_check *check, bool has_passed, const char *outcome)
{
	if (!check_tally_add(&check->tally, has_passed,
			     check->began_ms - check->command_started_ms))
		return;
	check->has_failed = true;
	/* Before the message, which can block, and which wakes a keeper that has no watch. */
	supervisor_status_set_progress(COMMAND_UNHEALTHY);
	report("stopping the job, because its check has failed %u times in a row; the last run "
	       "%s%s%s",
	       CHECK_FAILURES_MAX, outcome, check->line.len > 0 ? ": " : "", check->line.text);
}

static void finish_run(struct job_check *check)
{
	const bool has_exited = check->has_runner_exited;
	const int status = check->runner_status;
	char outcome[48];

	end_run(check);
	if (!has_exited)
		snprintf(outcome, sizeof(outcome), "took more than %us", CHECK_TIMEOUT_MS / 1000);
	else if (WIFSIGNALED(status))
		snprintf(outcome, sizeof(outcome), "was killed by signal %d", WTERMSIG(status));
	else
		snprintf(outcome, sizeof(outcome), "ended with code %d", WEXITSTATUS(status));
	count_run(check, has_exited && status == 0, outcome);
}

void job_check_turn(struct job_check *check)
{
	if (!is_active(check))
		return;
	(void)read_output(check);
	if (!check->has_runner_exited && now_ms() < due_ms(check))
		return;
	if (check->runner != 0) {
		finish_run(check);
	} else if (!start_run(check)) {
		check_line_feed(&check->line, bytes_str(strerror(errno)));
		count_run(check, false, "could not start");
	}
}

void job_check_set_paused(struct job_check *check, bool is_paused)
{
	check->is_paused = is_paused;
	if (!is_paused)
		return;
	check->tally.failures = 0;
	if (check->runner != 0)
		end_run(check);
}
