/* Signals, delivered through an eventfd. */
#include "cli/watcher/wakeup.h"

#include <errno.h>
#include <limits.h>
#include <poll.h>
#include <stdarg.h>
#include <stdio.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include "cli/base/clock.h"

volatile sig_atomic_t wakeup_stop_requested;
static int signal_fd = -1;

static void on_signal(int number)
{
	const int saved_errno = errno;
	const uint64_t one = 1;

	if (number != SIGCHLD && number != SIGPIPE)
		wakeup_stop_requested = 1;
	(void)!write(signal_fd, &one, sizeof(one));
	errno = saved_errno;
}

/* SIGPIPE is caught because a handler would inherit it as ignored. */
bool wakeup_init(void)
{
	static const int signals[] = {SIGTERM, SIGINT, SIGHUP, SIGCHLD, SIGPIPE};
	const struct sigaction action = {.sa_handler = on_signal};
	struct sigaction hangup;

	signal_fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
	if (signal_fd < 0)
		return false;
	sigaction(SIGHUP, NULL, &hangup);
	for (size_t i = 0; i < sizeof(signals) / sizeof(*signals); i++)
		if (signals[i] != SIGHUP || hangup.sa_handler != SIG_IGN) /* as under nohup */
			sigaction(signals[i], &action, NULL);
	return true;
}

void wakeup_wait(int fd, int64_t deadline_ms)
{
	struct pollfd fds[] = {{.fd = signal_fd, .events = POLLIN}, {.fd = fd, .events = POLLIN}};
	const int64_t remaining_ms = deadline_ms - monotonic_ms();
	uint64_t count;

	if (remaining_ms > 0)
		poll(fds, 2, remaining_ms < INT_MAX ? (int)remaining_ms : INT_MAX);
	(void)!read(signal_fd, &count, sizeof(count));
}

void wakeup_log(const char *format, ...)
{
	struct pollfd log = {.fd = STDERR_FILENO, .events = POLLOUT};
	char text[1024];
	va_list arguments;

	va_start(arguments, format);
	vsnprintf(text, sizeof(text), format, arguments);
	va_end(arguments);
	if (poll(&log, 1, 0) != 0)
		fprintf(stderr, "witan: %s\n", text);
}
