/* Who can bind a UDP port beside whom, and what the kernel's table shows. */
#include <errno.h>
#include <poll.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "core/os/fd.h"
#include "net/os/sockaddr.h"
#include "net/os/udp_port.h"

static struct addr ip(const char *text)
{
	struct addr addr;

	assert_int_equal(addr_parse(text, 1, &addr), OK);
	return addr_with_port(addr, 0);
}

static int open_socket(struct addr addr)
{
	return socket(addr.family == ADDR_V6 ? AF_INET6 : AF_INET, SOCK_DGRAM, 0);
}

/* Another program's socket. Sets the port if it is 0. Returns -1 if it cannot bind. */
static int occupy(struct addr *addr, int is_shared)
{
	union sockaddr_any sockaddr;
	socklen_t len = sockaddr_from_addr(*addr, &sockaddr);
	const int fd = open_socket(*addr);

	(void)setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &is_shared, sizeof(is_shared));
	if (bind(fd, &sockaddr.any, len) != 0) {
		fd_close(fd);
		return -1;
	}
	assert_int_equal(getsockname(fd, &sockaddr.any, &len), 0);
	addr->port = sockaddr_to_addr(&sockaddr.any).port;
	return fd;
}

static void table_agrees_with_bind(void **state)
{
	const char *const holders[] = {"127.69.0.1", "127.69.0.2", "0.0.0.0", "::1", "::"};
	const char *const wanted[] = {"127.69.0.1", "::1"};

	(void)state;
	for (size_t i = 0; i < sizeof(holders) / sizeof(*holders); i++)
		for (size_t j = 0; j < sizeof(wanted) / sizeof(*wanted); j++) {
			struct addr held = ip(holders[i]), addr = ip(wanted[j]);
			AUTO_FD usable = occupy(&addr, false);
			AUTO_FD holder = occupy(&held, false);

			if (usable < 0 || holder < 0)
				continue; /* no IPv6 */
			addr.port = held.port;
			const bool is_bound = udp_port_is_bound(addr);
			AUTO_FD fd = occupy(&addr, false);

			assert_int_equal(is_bound, fd < 0);
		}
}

static void ipv6_only_socket_leaves_the_ipv4_port_free(void **state)
{
	struct addr addr = ip("127.69.0.5");
	union sockaddr_any any;
	const int one = 1;
	AUTO_FD holder = open_socket(ip("::"));

	(void)state;
	if (holder < 0)
		skip(); /* no IPv6 */
	fd_close(occupy(&addr, false));
	const socklen_t len = sockaddr_from_addr(addr_with_port(ip("::"), addr.port), &any);

	assert_int_equal(setsockopt(holder, IPPROTO_IPV6, IPV6_V6ONLY, &one, sizeof(one)), 0);
	assert_int_equal(bind(holder, &any.any, len), 0);
	assert_false(udp_port_is_bound(addr));
	assert_true(udp_port_is_bound(addr_with_port(ip("::1"), addr.port)));
}

static void node_takes_the_port_from_a_probe_and_keeps_it(void **state)
{
	struct addr addr = ip("127.69.0.3");
	union sockaddr_any to;

	(void)state;
	fd_close(occupy(&addr, false));
	AUTO_FD announcement = udp_port_announce_probe(addr);
	AUTO_FD probe = open_socket(addr);
	AUTO_FD node = open_socket(addr);

	assert_int_equal(udp_port_announce_probe(addr), -1);
	assert_true(udp_port_bind_probe(probe, addr));
	assert_true(udp_port_bind(node, addr));
	assert_int_equal(occupy(&addr, true), -1);

	const socklen_t len = sockaddr_from_addr(addr, &to);
	struct pollfd readable = {.fd = node, .events = POLLIN};

	assert_int_equal(sendto(probe, "x", 1, 0, &to.any, len), 1);
	assert_int_equal(poll(&readable, 1, 10000), 1);
}

static void nobody_takes_the_port_from_a_program_that_would_share_it(void **state)
{
	struct addr addr = ip("127.69.0.4");
	AUTO_FD program = occupy(&addr, true);
	AUTO_FD fd = open_socket(addr);

	(void)state;
	assert_false(udp_port_bind(fd, addr));
	assert_int_equal(errno, EADDRINUSE);
	assert_false(udp_port_bind_probe(fd, addr));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(table_agrees_with_bind),
		cmocka_unit_test(ipv6_only_socket_leaves_the_ipv4_port_free),
		cmocka_unit_test(node_takes_the_port_from_a_probe_and_keeps_it),
		cmocka_unit_test(nobody_takes_the_port_from_a_program_that_would_share_it),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
