/* The child processes of a pull. */
#include "sched/worker/image/tool.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <poll.h>
#include <signal.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include "core/base/backoff.h"
#include "core/os/disk_capacity.h"
#include "core/os/fd.h"
#include "core/os/linux_compat.h"
#include "core/os/process.h"
#include "sched/shared/proto/exec/job_image.h"
#include "sched/worker/image/files.h"
#include "sched/worker/image/id_filter.h"
#include "sched/worker/image/id_range.h"
#include "sched/worker/os/program_search.h"
#include "sched/worker/report/disk_room.h"
#include "sched/worker/report/report.h"

#define TICK_MS          200
#define ROOM_CHECK_MS    5     /* in which a fast disk takes a third of the reserve */
#define PROGRESS_TICKS   15u   /* 3 s */
#define STALL_TICKS      3000u /* 10 min in which nothing was written */
#define MANIFEST_TICKS   300u  /* 1 min until the first blob is requested */
#define LOG_MAX          (1u << 20)
#define MESSAGE_MAX      4096
#define FULL_DISK_MARGIN (4u << 20)
#define RETRIES_MAX      4u
#define RETRY_TICKS      5u /* 1 s, then doubled */

/* From skopeo's log. A minute is its longest pause, whatever Retry-After asks for. */
#define LOG_BLOB_REQUEST "msg=\"Downloading /v2/"
#define LOG_THROTTLED    "msg=\"Too many requests to "
#define LOG_LONG_PAUSE   ": sleeping for 60."

/* The job's other variables are meant for the image. */
static bool is_proxy_variable(const char *entry)
{
	return strncasecmp(entry, "http_proxy=", 11) == 0 ||
	       strncasecmp(entry, "https_proxy=", 12) == 0 ||
	       strncasecmp(entry, "no_proxy=", 9) == 0;
}

/* `paths` is the keeper's list, which this splits, or NULL where no keeper has made one. The keeper
 * searches, because a job's namespace does not show who owns a directory. Returns with errno set. */
static void exec_listed(char *paths, char *const *argv)
{
	int errnum = ENOENT;

	if (!paths) {
		execvp(argv[0], argv);
		return;
	}
	for (const char *path; (path = strsep(&paths, ":"));) {
		if (strcmp(basename(path), argv[0]) != 0)
			continue;
		execv(path, argv);
		errnum = errno;
	}
	errno = errnum;
}

[[noreturn]] static void exec_tool(const struct tool_call *call, int out_fd, int err_fd)
{
	char *paths = getenv(IMAGE_TOOLS_VARIABLE), path_entry[sizeof("PATH=" SYSTEM_PROGRAM_PATH)];
	const char *directories = paths ? strsep(&paths, ";") : SYSTEM_PROGRAM_PATH;
	/* Few threads, because the job's limits apply. */
	const char *env[10] = {path_entry, "HOME=/nonexistent", "GOMAXPROCS=2"};
	size_t count = 3;

	/* An empty PATH would name the current directory. */
	snprintf(path_entry, sizeof(path_entry), "PATH=%s",
		 directories[0] ? directories : "/nonexistent");
	for (char **entry = environ; *entry && count + 1 < sizeof(env) / sizeof(*env); entry++)
		if (is_proxy_variable(*entry))
			env[count++] = *entry;
	environ = (char **)env;
	/* skopeo tries to give the files of an OCI archive their owners. */
	if (dup2(out_fd, STDOUT_FILENO) >= 0 && dup2(err_fd, STDERR_FILENO) >= 0 &&
	    fchdir(call->directory) == 0 &&
	    id_filter_ignore_chown(call->keeps_owners ? id_range_count() : 1, false))
		exec_listed(paths, (char *const *)call->argv);
	fprintf(stderr, "cannot start it: %s%s\n", strerror(errno),
		errno == ENOENT || errno == EACCES
			? "; on the worker, install it where every user can run it and only root "
			  "can replace it, such as in /usr/local/bin"
			: "");
	_exit(127);
}

static bool is_interrupted(void)
{
	sigset_t pending;

	return sigpending(&pending) == 0 &&
	       (sigismember(&pending, SIGTERM) || sigismember(&pending, SIGINT));
}

