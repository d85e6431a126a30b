/* Spawns, reads and reaps the child process of a command request. */
#include "net/fetch/command.h"

#include <ctype.h>
#include <errno.h>
#include <fcntl.h>
#include <grp.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

#include "core/base/bytes_ops.h"
#include "core/base/must.h"
#include "core/os/clock.h"
#include "core/os/fd.h"
#include "core/os/process.h"
#include "net/fetch/launcher_call.h"
#include "sched/worker/os/job_user.h"
#include "sched/worker/os/procfs.h"

#define COMMAND_ARGS_MAX 128u /* as many as discovery_exec can hold */
#define CHUNK            4096u
#define REAP_POLL_MS     5u   /* poll interval between EOF on stdout and the child's exit */
#define EXTRA_ENV_MAX    32u  /* variables added to the inherited environment */
#define CHECK_POLL_MS    100u /* a check is over when it exits, even if its pipes stay open */
#define KILL_WAIT_MS     100u
#define UNREAPED_MAX     64u
#define READS_PER_TURN   64u /* so that a command that floods a pipe still times out */

enum { PIPE_STDOUT, PIPE_STDERR };

/* The start of the first line that is not blank. */
struct first_line {
	uint8_t text[256];
	size_t len;
	bool is_complete;
};

struct fetch_command {
	pid_t pid;            /* not positive if there is no child to reap */
	int fds[COMMAND_FDS]; /* -1 once closed */
	struct buffer stderr_tail;
	bool is_check, is_hook;                     /* a hook is also a check */
	int lock;                                   /* of a check, or -1 */
	struct first_line first_lines[COMMAND_FDS]; /* of a check */
};

/* Children that SIGKILL has not ended yet, for example on a dead mount. 0 marks a free place. */
static pid_t unreaped[UNREAPED_MAX];

/* ---- spawning ---- */

static uint32_t split_args(char *text, char *argv[COMMAND_ARGS_MAX + 1])
{
	uint32_t count = 0;

	for (char *arg; (arg = strsep(&text, " ")) != NULL && count < COMMAND_ARGS_MAX;)
		if (arg[0] != '\0')
			argv[count++] = arg;
	argv[count] = NULL;
	return count;
}

/* Ours may hold the node's secrets, which another account's processes could then read. */
static char *const other_users_environment[] = {(char *)"PATH=/usr/local/bin:/usr/bin:/bin", NULL};

/* Combine the NAME=value lines of `extra_env`, split in place, with `base`. The caller frees the
 * array but not the strings. */
static char **build_env(char *extra_env, char *const *base)
{
	uint32_t inherited = 0, count = 0;

	while (base[inherited] != NULL)
		inherited++;
	char **envp = must_calloc(inherited + EXTRA_ENV_MAX + 1, sizeof(*envp));
	for (char *line; (line = strsep(&extra_env, "\n")) != NULL && count < EXTRA_ENV_MAX;)
		if (line[0] != '\0')
			envp[count++] = line;
	memcpy(envp + count, base, inherited * sizeof(*envp));
	return envp;
}

/* Return a descriptor that yields the request body, or -1 with errno set. The body fits in a pipe
 * buffer, so the write cannot block. */
static int open_stdin(const struct fetch_task *task)
{
	struct bytes body = task->request.body;
	int ends[2];

	if (body.len == 0)
		return open("/dev/null", O_RDONLY | O_CLOEXEC);
	must(body.len <= FETCH_INPUT_MAX);
	if (pipe2(ends, O_CLOEXEC) != 0)
		return -1;
	ssize_t written = write(ends[1], body.data, body.len);
	must(written == (ssize_t)body.len);
	close(ends[1]);
	return ends[0];
}

/* For the child, which exits if it cannot give up root. */
static void switch_user(const char *name)
{
	static struct job_user user;
	const char *problem = job_user_resolve(name, &user);

	if (problem == NULL && user.uid == geteuid())
		return;
	if (problem == NULL && (setgroups((size_t)user.group_count, user.groups) != 0 ||
				setgid(user.gid) != 0 || setuid(user.uid) != 0))
		problem = strerror(errno);
	if (problem != NULL) {
		dprintf(STDERR_FILENO, "cannot run as %s: %s\n", name, problem);
		_exit(127);
	}
	prctl(PR_SET_PDEATHSIG, SIGKILL); /* changing user has cleared it */
}

