/* The keeper signals every process of a job, so the supervisor blocks all signals and forwards none. */
#include "sched/worker/supervisor/command.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/signalfd.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "core/base/minmax.h"
#include "core/os/clock.h"
#include "core/os/deadline_notice.h"
#include "core/os/fd.h"
#include "core/os/process.h"
#include "core/proto/rpc.h"
#include "sched/shared/proto/exec/slurm_job.h"
#include "sched/shared/proto/results/save_failure.h"
#include "sched/worker/image/id_filter.h"
#include "sched/worker/os/isolated_view.h"
#include "sched/worker/os/procfs.h"
#include "sched/worker/os/supervisor_status.h"
#include "sched/worker/report/report.h"
#include "sched/worker/supervisor/descendants.h"
#include "sched/worker/supervisor/job_check.h"
#include "sched/worker/supervisor/program.h"

/* If the preparation took long, the command still gets this time to install its handler. */
#define EARLIEST_WARNING_MS 1000u

struct command {
	const struct job_plan *plan;
	pid_t pid;
	int status;
	int signal_fd;
	const struct deadline_notice *notice; /* NULL if the job has no warning */
	uint64_t earliest_warning_ms;
	uint64_t warned_ms; /* when the last warning was sent; 0: never */
	bool has_exited, was_terminated;
	struct input_feed input;
	struct job_check check;
};

static uint64_t sigterm_us; /* a process has one attempt */

/* --- The command's process --- */

/* Appending loses nothing when attempts, steps or both streams share a file. */
static void redirect(int stream, const char *path)
{
	if (!path)
		return;
	AUTO_FD fd = open(path, O_WRONLY | O_CREAT | O_APPEND | O_NOCTTY, 0666);

	if (fd >= 0 && isolated_view_is_transient(path)) {
		report(TRANSIENT_OUTPUT_FORMAT, path);
		_exit(EXIT_RUN_FAILED);
	}
	if (fd < 0 || dup2(fd, stream) < 0) {
		report("cannot open the output file %s: %s%s", path, strerror(errno),
		       isolated_view_explain(errno));
		_exit(EXIT_RUN_FAILED);
	}
}

void command_exec(const struct job_plan *plan, struct attempt_image *image)
{
	redirect(STDOUT_FILENO, plan->stdout_path);
	redirect(STDERR_FILENO, plan->stderr_path);
	char **argv = image ? attempt_image_enter(image, plan->command) : plan->command;

	if (!argv)
		_exit(EXIT_RUN_FAILED);
	if (!image && slurm_role_of_argv((const char *const *)argv) == SLURM_ROLE_SUPERVISOR)
		supervisor_status_pass_on();
	program_exec(argv, image != NULL);
}

/* Returns when the parent has shut down its end of the socket pair `start`. */
static void set_up_child(const int start[2], int stdin_fd)
{
	sigset_t none;
	char byte;

	close(start[1]);
	(void)!read(start[0], &byte, 1);
	if (stdin_fd >= 0 && dup2(stdin_fd, STDIN_FILENO) < 0)
		_exit(EXIT_RUN_FAILED);
	sigemptyset(&none);
	sigprocmask(SIG_SETMASK, &none, NULL);
}

/* --- Its parent --- */

/* Sets errno on failure. */
static bool start_child(struct command *c, struct attempt_image *image, stdin_reader *read_stdin)
{
	int start[2];
	sigset_t signals;

	sigfillset(&signals);
	sigprocmask(SIG_SETMASK, &signals, NULL);
	sigaction(SIGCHLD, &(struct sigaction){.sa_flags = SA_NOCLDSTOP}, NULL);
	prctl(PR_SET_CHILD_SUBREAPER, 1);
	c->signal_fd = signalfd(-1, &signals, SFD_CLOEXEC | SFD_NONBLOCK);
	if (c->signal_fd < 0 || socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, start) != 0)
		return false;
	if (!input_feed_open(&c->input, c->plan, read_stdin))
		return false;
	c->pid = process_fork((struct fork_options){.death_signal = SIGKILL});
	if (c->pid < 0)
		return false;
	if (c->pid == 0) {
		set_up_child(start, c->input.read_fd);
		/* As in a job without a supervisor, so that `kill -USR1 -$$` passes the warning on. */
		if (!plan_has_later_steps(c->plan) && !isatty(STDIN_FILENO))
			(void)setpgid(0, 0);
		command_exec(c->plan, image);
	}
	/* It may have come before the fork. The child still blocks it, so it cannot get two. */
	if (sigpending(&signals) == 0 && sigismember(&signals, SIGTERM))
		kill(c->pid, SIGTERM);
	close(start[0]);
	input_feed_start(&c->input);
	shutdown(start[1], SHUT_WR);
	(void)!read(start[1], &(char){0}, 1); /* until its exec or exit */
	close(start[1]);
	if (image)
		attempt_image_keep_mounted(image, c->pid);
	close(STDIN_FILENO); /* its writer must notice when the command closes it */
	return true;
}

/* The keeper and the launcher are ancestors, unlike a script that runs `kill 0`. */
static bool is_ancestor(pid_t sender)
{
	struct procfs_process process = {.parent = getppid()};

	while (process.parent != sender)
		if (!procfs_read_process(process.parent, &process))
			return false;
	return true;
}

void command_expect_checkpoint(const struct job_plan *plan)
{
	if (plan->files.checkpoint)
		(void)!ftruncate(FILES_SAVE_FD, SAVE_FAILURE_KILLED);
}

static void read_signals(struct command *c)
{
	struct signalfd_siginfo info;

	while (read(c->signal_fd, &info, sizeof(info)) > 0)
		if (info.ssi_signo == SIGTERM && !c->was_terminated &&
		    is_ancestor((pid_t)info.ssi_pid)) {
			c->was_terminated = true;
			command_expect_checkpoint(c->plan);
			sigterm_us = clock_now_us();
		}
}

