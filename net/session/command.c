/* Starts, signals and reaps the command of a session. */
#include "net/session/command.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/ioctl.h>
#include <sys/wait.h>
#include <termios.h>
#include <unistd.h>

#include "core/os/fd.h"
#include "core/os/process.h"
#include "core/proto/rpc.h"
#include "net/session/job_signal.h"
#include "net/session/slurm_context.h"
#include "sched/worker/os/interpreter.h"
#include "sched/worker/os/loader_variables.h"
#include "sched/worker/os/process_tree.h"

#define HANG_UP_GRACE_MS 5000
#define HANG_UP_POLL_MS  10
#define GUARD_HIGH_FD    64 /* above the command's pipes or terminal */

/* The guard is a pipe that only the helper has open. When one end closes, the other sends SIGKILL to
 * its owner. The kernel closes a dead process's descriptors in ascending or descending order, so one
 * end has to be below the command's input, and one above it. */
static bool open_guard(int fds[2])
{
	if (pipe2(fds, O_CLOEXEC) != 0)
		return false;
	fds[1] = fd_move_up(fds[1], GUARD_HIGH_FD);
	for (int i = 0; i < 2; i++)
		if (fds[i] < 0 || fcntl(fds[i], F_SETSIG, SIGKILL) != 0 ||
		    fcntl(fds[i], F_SETFL, O_ASYNC) != 0)
			return false;
	return true;
}

/* With `group` 0, the guard kills nothing. */
static void set_guarded_group(const struct session_command *command, pid_t group)
{
	for (int i = 0; i < 2; i++)
		(void)fcntl(command->guard_fds[i], F_SETOWN, -group);
}

[[noreturn]] static void exec_command(const struct session_command *command, const int fds[3])
{
	char **argv = command->argv;
	struct interpreter_fault fault;

	if (dup2(fds[0], 0) < 0 || dup2(fds[1], 1) < 0 || dup2(fds[2], 2) < 0 ||
	    (command->has_terminal && ioctl(0, TIOCSCTTY, 0) != 0))
		_exit(EXIT_RUN_FAILED);
	set_guarded_group(command, getpid());
	signal(SIGPIPE, SIG_DFL);
	if (command->signalled_leader)
		_exit(job_signal_send(command->signalled_leader, argv));
	loader_variables_restore(argv[0]);
	slurm_context_enter(argv[0]);
	execvp(argv[0], argv);
	const int errnum = errno;

	fprintf(stderr, "witan: %s: %s\n", argv[0],
		interpreter_find_fault(argv[0], getenv("PATH"), &fault)
			? interpreter_describe(&fault).s
			: strerror(errnum));
	_exit(errnum == ENOENT ? 127 : 126);
}

static void resize(int fd, uint32_t size)
{
	const struct winsize window = {.ws_row = (uint16_t)(size >> 16), .ws_col = (uint16_t)size};

	(void)ioctl(fd, TIOCSWINSZ, &window);
}

/* These two add the channels, and store the command's descriptors in `fds`. */
static bool open_terminal(struct channels *channels, const struct record *start, int fds[3])
{
	const int master = posix_openpt(O_RDWR | O_NOCTTY | O_CLOEXEC | O_NONBLOCK);
	struct termios modes;

	/* Both ends stay open until we exit. A command may close its own and open /dev/tty again. */
	if (master < 0 || unlockpt(master) != 0 ||
	    !channels_add_duplex(channels, CHANNEL_STDIO, CHANNEL_PTY,
				 fcntl(master, F_DUPFD_CLOEXEC, 0)))
		return false;
	fds[0] = fds[1] = fds[2] = ioctl(master, TIOCGPTPEER, O_RDWR | O_NOCTTY | O_CLOEXEC);
	if (fds[0] < 0 || tcgetattr(master, &modes) != 0)
		return false;
	modes.c_iflag |= IUTF8;
	(void)tcsetattr(master, TCSANOW, &modes);
	resize(master, start->value);
	return start->data.len == 0 || setenv("TERM", record_text(start).s, 1) == 0;
}

static bool open_pipes(struct channels *channels, int fds[3])
{
	int own[3];

	for (int i = 0; i < 3; i++) {
		int ends[2];

		if (pipe2(ends, O_CLOEXEC) != 0)
			return false;
		fds[i] = ends[i != STDIN_FILENO];
		own[i] = ends[i == STDIN_FILENO];
		(void)fcntl(own[i], F_SETFL, O_NONBLOCK);
	}
	channels_add(channels, CHANNEL_STDERR, CHANNEL_FILES, own[2], -1);
	channels_add(channels, CHANNEL_STDIO, CHANNEL_FILES, own[1], own[0]);
	return true;
}

