/* The handler replaces the descriptors, because stdio would continue a write that a signal has cut short. */
#include "cli/base/deferred_exit.h"

#include <errno.h>
#include <fcntl.h>
#include <unistd.h>

#include "core/os/fd.h"

static const int signals[] = {SIGINT, SIGTERM, SIGHUP};
#define SIGNAL_COUNT (sizeof(signals) / sizeof(*signals))

static struct sigaction saved_actions[SIGNAL_COUNT];
static volatile sig_atomic_t received;
static int null_fd = -1;

static void restore_actions(void)
{
	for (size_t i = 0; i < SIGNAL_COUNT; i++)
		sigaction(signals[i], &saved_actions[i], NULL);
}

static void on_signal(int signal_number)
{
	const int errnum = errno;

	received = signal_number;
	(void)dup2(null_fd, STDOUT_FILENO);
	(void)dup2(null_fd, STDERR_FILENO);
	restore_actions();
	errno = errnum;
}

volatile sig_atomic_t *deferred_exit_begin(void)
{
	const struct sigaction action = {.sa_handler = on_signal};

	null_fd = open("/dev/null", O_WRONLY | O_CLOEXEC);
	for (size_t i = 0; i < SIGNAL_COUNT; i++)
		sigaction(signals[i], NULL, &saved_actions[i]);
	for (size_t i = 0; i < SIGNAL_COUNT; i++)
		if (signals[i] != SIGHUP || saved_actions[i].sa_handler != SIG_IGN) /* nohup */
			sigaction(signals[i], &action, NULL);
	return &received;
}

void deferred_exit_end(void)
{
	restore_actions();
	fd_close(null_fd);
	null_fd = -1;
	if (received == 0)
		return;
	signal(received, SIG_DFL);
	raise(received);
}
