/* Tests whether ports are free, in ways that cannot keep a node from starting. */
#include "cli/setup/ports.h"

#include <errno.h>
#include <stdio.h>
#include <sys/socket.h>
#include <sys/un.h>

#include "core/os/fd.h"
#include "core/proto/view.h"
#include "net/os/sockaddr.h"
#include "net/os/udp_port.h"

#define EPHEMERAL_PORT_MIN 32768u /* Linux's default */

/* With SO_REUSEADDR, which the node also sets, only a listener is in the way. */
static bool is_tcp_port_free(struct addr addr)
{
	union sockaddr_any sockaddr;
	socklen_t len = sockaddr_from_addr(addr, &sockaddr);
	int one = 1;
	AUTO_FD fd = socket(sockaddr.any.sa_family, SOCK_STREAM | SOCK_CLOEXEC, 0);

	if (fd < 0)
		return false;
	(void)setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &one, sizeof(one));
	return bind(fd, &sockaddr.any, len) == 0;
}

bool port_is_free(int type, struct addr addr)
{
	return type == SOCK_STREAM ? is_tcp_port_free(addr) : !udp_port_is_bound(addr);
}

static bool is_free_on_loopback(int type, uint32_t port)
{
	return port_is_free(type, addr_v4(127, 0, 0, 1, (uint16_t)port));
}

/* Test `port`, and the gossip ports of `view_count` views above it. */
static bool are_free(uint32_t port, uint32_t view_count)
{
	bool is_free = is_free_on_loopback(SOCK_STREAM, port);

	for (uint32_t view = 1; view <= view_count && is_free; view++)
		is_free = is_free_on_loopback(SOCK_STREAM, port + view * VIEW_PORT_STEP) &&
			  is_free_on_loopback(SOCK_DGRAM, port + view * VIEW_PORT_STEP);
	return is_free;
}

/* An abstract socket is the lock: like the port, it belongs to the network namespace. Returns the
 * socket, or -1 with errno set. */
static int reserve(uint32_t port)
{
	struct sockaddr_un name = {.sun_family = AF_UNIX};
	const int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);

	if (fd < 0)
		return -1;
	snprintf(name.sun_path + 1, sizeof(name.sun_path) - 1, "witan-port-%u", port);
	if (bind(fd, (struct sockaddr *)&name, sizeof(name)) == 0)
		return fd;
	fd_close(fd);
	return -1;
}

/* The port stays reserved until this process exits, unless the system allows no reservations. */
static uint16_t find_free(uint16_t from, uint32_t view_count)
{
	for (uint32_t port = from; port + view_count * VIEW_PORT_STEP < EPHEMERAL_PORT_MIN;
	     port++) {
		const int reservation = reserve(port);

		if (reservation < 0 && errno == EADDRINUSE)
			continue;
		if (are_free(port, view_count))
			return (uint16_t)port;
		fd_close(reservation);
	}
	return 0;
}

uint16_t ports_find_free(uint16_t from)
{
	return find_free(from, VIEW_COUNT);
}

uint16_t ports_find_free_tcp(uint16_t from)
{
	return find_free(from, 0);
}
