/* The process of a watcher's command. */
#include "cli/watcher/handler.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <sysexits.h>
#include <unistd.h>

#include "cli/base/clock.h"
#include "cli/watcher/wakeup.h"
#include "core/base/backoff.h"
#include "core/base/bytes_ops.h"
#include "core/base/minmax.h"
#include "core/base/text.h"
#include "core/os/fd.h"
#include "core/os/process.h"
#include "core/proto/rpc.h"

#define KILL_DELAY_MS      2000 /* from SIGTERM to SIGKILL */
#define RETRY_MIN_MS       1000u
#define EVENT_RETRY_MAX_MS 600000u
#define EVENT_ATTEMPTS_MAX 1000u /* about a week */

static bool is_executable(const char *path)
{
	struct stat info;

	return stat(path, &info) == 0 && S_ISREG(info.st_mode) && access(path, X_OK) == 0;
}

bool handler_exists(const struct handler *handler)
{
	const char *name = handler->argv[0], *search = getenv("PATH");
	char path[PATH_MAX];

	if (strchr(name, '/'))
		return is_executable(name);
	for (struct bytes rest = bytes_str(search ? search : "/bin:/usr/bin"); rest.len > 0;) {
		const struct bytes directory = bytes_split(rest, ':', &rest);

		snprintf(path, sizeof(path), "%.*s%s%s", BYTES_ARG(directory),
			 directory.len ? "/" : "", name);
		if (is_executable(path))
			return true;
	}
	return false;
}

FILE *handler_open_input(void)
{
	const int fd = memfd_create("members", MFD_CLOEXEC);
	FILE *input = fd >= 0 ? fdopen(fd, "w+") : NULL;

	if (!input)
		fd_close(fd);
	return input;
}

static void read_output(struct buffer *output, int fd)
{
	char chunk[PIPE_BUF];
	const ssize_t len = output ? read(fd, chunk, sizeof(chunk)) : 0;

	if (len > 0)
		buffer_must_append(
			output, bytes_of(chunk, min_u64((size_t)len, output->limit - output->len)));
}

static void await_exit(struct handler *handler, pid_t pid, int output_fd)
{
	const int64_t deadline_ms =
		handler->timeout_ms ? monotonic_ms() + handler->timeout_ms : NO_DEADLINE;

	while (!process_exits_within(pid, 0)) {
		if (wakeup_stop_requested || monotonic_ms() >= deadline_ms) {
			(void)process_terminate_group(pid, KILL_DELAY_MS);
			handler->code = EXIT_TIMEOUT;
			snprintf(handler->error, sizeof(handler->error), "timed out after %s",
				 text_duration((uint64_t)handler->timeout_ms * 1000).s);
			return;
		}
		wakeup_wait(output_fd, deadline_ms);
		read_output(handler->output, output_fd);
	}
	const int status = process_wait(pid);

	read_output(handler->output, output_fd);
	handler->code = (uint8_t)process_exit_code(status);
	if (WIFSIGNALED(status))
		snprintf(handler->error, sizeof(handler->error), "was killed by signal %d",
			 WTERMSIG(status));
	else
		snprintf(handler->error, sizeof(handler->error), "exited with code %d",
			 WEXITSTATUS(status));
}

static void spawn(struct handler *handler, int input_fd, const int output[2])
{
	const struct process_options options = {.argv = handler->argv,
						.fds = {{input_fd, STDIN_FILENO},
							{output[1], STDOUT_FILENO},
							{output[1], STDERR_FILENO}},
						.fd_count = handler->output ? 3 : 1,
						.search_path = true,
						.own_process_group = true};
	pid_t pid;
	const int errnum = process_spawn(&options, &pid);

	handler->is_not_executable = errnum == ENOENT || errnum == EACCES || errnum == ENOEXEC;
	if (errnum == 0)
		await_exit(handler, pid, output[0]);
	else
		snprintf(handler->error, sizeof(handler->error), "cannot be started: %s%s",
			 strerror(errnum), errnum == ENOEXEC ? "; a script needs a #! line" : "");
}

bool handler_run(struct handler *handler, FILE *input)
{
	int output[2] = {-1, -1};
	bool is_ready =
		input && fflush(input) == 0 && !ferror(input) && fseek(input, 0, SEEK_SET) == 0;

	handler->code = EXIT_RUN_FAILED;
	if (is_ready && handler->output)
		is_ready =
			pipe2(output, O_CLOEXEC) == 0 && fcntl(output[0], F_SETFL, O_NONBLOCK) == 0;
	if (is_ready)
		spawn(handler, fileno(input), output);
	else
		snprintf(handler->error, sizeof(handler->error), "cannot be given its input: %s",
			 strerror(errno));
	fd_close(output[0]);
	fd_close(output[1]);
	if (input)
		(void)fclose(input);
	return handler->code == EXIT_OK;
}

bool handler_plan_retry(const struct handler *handler, struct handler_retry *retry,
			uint32_t attempts_max, uint32_t delay_max_ms, const char *prefix)
{
	const uint32_t delay_ms = backoff_nth(RETRY_MIN_MS, retry->failures, delay_max_ms);
	const char *name = handler->argv[0];

	if (++retry->failures >= attempts_max || handler->no_retry) {
		wakeup_log("%s`%s` %s; giving up on this event", prefix, name, handler->error);
		return false;
	}
	retry->due_ms = monotonic_ms() + delay_ms;
	wakeup_log("%s`%s` %s; retrying in %u s", prefix, name, handler->error, delay_ms / 1000);
	return true;
}

bool handler_plan_event_retry(const struct handler *handler, struct handler_retry *retry,
			      const char *prefix)
{
	/* With EX_DATAERR, the command says that this input will never succeed. */
	const uint32_t attempts_max = handler->code == EX_DATAERR ? 1 : EVENT_ATTEMPTS_MAX;

	return handler_plan_retry(handler, retry, attempts_max, EVENT_RETRY_MAX_MS, prefix);
}