/* Runs in the child. Resets the signal handling and memory limit that apply only to witan-fetch. */
[[noreturn]] static void exec_child(char *const argv[], char *const envp[], int input,
				    const int pipes[COMMAND_FDS], const struct fetch_task *task)
{
	const struct fetch_command *command = task->command;
	struct rlimit memory;

	for (int signo = 1; signo < NSIG; signo++)
		signal(signo, SIG_DFL);
	getrlimit(RLIMIT_AS, &memory);
	memory.rlim_cur = memory.rlim_max;
	setrlimit(RLIMIT_AS, &memory);
	dup2(input, STDIN_FILENO);
	dup2(pipes[PIPE_STDOUT], STDOUT_FILENO);
	dup2(pipes[PIPE_STDERR], STDERR_FILENO);
	if (command->lock >= 0) /* inherited, and beyond what a shell can redirect */
		(void)fcntl(command->lock, F_DUPFD, 10);
	if (command->is_hook && task->request.body.len > 0)
		_exit(launcher_call(&task->request));
	if (task->request.user[0] != '\0')
		switch_user(task->request.user);
	execvpe(argv[0], argv, envp);
	dprintf(STDERR_FILENO, "%s\n", strerror(errno));
	_exit(127);
}

/* Put the read ends in command->fds and the write ends in `child_fds`; both must start as -1.
 * Returns false with errno set on failure. */
static bool open_pipes(struct fetch_command *command, int child_fds[COMMAND_FDS])
{
	for (uint32_t i = 0; i < COMMAND_FDS; i++) {
		int ends[2];

		if (pipe2(ends, O_CLOEXEC) != 0)
			return false;
		command->fds[i] = ends[0];
		child_fds[i] = ends[1];
		if (fcntl(ends[0], F_SETFL, O_NONBLOCK) != 0)
			return false;
	}
	return true;
}

static void close_fds(int fds[COMMAND_FDS])
{
	for (uint32_t i = 0; i < COMMAND_FDS; i++)
		fd_close(fds[i]);
}

/* Returns whether any of its processes had yet to end. A `signal` of 0 only asks. */
static bool signal_session(pid_t session, int signal)
{
	struct procfs_snapshot processes;
	bool has_live = false;

	procfs_snapshot_init(&processes);
	for (uint32_t i = 0; i < processes.count; i++) {
		if (processes.items[i].session != session)
			continue;
		kill(processes.items[i].pid, signal);
		has_live |= !processes.items[i].is_zombie;
	}
	procfs_snapshot_fini(&processes);
	return has_live;
}

/* A check's lock file holds the id of its session, unless the disk was full. */
static bool session_has_ended(int lock)
{
	pid_t session;

	if (pread(lock, &session, sizeof(session), 0) != (ssize_t)sizeof(session))
		return false;
	return !signal_session(session, 0);
}

/* Returns false if another process holds the lock. Without the file, as on a full disk, the check
 * runs all the same. */
static bool try_lock(struct fetch_command *command, const char *path)
{
	command->lock = open(path, O_RDWR | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0600);
	if (command->lock < 0)
		return true;
	return flock(command->lock, LOCK_EX | LOCK_NB) == 0 || errno != EWOULDBLOCK;
}

/* Returns false while processes of an earlier check have not ended. */
static bool take_lock(struct fetch_command *command, const char *path)
{
	if (try_lock(command, path))
		return true;
	if (!session_has_ended(command->lock))
		return false;
	/* Only a daemon that the check started holds the lock, so a new file replaces it. */
	close(command->lock);
	(void)unlink(path);
	return try_lock(command, path);
}

