/* A copy of the supervisor's first standard error. */
#include "cli/slurm/runtime/job_log.h"

#include <fcntl.h>
#include <stdarg.h>
#include <stdio.h>
#include <unistd.h>

#include "core/base/text.h"

#define WARNING_MAX 2048u

static int log_fd = -1;

void slurm_job_log_open(void)
{
	log_fd = fcntl(STDERR_FILENO, F_DUPFD_CLOEXEC, STDERR_FILENO + 1);
}

void slurm_job_log_warn(const char *format, ...)
{
	char text[WARNING_MAX];
	va_list arguments;

	va_start(arguments, format);
	vsnprintf(text, sizeof(text), format, arguments);
	va_end(arguments);
	text_sanitize(text, false);
	dprintf(log_fd, "witan: warning: %s\n", text);
}
