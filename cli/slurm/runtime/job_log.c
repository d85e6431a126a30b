/* The log is a copy of the supervisor's first standard error. Warnings are held in a pipe that never
 * blocks, because a job's limit on file sizes would apply to a file. */
#include "cli/slurm/runtime/job_log.h"

#include <fcntl.h>
#include <limits.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "cli/slurm/strings.h"
#include "core/base/text.h"
#include "core/os/fd.h"

#define WARNING_MAX 2048u

static int log_fd = STDERR_FILENO;
static int held[2] = {-1, -1};
static int saved_stderr = -1; /* during a capture */

static int copy_stderr(void)
{
	return fcntl(STDERR_FILENO, F_DUPFD_CLOEXEC, STDERR_FILENO + 1);
}

void slurm_job_log_open(void)
{
	log_fd = copy_stderr();
}

void slurm_job_log_write(struct bytes lines)
{
	(void)!fd_write_all(log_fd, lines);
}

void slurm_job_log_warn(const char *format, ...)
{
	char text[WARNING_MAX];
	va_list arguments;

	va_start(arguments, format);
	vsnprintf(text, sizeof(text), format, arguments);
	va_end(arguments);
	text_sanitize(text, false);
	const struct bytes line = bytes_str(slurm_printf("witan: warning: %s\n", text));

	slurm_job_log_write(line);
	slurm_job_log_hold(line);
}

void slurm_job_log_stop_holding(void)
{
	for (int end = 0; end < 2; end++) {
		fd_close(held[end]);
		held[end] = -1;
	}
}

void slurm_job_log_start_holding(void)
{
	slurm_job_log_stop_holding();
	(void)!pipe2(held, O_CLOEXEC | O_NONBLOCK);
}

void slurm_job_log_hold(struct bytes lines)
{
	if (held[1] >= 0 && lines.len > 0)
		(void)!write(held[1], lines.data, lines.len);
}

void slurm_job_log_begin_capture(void)
{
	saved_stderr = held[1] >= 0 ? copy_stderr() : -1;
	if (saved_stderr >= 0)
		dup2(held[1], STDERR_FILENO);
}

void slurm_job_log_end_capture(void)
{
	if (saved_stderr < 0)
		return;
	dup2(saved_stderr, STDERR_FILENO);
	close(saved_stderr);
	saved_stderr = -1;
}

/* Returns the number of bytes, which are no longer held. */
static size_t take_held(uint8_t data[PIPE_BUF])
{
	const ssize_t len = held[0] >= 0 ? read(held[0], data, PIPE_BUF) : 0;

	return len > 0 ? (size_t)len : 0;
}

const char *slurm_job_log_held(void)
{
	uint8_t data[PIPE_BUF], rest[PIPE_BUF];
	const uint8_t *last = memrchr(data, '\n', take_held(data));
	const struct bytes lines = bytes_of(data, last ? (size_t)(last - data) + 1 : 0);

	while (take_held(rest) > 0)
		continue;
	slurm_job_log_hold(lines);
	return slurm_copy(lines);
}

void slurm_job_log_print_held(void)
{
	uint8_t data[PIPE_BUF];

	for (size_t len; (len = take_held(data)) > 0;)
		(void)!fd_write_all(STDERR_FILENO, bytes_of(data, len));
}
