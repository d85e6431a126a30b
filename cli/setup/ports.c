/* Tests whether ports are free by binding them. */
#include "cli/setup/ports.h"

#include <sys/socket.h>
#include <unistd.h>

#include "core/proto/view.h"
#include "net/os/sockaddr.h"

#define EPHEMERAL_PORT_MIN 32768u /* Linux's default */

bool port_is_free(int type, struct addr addr)
{
	union sockaddr_any sockaddr;
	socklen_t len = sockaddr_from_addr(addr, &sockaddr);
	int one = 1;
	int fd = socket(sockaddr.any.sa_family, type | SOCK_CLOEXEC, 0);

	if (fd < 0)
		return false;
	/* Like the node, ignore connections in TIME_WAIT. */
	if (type == SOCK_STREAM)
		(void)setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &one, sizeof(one));
	bool is_free = bind(fd, &sockaddr.any, len) == 0;
	close(fd);
	return is_free;
}

static bool is_free_on_loopback(int type, uint32_t port)
{
	return port_is_free(type, addr_v4(127, 0, 0, 1, (uint16_t)port));
}

uint16_t ports_find_free(uint16_t from)
{
	for (uint32_t port = from; port + 2 * VIEW_PORT_STEP < EPHEMERAL_PORT_MIN; port++) {
		bool is_free = is_free_on_loopback(SOCK_STREAM, port);
		for (uint32_t view = 1; view <= VIEW_COUNT && is_free; view++)
			is_free = is_free_on_loopback(SOCK_STREAM, port + view * VIEW_PORT_STEP) &&
				  is_free_on_loopback(SOCK_DGRAM, port + view * VIEW_PORT_STEP);
		if (is_free)
			return (uint16_t)port;
	}
	return 0;
}

uint16_t ports_find_free_tcp(uint16_t from)
{
	for (uint32_t port = from; port < EPHEMERAL_PORT_MIN; port++)
		if (is_free_on_loopback(SOCK_STREAM, port))
			return (uint16_t)port;
	return 0;
}