void fetch_command_start(struct fetch_task *task)
{
	struct fetch_command *command = must_calloc(1, sizeof(*command));
	int child_fds[COMMAND_FDS] = {-1, -1};
	char *text = must_strdup(task->request.url);
	char *extra_env = must_strdup(task->request.headers);
	char shell[] = "/bin/sh", flag[] = "-c";
	char *argv[COMMAND_ARGS_MAX + 1] = {shell, flag, text};

	char **envp =
		build_env(extra_env, task->request.user[0] ? other_users_environment : environ);
	int input = open_stdin(task);
	task->command = command;
	command->fds[PIPE_STDOUT] = command->fds[PIPE_STDERR] = -1;
	buffer_init(&command->stderr_tail, CHUNK);
	command->is_hook = strcmp(task->request.method, "HOOK") == 0;
	command->is_check = command->is_hook || strcmp(task->request.method, "CHECK") == 0;
	command->lock = -1;
	const struct fork_options options = {.death_signal = SIGKILL,
					     .group = command->is_check ? PROCESS_OWN_SESSION
									: PROCESS_OWN_GROUP};

	if (!command->is_check && split_args(text, argv) == 0)
		fetch_task_fail(task, ERR_USAGE, "the command is empty");
	else if (command->is_check && !take_lock(command, task->request.file))
		fetch_task_fail(task, ERR_TIMEOUT,
				"a run that timed out has still not ended; a mount may hang");
	else if (input < 0 || !open_pipes(command, child_fds) ||
		 (command->pid = process_fork(options)) < 0)
		fetch_task_fail(task, ERR_FULL, "cannot start the command: %s", strerror(errno));
	else if (command->pid == 0)
		exec_child(argv, envp, input, child_fds, task);
	else if (command->lock >= 0)
		(void)!pwrite(command->lock, &command->pid, sizeof(command->pid), 0);
	close_fds(child_fds);
	fd_close(input);
	free(envp);
	free(extra_env);
	free(text);
}

/* Waiting for a child that cannot be killed would stall all other requests. */
static void kill_and_reap(pid_t pid)
{
	kill(-pid, SIGKILL);
	if (process_exits_within(pid, KILL_WAIT_MS)) {
		(void)process_wait(pid);
		return;
	}
	for (uint32_t i = 0; i < UNREAPED_MAX; i++)
		if (unreaped[i] == 0) {
			unreaped[i] = pid;
			return;
		}
}

/* Programs such as `timeout` leave a check's process group, but not its session. A scan misses a
 * process that is created meanwhile, so it is repeated. */
static void kill_session(pid_t leader)
{
	const uint64_t deadline_us = clock_now_us() + KILL_WAIT_MS * UINT64_C(1000);

	kill(leader, SIGKILL); /* it may not have created the session yet */
	for (uint32_t scans = 1; signal_session(leader, SIGKILL); scans++) {
		if (scans >= 2 && clock_now_us() >= deadline_us)
			return;
		(void)poll(NULL, 0, REAP_POLL_MS);
	}
}

static void reap_late_children(void)
{
	for (uint32_t i = 0; i < UNREAPED_MAX; i++)
		if (unreaped[i] != 0 && waitpid(unreaped[i], NULL, WNOHANG) != 0)
			unreaped[i] = 0;
}

void fetch_command_close(struct fetch_task *task)
{
	struct fetch_command *command = task->command;

	reap_late_children();
	if (command->pid > 0 && command->is_check)
		kill_session(command->pid);
	if (command->pid > 0)
		kill_and_reap(command->pid);
	fd_close(command->lock);
	close_fds(command->fds);
	buffer_fini(&command->stderr_tail);
	free(command);
	task->command = NULL;
}

/* ---- running ---- */

uint32_t fetch_command_poll_fds(const struct fetch_task *task, struct curl_waitfd fds[COMMAND_FDS],
				uint32_t *timeout_ms)
{
	const struct fetch_command *command = task->command;
	uint32_t count = 0;

	*timeout_ms = fetch_task_remaining_ms(task);
	if (command->fds[PIPE_STDOUT] < 0 && *timeout_ms > REAP_POLL_MS)
		*timeout_ms = REAP_POLL_MS;
	if (command->is_check && *timeout_ms > CHECK_POLL_MS)
		*timeout_ms = CHECK_POLL_MS;
	for (uint32_t i = 0; i < COMMAND_FDS; i++)
		if (command->fds[i] >= 0)
			fds[count++] = (struct curl_waitfd){command->fds[i], CURL_WAIT_POLLIN, 0};
	return count;
}

/* Other control characters are left to the reader; a NUL would fail the response. */
static void first_line_add(struct first_line *line, struct bytes data)
{
	for (size_t i = 0; i < data.len && !line->is_complete; i++) {
		const uint8_t byte = data.data[i];

		if (line->len == 0 && isspace(byte))
			continue;
		if (byte == '\n' || line->len == sizeof(line->text))
			line->is_complete = true;
		else
			line->text[line->len++] = byte == '\0' ? '?' : byte == '\t' ? ' ' : byte;
	}
}

