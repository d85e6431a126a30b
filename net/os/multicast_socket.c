#include "net/os/multicast_socket.h"

#include <errno.h>
#include <net/if.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "core/base/must.h"
#include "net/os/sockaddr.h"

_Static_assert(INTERFACE_NAME_MAX == IFNAMSIZ, "as the kernel has it");

/* Does the interface have our private address? Every 127.x.y.z is lo's, though only one is listed. */
static bool carries(const char *name, struct addr ours, const struct interface *seen,
		    uint32_t count)
{
	if (addr_is_loopback(ours))
		return strcmp(name, "lo") == 0;
	for (uint32_t i = 0; i < count; i++)
		if (addr_same_ip(seen[i].addr, ours) && strcmp(seen[i].name, name) == 0)
			return true;
	return false;
}

static uint32_t add(struct group out[MULTICAST_DOORS], uint32_t count, const struct group *g)
{
	for (uint32_t i = 0; i < count; i++)
		if (group_same(&out[i], g))
			return count;
	if (count < MULTICAST_DOORS)
		out[count++] = *g;
	return count;
}

uint32_t groups_choose(const struct config *c, struct addr ours, bool dev,
		       const struct interface *seen, uint32_t count,
		       struct group out[MULTICAST_DOORS])
{
	struct addr addr[MULTICAST_GROUPS];
	uint32_t groups = config_groups(c, ours, addr), chosen = 0;
	struct bytes item;

	for (uint32_t i = 0; i < groups; i++) {
		const char *at = c->multicast_interfaces;
		struct group g = {.addr = addr[i]};

		while (config_item(&at, &item)) {
			(void)snprintf(g.interface, sizeof g.interface, "%.*s", (int)item.len,
				       (const char *)item.at);
			chosen = add(out, chosen, &g);
		}
		for (uint32_t k = 0; k < count && !c->multicast_interfaces[0]; k++) {
			if (!carries(seen[k].name, ours, seen, count) &&
			    !(dev && strcmp(seen[k].name, "lo") == 0))
				continue;
			memcpy(g.interface, seen[k].name, sizeof g.interface);
			chosen = add(out, chosen, &g);
		}
	}
	for (uint32_t i = 0; i < chosen; i++)
		if (ours.family == ADDR_V4 && out[i].addr.family == ADDR_V4 &&
		    carries(out[i].interface, ours, seen, count))
			out[i].source = addr_with_port(ours, 0);
	return chosen;
}

bool group_same(const struct group *a, const struct group *b)
{
	return strcmp(a->interface, b->interface) == 0 && addr_same(a->addr, b->addr) &&
	       addr_same(a->source, b->source);
}

/* Sockets: returns 0 or an errno. */

static int set(int fd, int level, int option, int value)
{
	return setsockopt(fd, level, option, &value, sizeof value) < 0 ? errno : 0;
}

static int join_v4(int fd, const struct group *g, int ttl, unsigned index)
{
	struct ip_mreqn join = {.imr_ifindex = (int)index};
	int bad;

	memcpy(&join.imr_multiaddr, g->addr.ip, 4);
	if ((bad = set(fd, IPPROTO_IP, IP_MULTICAST_ALL, 0)) != 0 ||
	    (bad = set(fd, IPPROTO_IP, IP_MULTICAST_LOOP, 1)) != 0 ||
	    (bad = set(fd, IPPROTO_IP, IP_MULTICAST_TTL, ttl)) != 0)
		return bad;
	if (setsockopt(fd, IPPROTO_IP, IP_ADD_MEMBERSHIP, &join, sizeof join) < 0)
		return errno;
	if (g->source.family == ADDR_V4)
		memcpy(&join.imr_address, g->source.ip, 4);
	return setsockopt(fd, IPPROTO_IP, IP_MULTICAST_IF, &join, sizeof join) < 0 ? errno : 0;
}

static int join_v6(int fd, const struct group *g, int hops, unsigned index)
{
	struct ipv6_mreq join = {.ipv6mr_interface = index};
	int bad;

	memcpy(&join.ipv6mr_multiaddr, g->addr.ip, 16);
	(void)set(fd, IPPROTO_IPV6, IPV6_MULTICAST_ALL, 0); /* since Linux 4.20 */
	if ((bad = set(fd, IPPROTO_IPV6, IPV6_V6ONLY, 1)) != 0 ||
	    (bad = set(fd, IPPROTO_IPV6, IPV6_MULTICAST_LOOP, 1)) != 0 ||
	    (bad = set(fd, IPPROTO_IPV6, IPV6_MULTICAST_HOPS, hops)) != 0 ||
	    (bad = set(fd, IPPROTO_IPV6, IPV6_MULTICAST_IF, (int)index)) != 0)
		return bad;
	return setsockopt(fd, IPPROTO_IPV6, IPV6_JOIN_GROUP, &join, sizeof join) < 0 ? errno : 0;
}

int group_open(const struct group *g, uint32_t ttl, int *out)
{
	unsigned index = if_nametoindex(g->interface);
	struct addr at = g->addr;
	union sockaddr_any where;
	int bad;

	if (index == 0)
		return ENODEV;
	at.scope = at.family == ADDR_V6 ? index : 0;
	socklen_t len = sockaddr_put(at, &where);
	int fd = socket(where.any.sa_family, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
	if (fd < 0)
		return errno;
	/* Without it (before Linux 5.7 not everybody may) an IPv6 group is heard from every interface it is joined on. */
	(void)setsockopt(fd, SOL_SOCKET, SO_BINDTODEVICE, g->interface,
			 (socklen_t)strlen(g->interface) + 1);
	bad = set(fd, SOL_SOCKET, SO_REUSEADDR, 1);
	if (bad == 0)
		bad = at.family == ADDR_V4 ? join_v4(fd, g, (int)ttl, index)
					   : join_v6(fd, g, (int)ttl, index);
	if (bad == 0 && bind(fd, &where.any, len) < 0)
		bad = errno;
	if (bad != 0) {
		close(fd);
		return bad;
	}
	*out = fd;
	return 0;
}