uint64_t command_sigterm_us(void)
{
	siginfo_t info;
	sigset_t sigterm;

	sigemptyset(&sigterm);
	sigaddset(&sigterm, SIGTERM);
	if (sigterm_us == 0 && sigtimedwait(&sigterm, &info, &(struct timespec){0}) == SIGTERM &&
	    is_ancestor(info.si_pid))
		sigterm_us = clock_now_us();
	return sigterm_us;
}

static void reap(struct command *c)
{
	int status;

	for (pid_t pid; (pid = waitpid(-1, &status, WNOHANG)) > 0;)
		if (pid == c->pid) {
			c->has_exited = true;
			c->status = status;
		} else {
			input_feed_note_exit(&c->input, pid, status);
			job_check_note_exit(&c->check, pid, status);
		}
}

/* The warning keeps its distance from the deadline. */
static uint64_t warning_time_ms(const struct command *c)
{
	const struct job_plan *plan = c->plan;
	const uint64_t deadline_ms = c->notice->deadline_ms;
	const uint64_t first_timeout_ms = c->notice->first_timeout_ms;

	if (deadline_ms == 0 || first_timeout_ms <= plan->warn_after_ms)
		return max_u64(plan->started_ms + plan->warn_after_ms, c->earliest_warning_ms);
	const uint64_t before_ms = first_timeout_ms - plan->warn_after_ms;

	return max_u64(deadline_ms, c->earliest_warning_ms + before_ms) - before_ms;
}

/* Returns the timeout for poll(). A job that is being stopped already is left to save its work. */
static int warn_command(struct command *c)
{
	if (!c->plan->warn_signal || c->was_terminated)
		return -1;
	const uint64_t now_ms = clock_now_us() / 1000, due_ms = warning_time_ms(c);

	if (deadline_warning_take(due_ms, now_ms, &c->warned_ms) &&
	    kill(c->pid, c->plan->warn_signal) != 0)
		report("cannot send the job's warning: %s", strerror(errno));
	return deadline_warning_wait_ms(due_ms, now_ms);
}

/* A job that is being stopped, or has had its warning, may be saving its work instead of serving. */
static void check_health(struct command *c)
{
	const bool is_warned = c->warned_ms != 0 && c->warned_ms >= warning_time_ms(c);

	job_check_set_paused(&c->check, c->has_exited || c->was_terminated || is_warned);
	job_check_turn(&c->check);
}

/* A shell reports its child's fatal signal as an exit code. */
static bool has_crashed(const struct command *c)
{
	if (WIFSIGNALED(c->status))
		return WTERMSIG(c->status) != c->plan->warn_signal;
	const int number = WEXITSTATUS(c->status) - 128;

	if (number == c->plan->warn_signal)
		return false;
	return number == SIGSEGV || number == SIGBUS || number == SIGABRT || number == SIGILL ||
	       number == SIGFPE || number == SIGKILL;
}

static enum stop_cause find_cause(const struct command *c)
{
	if (c->was_terminated || c->check.has_failed) /* the keeper's SIGTERM follows the latter */
		return STOP_TERMINATED;
	/* A crash, or a kill for its memory, may have left half a checkpoint. */
	if (has_crashed(c))
		return STOP_EXITED;
	if (c->warned_ms == 0)
		return STOP_EXITED;
	/* Many programs save their state on the signal, and exit with 0. */
	return c->status != 0 || c->plan->files.checkpoint ? STOP_WARNED : STOP_EXITED;
}

/* No process may see the end of that input, so the pipe stays open. */
static struct command_end fail_input(void)
{
	descendants_kill();
	return (struct command_end){.cause = STOP_INPUT_FAILED};
}

struct command_end command_run(const struct job_plan *plan, struct attempt_image *image,
			       stdin_reader *read_stdin)
{
	struct command c = {.plan = plan};
	const int switch_fd = image ? attempt_image_watch_switches(image) : -1;

	if (plan->warn_signal) /* otherwise the notice is for a supervisor that the command starts */
		c.notice = deadline_notice_take(DEADLINE_NOTICE_FD);
	if (!start_child(&c, image, read_stdin)) {
		report("cannot start the job's command: %s", strerror(errno));
		return (struct command_end){.status = W_EXITCODE(EXIT_RUN_FAILED, 0),
					    .cause = STOP_EXITED};
	}
	c.earliest_warning_ms =
		clock_now_us() / 1000 + min_u64(plan->warn_after_ms, EARLIEST_WARNING_MS);
	job_check_init(&c.check, plan, image);
	while (!c.has_exited) {
		int timeout_ms = warn_command(&c);
		struct pollfd fds[] = {input_feed_events(&c.input, &timeout_ms),
				       {.fd = c.signal_fd, .events = POLLIN},
				       {.fd = switch_fd, .events = POLLIN},
				       job_check_events(&c.check, &timeout_ms)};

		(void)poll(fds, 4, timeout_ms);
		if (fds[2].revents)
			id_filter_explain_switch(switch_fd);
		if (!input_feed_turn(&c.input, fds[0].revents))
			return fail_input();
		if (fds[1].revents) {
			read_signals(&c);
			reap(&c);
		}
		check_health(&c);
	}
	read_signals(&c); /* the SIGTERM that has just ended the command */
	if (!input_feed_finish(&c.input))
		return fail_input();
	fd_close(switch_fd); /* or a remaining process would wait for an answer */
	return (struct command_end){.status = c.status,
				    .cause = find_cause(&c),
				    .holds_input = c.input.state != INPUT_COMPLETE};
}
