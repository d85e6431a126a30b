/* Abstract Unix sockets whose ends check each other. */
#include "sched/worker/os/session_socket.h"

#include <errno.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include "core/base/must.h"
#include "core/os/accept.h"
#include "core/os/fd.h"

#define BACKLOG 64

static int open_socket(struct bytes name, bool listens)
{
	struct sockaddr_un address = {.sun_family = AF_UNIX};
	const socklen_t len = (socklen_t)(offsetof(struct sockaddr_un, sun_path) + 1 + name.len);
	const int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);

	must(name.len < sizeof(address.sun_path));
	memcpy(address.sun_path + 1, name.data, name.len);
	if (fd < 0)
		return -1;
	if (listens ? bind(fd, (struct sockaddr *)&address, len) == 0 && listen(fd, BACKLOG) == 0
		    : connect(fd, (struct sockaddr *)&address, len) == 0)
		return fd;
	fd_close(fd);
	return -1;
}

static int require_peer(int fd, uid_t uid)
{
	if (fd < 0 || (uid != (uid_t)-1 && fd_peer_uid(fd) == uid))
		return fd;
	close(fd);
	errno = EACCES;
	return -1;
}

int session_socket_listen(struct bytes name)
{
	return open_socket(name, true);
}

int session_socket_dial(struct bytes name)
{
	return require_peer(open_socket(name, false), geteuid());
}

/* The peer of a listener is the user who called listen(). */
int session_socket_accept(int listen_fd)
{
	return require_peer(accept_or_pause(listen_fd, SOCK_CLOEXEC), fd_peer_uid(listen_fd));
}
