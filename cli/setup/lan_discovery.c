#include "cli/setup/lan_discovery.h"

#include <errno.h>
#include <poll.h>
#include <sodium.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "cli/base/clock.h"
#include "cli/base/command.h"
#include "core/base/must.h"
#include "core/proto/node_info.h"
#include "core/proto/rpc.h"
#include "discovery/beacon.h"
#include "net/os/interfaces.h"
#include "net/os/multicast_socket.h"
#include "net/os/sockaddr.h"
#include "net/transport/seal.h"

#define ASK_EVERY_MS 1000

struct ear {
	struct pollfd fd[MULTICAST_DOORS];
	struct group group[MULTICAST_DOORS];
	uint32_t count; /* that work */
	struct addr ours;
	struct identity me;
	struct seal seal; /* 10 KiB and tables: not for the stack twice */
};

/* Returns 0, or why the last group could not be joined when none could. */
static int open_sockets(struct ear *e, const struct config *c)
{
	struct interface seen[INTERFACES_MAX];
	struct group group[MULTICAST_DOORS];
	uint32_t count = groups_choose(c, e->ours, false, seen, interfaces_list(seen), group);
	int bad = ENODEV;

	for (uint32_t i = 0; i < count; i++) {
		int why = group_open(&group[i], c->multicast_ttl, &e->fd[e->count].fd);

		if (why != 0) {
			bad = why;
			continue;
		}
		e->fd[e->count].events = POLLIN;
		e->group[e->count++] = group[i];
	}
	return e->count > 0 ? 0 : bad;
}

/* As a node that is alone does: who is settled answers within a moment, instead of at its next turn. */
static void ask(struct ear *e, const struct config *c)
{
	struct beacon b = {
		.roles = ROLE_WORKER, .addr = config_advertised(c, e->ours), .alone = true};
	struct buffer body, out;

	buffer_init(&body, BEACON_MAX_LEN);
	buffer_init(&out, PACKET_MAX);
	enum err err = beacon_put(&b, &body);
	if (!err)
		err = seal_put_beacon(&e->seal, buffer_bytes(&body), &out);
	must(err == OK);
	for (uint32_t i = 0; i < e->count; i++) {
		union sockaddr_any where;
		socklen_t len = sockaddr_put(e->group[i].addr, &where);

		(void)!sendto(e->fd[i].fd, out.at, out.len, 0, &where.any,
			      len); /* we listen all the same */
	}
	buffer_fini(&body);
	buffer_fini(&out);
}

/* One datagram: true when it was a node's beacon. */
static bool hear(struct ear *e, int fd, struct beacon *b)
{
	uint8_t room[PACKET_MAX + 1];
	union sockaddr_any from;
	socklen_t from_len = sizeof(from);
	struct sealed sealed;
	ssize_t n = recvfrom(fd, room, sizeof(room), 0, &from.any, &from_len);

	if (n <= 0 || seal_open_beacon(&e->seal, bytes_of(room, (size_t)n), &sealed) != OK ||
	    beacon_get(sealed.body, b) != OK)
		return false;
	if (b->addr.family == ADDR_V6)
		b->addr.scope = sockaddr_get(&from.any).scope;
	return true;
}

/* The first beacon that comes within `ms`. */
static bool hear_any(struct ear *e, int ms, struct beacon *b)
{
	if (poll(e->fd, e->count, ms) <= 0)
		return false;
	for (uint32_t i = 0; i < e->count; i++)
		if (e->fd[i].revents != 0 && hear(e, e->fd[i].fd, b))
			return true;
	return false;
}

static bool listen_until(struct ear *e, const struct config *c, int wait_ms, struct addr *out)
{
	int64_t until = steady_ms() + wait_ms, next = 0;
	struct beacon b;
	bool worker = false;

	while (steady_ms() < until) {
		if (steady_ms() >= next) {
			if (worker)
				return true; /* schedulers had a second to answer, too */
			ask(e, c);
			next = steady_ms() + ASK_EVERY_MS;
		}
		int64_t left = (next < until ? next : until) - steady_ms();
		if (!hear_any(e, left > 0 ? (int)left : 0, &b))
			continue;
		/* A first scheduler is alone, too; another worker that is alone knows no more than we do. */
		if (b.roles & ROLE_SCHEDULER) {
			*out = b.addr;
			return true;
		}
		if (!b.alone)
			*out = b.addr;
		worker = worker || !b.alone;
	}
	return worker;
}

/* `224.2.2.3`, or the first of several. */
static struct addr_text group_text(const struct config *c, struct addr ours)
{
	struct addr group[MULTICAST_GROUPS];

	return config_groups(c, ours, group) > 0 ? addr_ip_text(group[0]) : (struct addr_text){""};
}

int hear_cluster(const struct config *c, const struct keyring *ring, struct addr ours, int wait_ms,
		 struct addr *out)
{
	static struct ear e;
	uint8_t seed[32], random[32];
	bool found = false;

	e = (struct ear){.ours = ours};
	randombytes_buf(seed, sizeof(seed));
	randombytes_buf(random, sizeof(random));
	identity_make(&e.me, seed);
	seal_init(&e.seal, ring, e.me.id, 1, random);
	int bad = open_sockets(&e, c);
	if (bad == 0)
		found = listen_until(&e, c, wait_ms, out);
	for (uint32_t i = 0; i < e.count; i++)
		close(e.fd[i].fd);
	seal_fini(&e.seal);
	identity_wipe(&e.me);
	sodium_memzero(seed, sizeof(seed));
	if (bad != 0)
		return fail(EXIT_NOBODY,
			    "multicast does not work here (%s): use the whole invite, with its "
			    "@address",
			    strerror(bad));
	if (!found)
		return fail(
			EXIT_NOBODY,
			"nobody of cluster \"%s\" was heard on %s port %u within %d s: use the "
			"whole invite, with its @address; or let multicast in: sudo ufw allow in "
			"proto udp to %s port %u, or sudo firewall-cmd --add-port=%u/udp",
			ring->cluster, group_text(c, ours).s, c->multicast_port, wait_ms / 1000,
			group_text(c, ours).s, c->multicast_port, c->multicast_port);
	return EXIT_GOOD;
}
