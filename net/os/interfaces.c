/* Reads interface addresses and default routes from the kernel. */
#include "net/os/interfaces.h"

#include <errno.h>
#include <ifaddrs.h>
#include <linux/if_addr.h>
#include <net/if.h>
#include <sodium.h>
#include <stdio.h>
#include <string.h>

#include "core/base/grow.h"
#include "core/base/must.h"
#include "core/os/fd.h"
#include "net/os/sockaddr.h"

static_assert(INTERFACE_NAME_MAX == IFNAMSIZ, "must match the kernel's limit");

static bool is_link_local(struct addr addr)
{
	return (addr.family == ADDR_V6 && addr.ip[0] == 0xfe && (addr.ip[1] & 0xc0) == 0x80) ||
	       (addr.family == ADDR_V4 && addr.ip[0] == 169 && addr.ip[1] == 254);
}

static void mark_default_route(struct interface *interfaces, uint32_t count, const char *name,
			       uint8_t family)
{
	for (uint32_t i = 0; i < count; i++)
		if (interfaces[i].addr.family == family && strcmp(interfaces[i].name, name) == 0)
			interfaces[i].default_route = true;
}

/* VirtualBox and QEMU give every VM the address 10.0.2.15, and the gateway 10.0.2.2. */
static void mark_vm_nat(struct interface *interfaces, uint32_t count, const char *name,
			struct addr gateway)
{
	bool is_nat = false;

	if (!addr_ip_equal(gateway, addr_v4(10, 0, 2, 2, 0)))
		return;
	for (uint32_t i = 0; i < count; i++)
		if (addr_ip_equal(interfaces[i].addr, addr_v4(10, 0, 2, 15, 0)))
			is_nat |= strcmp(interfaces[i].name, name) == 0;
	for (uint32_t i = 0; i < count && is_nat; i++)
		interfaces[i].vm_nat |= strcmp(interfaces[i].name, name) == 0;
}

/* Line format: `Iface Destination Gateway Flags RefCnt Use Metric Mask ...`, addresses in hex. */
static void read_routes_v4(struct interface *interfaces, uint32_t count)
{
	FILE *file = fopen("/proc/net/route", "re");
	char line[256];
	char name[INTERFACE_NAME_MAX];
	unsigned int destination, gateway, mask;

	if (file == NULL)
		return;
	while (fgets(line, sizeof line, file) != NULL) {
		struct addr via = {.family = ADDR_V4};

		if (sscanf(line, "%15s %x %x %*x %*d %*d %*d %x", name, &destination, &gateway,
			   &mask) != 4 ||
		    destination != 0 || mask != 0)
			continue;
		memcpy(via.ip, &gateway, 4);
		mark_default_route(interfaces, count, name, ADDR_V4);
		mark_vm_nat(interfaces, count, name, via);
	}
	fclose(file);
}

/* Line format: `destination length source length next metric refs use flags name`. The default
 * route on lo is the kernel's "unreachable" entry, and is skipped. */
static void read_routes_v6(struct interface *interfaces, uint32_t count)
{
	FILE *file = fopen("/proc/net/ipv6_route", "re");
	char line[256];
	char destination[33];
	char name[INTERFACE_NAME_MAX];
	unsigned int len;

	if (file == NULL)
		return;
	while (fgets(line, sizeof line, file) != NULL)
		if (sscanf(line, "%32s %x %*s %*x %*s %*x %*x %*x %*x %15s", destination, &len,
			   name) == 3 &&
		    len == 0 && strspn(destination, "0") == 32 && strcmp(name, "lo") != 0)
			mark_default_route(interfaces, count, name, ADDR_V6);
	fclose(file);
}

/* Line format: `address index length scope flags name`, in hex. getifaddrs() omits these flags. */
static void mark_temporary(struct interface *interfaces, uint32_t count)
{
	FILE *file = fopen("/proc/net/if_inet6", "re");
	struct addr addr = {.family = ADDR_V6};
	char line[256];
	char hex[33];
	unsigned int flags;

	if (file == NULL)
		return;
	while (fgets(line, sizeof line, file) != NULL) {
		if (sscanf(line, "%32s %*x %*x %*x %x", hex, &flags) != 2 ||
		    !(flags & IFA_F_TEMPORARY) ||
		    sodium_hex2bin(addr.ip, sizeof addr.ip, hex, strlen(hex), NULL, NULL, NULL) !=
			    0)
			continue;
		for (uint32_t i = 0; i < count; i++)
			if (addr_ip_equal(interfaces[i].addr, addr))
				interfaces[i].temporary = true;
	}
	fclose(file);
}

static uint8_t prefix_len(const struct sockaddr *netmask)
{
	const struct addr mask = sockaddr_to_addr(netmask);
	int len = 0;

	for (size_t i = 0; i < sizeof(mask.ip); i++)
		len += __builtin_popcount(mask.ip[i]);
	return (uint8_t)len;
}

uint32_t interfaces_list(struct interface **out)
{
	struct ifaddrs *ifaddrs;
	struct interface *interfaces = NULL;
	uint32_t count = 0, capacity = 0;

	*out = NULL;
	if (getifaddrs(&ifaddrs) < 0)
		return 0;
	for (const struct ifaddrs *ifa = ifaddrs; ifa != NULL; ifa = ifa->ifa_next) {
		struct addr addr = sockaddr_to_addr(ifa->ifa_addr);

		if (addr.family == ADDR_NONE || is_link_local(addr))
			continue;
		GROW(interfaces, capacity, count + 1, 16);
		interfaces[count] = (struct interface){.addr = addr,
						       .up = ifa->ifa_flags & IFF_UP,
						       .prefix_len = prefix_len(ifa->ifa_netmask)};
		snprintf(interfaces[count].name, sizeof interfaces[count].name, "%s",
			 ifa->ifa_name);
		/* Strip an alias suffix, as in `eth0:1`. */
		interfaces[count].name[strcspn(interfaces[count].name, ":")] = 0;
		count++;
	}
	freeifaddrs(ifaddrs);
	read_routes_v4(interfaces, count);
	read_routes_v6(interfaces, count);
	mark_temporary(interfaces, count);
	*out = interfaces;
	return count;
}

bool interfaces_have_addr(struct addr addr)
{
	union sockaddr_any sa;
	socklen_t len = sockaddr_from_addr(addr_with_port(addr, 0), &sa);
	AUTO_FD fd = socket(sa.any.sa_family, SOCK_DGRAM | SOCK_CLOEXEC, 0);
	bool missing = fd >= 0 && bind(fd, &sa.any, len) < 0 && errno == EADDRNOTAVAIL;

	must(len > 0);
	return !missing;
}

struct addr interfaces_route_source(struct addr to)
{
	union sockaddr_any sa;
	socklen_t len = sockaddr_from_addr(to, &sa);
	AUTO_FD fd = socket(sa.any.sa_family, SOCK_DGRAM | SOCK_CLOEXEC, 0);

	/* Connecting a UDP socket looks up the route, and sends nothing. */
	if (fd < 0 || connect(fd, &sa.any, len) < 0 || getsockname(fd, &sa.any, &len) < 0)
		return (struct addr){0};
	return addr_with_port(sockaddr_to_addr(&sa.any), 0);
}