static void start(struct session_command *command, const struct record *record)
{
	int fds[3] = {-1, -1, -1};

	command->started = true;
	command->has_terminal = record->value != 0;
	const bool opened = open_guard(command->guard_fds) &&
			    (command->has_terminal ? open_terminal(command->channels, record, fds)
						   : open_pipes(command->channels, fds));
	const struct fork_options options = {
		.death_signal = SIGKILL, .group = PROCESS_OWN_SESSION, .unblocks_signals = true};
	const pid_t pid = opened ? process_fork(options) : -1;

	if (pid == 0)
		exec_command(command, fds);
	if (pid > 0) {
		command->pid = pid;
	} else {
		command->exit_code = EXIT_RUN_FAILED;
		snprintf(command->error, sizeof(command->error), "cannot %s on the worker: %s",
			 opened ? "start a process" : "open a terminal or pipes", strerror(errno));
	}
	for (int i = 0; i < 3 && !command->has_terminal; i++)
		fd_close(fds[i]);
}

void session_command_handle(struct session_command *command, const struct record *record)
{
	const struct channel *channel = channels_find(command->channels, CHANNEL_STDIO);

	if (record->type == RECORD_START && !command->started)
		start(command, record);
	else if (record->type == RECORD_RESIZE && channel != NULL)
		resize(channel->read_fd, record->value);
	/* Until the child has called setsid(), it has no process group. */
	else if (record->type == RECORD_SIGNAL && command->pid > 0 &&
		 kill(-command->pid, (int)record->value) != 0)
		kill(command->pid, (int)record->value);
}

void session_command_reap(struct session_command *command)
{
	struct channel *channel = channels_find(command->channels, CHANNEL_STDIO);
	int status;

	if (command->pid == 0 || waitpid(command->pid, &status, WNOHANG) != command->pid)
		return;
	command->pid = 0;
	command->exit_code = process_exit_code(status);
	if (command->has_terminal && channel != NULL)
		channel_drain(channel);
}

void session_command_turn(struct session_command *command)
{
	if (!command->started || command->pid != 0 || command->exit_sent ||
	    (!command->error[0] && !channels_have_read_all(command->channels)))
		return;
	command->exit_sent = true;
	channels_send(command->channels, &(struct record){.type = RECORD_EXIT,
							  .value = (uint32_t)command->exit_code,
							  .data = bytes_str(command->error)});
}

/* Returns the number of live processes in the session. A shell gives each its own process group. */
static uint32_t signal_session(pid_t leader, int signal_number)
{
	struct procfs_snapshot processes;
	uint32_t count = 0;

	procfs_snapshot_init(&processes);
	for (uint32_t i = 0; i < processes.count; i++) {
		const struct procfs_process *process = &processes.items[i];

		if ((process->session != leader && process->pid != leader) || process->is_zombie)
			continue;
		count += kill(process->pid, signal_number) == 0;
		if (signal_number == SIGHUP)
			process_continue_if_stopped(process->pid);
	}
	procfs_snapshot_fini(&processes);
	return count;
}

static void hang_up(struct session_command *command)
{
	if (command->pid == 0)
		return;
	/* It is reaped last, so that its pid keeps naming the session. */
	(void)signal_session(command->pid, SIGHUP);
	for (int waited_ms = 0, pause_ms = HANG_UP_POLL_MS;
	     waited_ms < HANG_UP_GRACE_MS && signal_session(command->pid, 0) > 0; pause_ms *= 2) {
		poll(NULL, 0, pause_ms);
		waited_ms += pause_ms;
	}
	(void)signal_session(command->pid, SIGKILL);
	(void)waitpid(command->pid, NULL, 0);
	command->pid = 0;
}

/* A terminal needs no more than open_terminal() does: it stays open until we exit. */
void session_command_hold_input(struct session_command *command)
{
	struct channel *channel = channels_find(command->channels, CHANNEL_STDIO);

	if (!command->started || command->has_terminal || channel == NULL)
		return;
	command->held_input_fd = channel->write_fd;
	channel->write_fd = -1;
}

void session_command_end(struct session_command *command)
{
	struct pollfd input = {.fd = command->held_input_fd};

	hang_up(command);
	/* A pipe reports POLLERR once it has no reader. */
	while (input.fd >= 0 && poll(&input, 1, -1) < 0)
		continue;
	set_guarded_group(command, 0); /* what the command left in the background stays */
}
