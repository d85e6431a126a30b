/* Keeps a failing accept() from becoming a busy loop. */
#include "core/os/accept.h"

#include <errno.h>
#include <poll.h>
#include <stddef.h>
#include <sys/socket.h>

#define PAUSE_MS 50

int accept_or_pause(int listener, int flags)
{
	const int fd = accept4(listener, NULL, NULL, flags);
	const int errnum = errno;

	if (fd < 0 && errnum != EAGAIN && errnum != ECONNABORTED)
		(void)poll(NULL, 0, PAUSE_MS);
	errno = errnum;
	return fd;
}