bool tool_pause(struct pull_error *error)
{
	(void)poll(NULL, 0, TICK_MS);
	return !is_interrupted() || pull_fail(error, "the pull was interrupted");
}

/* The tool shares the offset of `err_fd`, so this opens the file again. */
static void read_log(int err_fd, struct buffer *out)
{
	(void)file_read_at(AT_FDCWD, fd_path(err_fd, "").s, out);
}

static bool log_has(int err_fd, const char *text)
{
	AUTO_BUFFER log = BUFFER_INIT(LOG_MAX);

	read_log(err_fd, &log);
	return log.len > 0 && memmem(log.data, log.len, text, strlen(text));
}

/* skopeo has no timeout for an answer, and spends four minutes on a registry that says to come back in
 * hours. A blob gets more time, because a mirror may first have to fetch it. */
static bool keep_awaiting_manifest(int err_fd, uint32_t tick, struct pull_error *error)
{
	if (tick < MANIFEST_TICKS && !log_has(err_fd, LOG_LONG_PAUSE))
		return true;
	if (log_has(err_fd, LOG_THROTTLED))
		return pull_fail_with(error, PULL_OVER_QUOTA,
				      OVER_QUOTA ": it asks to wait for a minute or more");
	return pull_fail_with(error, PULL_OUTAGE,
			      "cannot reach the registry: it has not answered for a minute");
}

enum tool_state { TOOL_RUNNING, TOOL_EXITED, TOOL_OUT_OF_ROOM };

static enum tool_state wait_one_tick(const struct tool_call *call, int pid_fd)
{
	struct pollfd exited = {.fd = pid_fd, .events = POLLIN};

	if (!call->fills_directory) /* it writes nothing */
		return poll(&exited, 1, TICK_MS) > 0 ? TOOL_EXITED : TOOL_RUNNING;
	for (int waited_ms = 0; waited_ms < TICK_MS; waited_ms += ROOM_CHECK_MS) {
		const bool has_exited = poll(&exited, 1, ROOM_CHECK_MS) > 0;

		if (!disk_has_room(call->directory, 0))
			return TOOL_OUT_OF_ROOM;
		if (has_exited)
			return TOOL_EXITED;
	}
	return TOOL_RUNNING;
}

static bool fail_for_room(const struct tool_call *call, struct pull_error *error)
{
	struct disk_capacity disk;

	(void)disk_capacity_read(call->directory, &disk);
	return pull_fail_with(error, PULL_DISK_FULL,
			      disk.bytes.is_quota ? DISK_QUOTA_FULL : DISK_FULL);
}

/* Returns true once the tool has exited, and false if it has to be killed. */
static bool watch_tool(const struct tool_call *call, int pid_fd, int err_fd,
		       struct pull_error *error)
{
	const uint64_t first_size = call->fills_directory ? tree_size(call->directory) : 0;
	uint64_t last_size = first_size;
	bool awaits_manifest = call->uses_registry;

	for (uint32_t tick = 1, idle = 0; idle < STALL_TICKS; tick++, idle++) {
		const enum tool_state state = wait_one_tick(call, pid_fd);

		if (is_interrupted())
			return pull_fail(error, "the pull was interrupted");
		if (state == TOOL_OUT_OF_ROOM)
			return fail_for_room(call, error);
		if (state == TOOL_EXITED)
			return true;
		awaits_manifest = awaits_manifest && !log_has(err_fd, LOG_BLOB_REQUEST);
		if (awaits_manifest && !keep_awaiting_manifest(err_fd, tick, error))
			return false;
		if (!call->fills_directory || tick % PROGRESS_TICKS != 0)
			continue;
		const uint64_t size = tree_size(call->directory);

		if (size > first_size + (1u << 20))
			awaits_manifest = false; /* even if a later skopeo rewords its log */
		idle = size == last_size ? idle : 0;
		last_size = size;
	}
	return pull_fail_with(error, call->uses_registry ? PULL_OUTAGE : PULL_FAILED,
			      "the pull made no progress for 10 minutes");
}

