/* Unix socket helpers shared by the keeper and the agent. */
#include "sched/worker/keeper/os/socket.h"

#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#include "core/base/limits.h"
#include "core/os/fd.h"

#define BACKLOG 4

/* sun_path holds only 107 bytes, so address the socket through /proc/self/fd. Returns a directory
 * descriptor that must stay open while `out` is used, or a negative errno. */
static int make_address(const char *path, struct sockaddr_un *out)
{
	char directory[KEEPER_TEXT_MAX], name[KEEPER_TEXT_MAX];

	if (strlen(path) >= sizeof(directory))
		return -ENAMETOOLONG;
	snprintf(directory, sizeof(directory), "%s", path);
	snprintf(name, sizeof(name), "%s", path);
	int fd = open(dirname(directory), O_PATH | O_DIRECTORY | O_CLOEXEC);
	if (fd < 0)
		return -errno;
	*out = (struct sockaddr_un){.sun_family = AF_UNIX};
	int len = snprintf(out->sun_path, sizeof(out->sun_path), "/proc/self/fd/%d/%s", fd,
			   basename(name));
	if (len < 0 || (size_t)len >= sizeof(out->sun_path)) {
		close(fd);
		return -ENAMETOOLONG;
	}
	return fd;
}

static int connect_to(const struct sockaddr_un *address)
{
	int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);

	if (fd < 0)
		return -errno;
	if (connect(fd, (const struct sockaddr *)address, sizeof(*address)) == 0)
		return fd;
	fd_close(fd);
	return -errno;
}

static int listen_at(const struct sockaddr_un *address)
{
	int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);

	if (fd < 0)
		return -errno;
	fchmod(fd, 0600); /* bind creates the file with this mode */
	if (bind(fd, (const struct sockaddr *)address, sizeof(*address)) == 0 &&
	    listen(fd, BACKLOG) == 0)
		return fd;
	fd_close(fd);
	return -errno;
}

int keeper_dial(const char *path)
{
	struct sockaddr_un address;
	int directory = make_address(path, &address);

	if (directory < 0)
		return directory;
	int fd = connect_to(&address);
	close(directory);
	return fd;
}

int keeper_listen(const char *path)
{
	struct sockaddr_un address;
	int directory = make_address(path, &address);

	if (directory < 0)
		return directory;
	int fd = connect_to(&address);
	if (fd >= 0) {
		close(fd);
		fd = -EADDRINUSE;
	} else {
		if (fd == -ECONNREFUSED)
			unlink(path);
		fd = listen_at(&address);
	}
	close(directory);
	return fd;
}

bool keeper_peer_allowed(int fd)
{
	const uid_t uid = fd_peer_uid(fd);

	return uid == 0 || uid == geteuid();
}
