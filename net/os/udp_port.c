/* Only a datagram to the real port shows whether a firewall admits it, so `witan doctor` and
 * `witan join` probe from the gossip port while no node runs. A node must still be able to start.
 *
 * Linux lets two sockets have one UDP port if both set SO_REUSEADDR, and delivers to the later one. A
 * probe always sets it. A node does so only while an abstract socket announces a probe, or it would
 * silently take the port from other programs with that option.
 *
 * A probe announces itself and then tests the TCP port. A node takes the TCP port and then looks for
 * the announcement. So at least one of them notices the other.
 *
 * Any local user can make an announcement, but could as well take the port from a stopped node. Two
 * nodes never share a port, because only one can listen on TCP. */
#include "net/os/udp_port.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/un.h>

#include "core/os/fd.h"
#include "net/os/sockaddr.h"

#define WORD_DIGITS 8u

static bool bind_to(int fd, struct addr addr)
{
	union sockaddr_any sockaddr;
	const socklen_t len = sockaddr_from_addr(addr, &sockaddr);

	return bind(fd, &sockaddr.any, len) == 0;
}

/* --- The kernel's socket table --- */

/* The kernel prints an address as 32-bit words in the machine's byte order. */
static struct addr parse_table_address(const char *hex, uint8_t family)
{
	struct addr addr = {.family = family};

	for (size_t i = 0; i < strlen(hex) / WORD_DIGITS; i++) {
		uint32_t word;

		if (sscanf(hex + i * WORD_DIGITS, "%8x", &word) == 1)
			memcpy(addr.ip + i * sizeof(word), &word, sizeof(word));
	}
	return addr_unmapped(addr);
}

/* Binds an address that no node has, so only a socket on all IPv4 addresses is in the way. */
static bool is_bound_on_all_ipv4(uint16_t port)
{
	AUTO_FD fd = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);

	return fd >= 0 && !bind_to(fd, addr_v4(255, 255, 255, 255, port)) && errno == EADDRINUSE;
}

static bool covers(struct addr bound, struct addr addr)
{
	const struct addr any = {.family = bound.family};
	const bool is_wildcard = addr_ip_equal(bound, any);

	if (bound.family == addr.family)
		return is_wildcard || memcmp(bound.ip, addr.ip, sizeof(addr.ip)) == 0;
	/* The table does not show whether an IPv6 socket has IPV6_V6ONLY. */
	return is_wildcard && bound.family == ADDR_V6 && is_bound_on_all_ipv4(addr.port);
}

/* Line format: `number: address:port ...`, in hex. */
static bool is_in_table(const char *path, uint8_t family, struct addr addr)
{
	FILE *file = fopen(path, "re");
	char line[256], hex[33];
	unsigned int port;
	bool is_found = false;

	if (file == NULL)
		return false;
	while (!is_found && fgets(line, sizeof(line), file) != NULL)
		if (sscanf(line, "%*u: %32[0-9A-F]:%x", hex, &port) == 2 && port == addr.port)
			is_found = covers(parse_table_address(hex, family), addr);
	fclose(file);
	return is_found;
}

bool udp_port_is_bound(struct addr addr)
{
	return is_in_table("/proc/net/udp", ADDR_V4, addr) ||
	       is_in_table("/proc/net/udp6", ADDR_V6, addr);
}

/* --- Binding --- */

/* Like the port, an abstract name belongs to the network namespace. */
static struct sockaddr_un announcement_name(struct addr addr)
{
	struct sockaddr_un name = {.sun_family = AF_UNIX};

	snprintf(name.sun_path + 1, sizeof(name.sun_path) - 1, "witan-probe-%s", addr_text(addr).s);
	return name;
}

int udp_port_announce_probe(struct addr addr)
{
	const struct sockaddr_un name = announcement_name(addr);
	const int fd = socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0);

	if (fd < 0)
		return -1;
	if (bind(fd, (const struct sockaddr *)&name, sizeof(name)) == 0)
		return fd;
	fd_close(fd);
	return -1;
}

static bool is_probe_announced(struct addr addr)
{
	const struct sockaddr_un name = announcement_name(addr);
	AUTO_FD fd = socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0);

	return fd >= 0 && connect(fd, (const struct sockaddr *)&name, sizeof(name)) == 0;
}

static bool set_shared(int fd, int is_shared)
{
	return setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &is_shared, sizeof(is_shared)) == 0;
}

bool udp_port_bind(int fd, struct addr addr)
{
	if (!is_probe_announced(addr))
		return bind_to(fd, addr);
	/* Clear the option again, so that nobody can take the port from the node. */
	return set_shared(fd, true) && bind_to(fd, addr) && set_shared(fd, false);
}

bool udp_port_bind_probe(int fd, struct addr addr)
{
	return !udp_port_is_bound(addr) && set_shared(fd, true) && bind_to(fd, addr);
}