static void store_output(struct fetch_task *task, uint32_t pipe, struct bytes data)
{
	struct fetch_command *command = task->command;

	if (command->is_check) {
		first_line_add(&command->first_lines[pipe], data);
	} else if (pipe == PIPE_STDOUT) {
		if (buffer_append(&task->body, data) != OK)
			fetch_task_fail(task, ERR_TOO_BIG, "printed more than %u MiB",
					FETCH_BODY_MAX >> 20);
	} else if (buffer_append(&command->stderr_tail, data) != OK) {
		buffer_clear(&command->stderr_tail);
		buffer_must_append(&command->stderr_tail, data);
	}
}

/* Read the available data, and close the pipe at EOF. */
static void drain(struct fetch_task *task, uint32_t pipe)
{
	int *fd = &task->command->fds[pipe];
	uint8_t chunk[CHUNK];

	for (uint32_t i = 0; *fd >= 0 && i < READS_PER_TURN; i++) {
		const ssize_t n = read(*fd, chunk, sizeof(chunk));

		if (n > 0) {
			store_output(task, pipe, bytes_of(chunk, (size_t)n));
			continue;
		}
		if (n == 0 || (errno != EAGAIN && errno != EINTR)) {
			close(*fd);
			*fd = -1;
		}
		return;
	}
}

/* Ignores trailing blank lines. */
static struct bytes last_stderr_line(const struct fetch_command *command)
{
	struct bytes text = buffer_bytes(&command->stderr_tail);
	size_t from;

	while (text.len > 0 && text.data[text.len - 1] <= ' ')
		text.len--;
	for (from = text.len; from > 0 && text.data[from - 1] != '\n';)
		from--;
	return text.len > 0 ? bytes_of(text.data + from, text.len - from) : text;
}

static uint32_t exit_code(int status)
{
	return WIFEXITED(status) ? (uint32_t)WEXITSTATUS(status)
				 : 128u + (uint32_t)WTERMSIG(status);
}

static void finish_check(struct fetch_task *task, int status)
{
	const struct fetch_command *command = task->command;
	const struct first_line *line = &command->first_lines[PIPE_STDOUT];

	if (line->len == 0)
		line = &command->first_lines[PIPE_STDERR];
	buffer_must_append(&task->body, bytes_of(line->text, line->len));
	if (command->lock >= 0) /* a daemon that the check has started would keep it */
		(void)flock(command->lock, LOCK_UN);
	fetch_task_complete(task, exit_code(status));
}

static void handle_exit(struct fetch_task *task, int status)
{
	struct bytes last_line = last_stderr_line(task->command);
	char cause[32];

	if (WIFEXITED(status) && WEXITSTATUS(status) == 0) {
		fetch_task_complete(task, 0);
		return;
	}
	if (strcmp(task->request.method, "HANDLE") == 0) {
		if (task->body.len == 0 && buffer_append(&task->body, last_line) != OK)
			buffer_clear(&task->body);
		fetch_task_complete(task, exit_code(status));
		return;
	}
	if (WIFEXITED(status))
		snprintf(cause, sizeof(cause), "code %d", WEXITSTATUS(status));
	else
		snprintf(cause, sizeof(cause), "signal %d", WTERMSIG(status));
	fetch_task_fail(task, ERR_REFUSED, "ended with %s%s%.*s", cause,
			last_line.len > 0 ? ": " : "", BYTES_ARG(last_line));
}

void fetch_command_turn(struct fetch_task *task)
{
	struct fetch_command *command = task->command;
	int status = W_EXITCODE(127, 0); /* if it cannot be reaped, it has not succeeded */

	drain(task, PIPE_STDOUT);
	drain(task, PIPE_STDERR);
	const bool may_end = command->is_check || command->fds[PIPE_STDOUT] < 0;

	if (!task->done && may_end && process_exits_within(command->pid, 0)) {
		/* Kill leftover processes before reaping, while the group id cannot be reused. */
		kill(-command->pid, SIGKILL);
		waitpid(command->pid, &status, 0);
		command->pid = 0;
		drain(task, PIPE_STDOUT);
		drain(task, PIPE_STDERR);
		if (command->is_check)
			finish_check(task, status);
		else
			handle_exit(task, status);
	}
	if (fetch_task_remaining_ms(task) == 0)
		fetch_task_fail(task, ERR_TIMEOUT, "did not end within %u ms",
				task->request.timeout_ms);
}