/* The last line, without the log's `time=… level=… msg="…"` and its escapes. */
static char *last_message(char *text)
{
	size_t len = strlen(text);

	while (len > 0 && strchr("\n\" ", text[len - 1]))
		text[--len] = '\0';
	char *line = strrchr(text, '\n') ? strrchr(text, '\n') + 1 : text;
	char *message = strstr(line, "msg=\"") ? strstr(line, "msg=\"") + 5 : line;
	char *to = message;

	while (*message == ' ' || (unsigned char)*message >= 0x80) /* umoci's marker */
		to = ++message;
	for (const char *from = message; *from; from++)
		if (*from != '\\')
			*to++ = *from;
	*to = '\0';
	return message;
}

/* umoci 0.4 can crash while it handles a full disk, and may have freed some of it by then. */
static bool explain_crash(const struct tool_call *call, struct pull_error *error)
{
	struct disk_capacity disk;

	if (disk_capacity_read(call->directory, &disk) && disk.bytes.free < FULL_DISK_MARGIN)
		return fail_for_room(call, error);
	return pull_fail(error,
			 "%s crashed; the job's --processes may be too low for it, or the worker's "
			 "disk or disk quota full",
			 call->argv[0]);
}

static bool explain_failure(const struct tool_call *call, int status, int err_fd,
			    struct pull_error *error)
{
	const char *tool = call->argv[0];
	const off_t size = lseek(err_fd, 0, SEEK_END);
	char text[MESSAGE_MAX + 1] = "";

	if (WIFSIGNALED(status))
		return pull_fail(error, "%s was killed by signal %d", tool, WTERMSIG(status));
	(void)!pread(err_fd, text, MESSAGE_MAX, size > MESSAGE_MAX ? size - MESSAGE_MAX : 0);
	if (WEXITSTATUS(status) == 2 && strstr(text, "goroutine "))
		return explain_crash(call, error);
	if (call->uses_registry)
		return pull_fail_registry(error, last_message(text),
					  log_has(err_fd, LOG_THROTTLED));
	return pull_fail_tool(error, tool, last_message(text));
}

static bool run_with_files(const struct tool_call *call, int out_fd, int err_fd,
			   struct pull_error *error)
{
	const pid_t pid = process_fork(
		(struct fork_options){.death_signal = SIGKILL, .unblocks_signals = true});
	int status = 0;

	if (pid == 0)
		exec_tool(call, out_fd, err_fd);
	if (pid < 0)
		return pull_fail_errno(error, "start a process");
	const int pid_fd = (int)syscall(SYS_pidfd_open, pid, 0);
	const bool must_kill = pid_fd >= 0 && !watch_tool(call, pid_fd, err_fd, error);

	if (must_kill)
		kill(pid, SIGKILL);
	waitpid(pid, &status, 0);
	fd_close(pid_fd);
	if (call->log) {
		buffer_clear(call->log);
		read_log(err_fd, call->log);
	}
	if (must_kill)
		return false;
	if (status != 0)
		return explain_failure(call, status, err_fd, error);
	return !call->output ||
	       (lseek(out_fd, 0, SEEK_SET) == 0 && fd_read_all(out_fd, call->output)) ||
	       pull_fail_errno(error, "read the image's description");
}

static bool run_once(const struct tool_call *call, struct pull_error *error)
{
	/* In memory, because the disk may be full. */
	AUTO_FD out_fd = memfd_create("stdout", MFD_CLOEXEC);
	AUTO_FD err_fd = memfd_create("stderr", MFD_CLOEXEC);

	if (out_fd < 0 || err_fd < 0)
		return pull_fail_errno(error, "create a file");
	return run_with_files(call, out_fd, err_fd, error);
}

bool tool_run(const struct tool_call *call, struct pull_error *error)
{
	for (uint32_t retries = 0;; retries++) {
		*error = (struct pull_error){0};
		if (run_once(call, error))
			return true;
		if (error->cause != PULL_OUTAGE ||
		    retries == (call->has_fallback ? 1 : RETRIES_MAX))
			return false;
		if (call->fills_directory)
			report_hint("%s; trying again", error->text);
		const uint32_t ticks = backoff_nth(RETRY_TICKS, retries, STALL_TICKS) +
				       randombytes_uniform(RETRY_TICKS);

		for (uint32_t tick = 0; tick < ticks; tick++)
			if (!tool_pause(error))
				return false;
	}
}
