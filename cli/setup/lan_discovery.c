/* A one-off multicast search for a node of the cluster. */
#include "cli/setup/lan_discovery.h"

#include <errno.h>
#include <poll.h>
#include <sodium.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "cli/base/clock.h"
#include "cli/base/fail.h"
#include "core/base/must.h"
#include "core/proto/node_info.h"
#include "core/proto/rpc.h"
#include "discovery/beacon.h"
#include "net/os/interfaces.h"
#include "net/os/multicast_socket.h"
#include "net/os/sockaddr.h"
#include "net/transport/seal.h"

#define BEACON_INTERVAL_MS 1000

struct lan_scan {
	struct pollfd fds[MULTICAST_SOCKETS_MAX];
	struct multicast_group groups[MULTICAST_SOCKETS_MAX];
	uint32_t count; /* sockets that were opened */
	struct addr local_addr;
	struct seal seal; /* large, so keep this struct off the stack */
};

/* Returns 0 if at least one group was joined, else the last errno. */
static int open_sockets(struct lan_scan *scan, const struct config *c)
{
	struct interface *interfaces;
	const uint32_t interface_count = interfaces_list(&interfaces);
	struct multicast_group group[MULTICAST_SOCKETS_MAX];
	uint32_t count =
		multicast_groups_select(c, scan->local_addr, interfaces, interface_count, group);
	int last_errno = ENODEV;

	free(interfaces);
	for (uint32_t i = 0; i < count; i++) {
		int errnum = multicast_socket_open(&group[i], c->multicast_ttl,
						   &scan->fds[scan->count].fd);

		if (errnum != 0) {
			last_errno = errnum;
			continue;
		}
		scan->fds[scan->count].events = POLLIN;
		scan->groups[scan->count++] = group[i];
	}
	return scan->count > 0 ? 0 : last_errno;
}

/* Pose as a node without peers, which makes members respond promptly instead of at their next
 * scheduled beacon. */
static void send_beacon(struct lan_scan *scan, const struct config *c)
{
	struct beacon beacon = {.roles = ROLE_WORKER,
				.addr = config_advertised(c, scan->local_addr),
				.alone = true};
	AUTO_BUFFER body = BUFFER_INIT(BEACON_MAX_LEN);
	AUTO_BUFFER out = BUFFER_INIT(PACKET_MAX);

	must_ok(beacon_encode(&beacon, &body));
	must_ok(seal_encrypt_beacon(&scan->seal, buffer_bytes(&body), &out));
	for (uint32_t i = 0; i < scan->count; i++) {
		union sockaddr_any sockaddr;
		socklen_t len = sockaddr_from_addr(scan->groups[i].addr, &sockaddr);

		/* Ignore send errors: beacons may still arrive. */
		(void)!sendto(scan->fds[i].fd, out.data, out.len, 0, &sockaddr.any, len);
	}
}

/* Read one datagram. Returns true if it is a valid beacon of our cluster. */
static bool receive_beacon(struct lan_scan *scan, int fd, struct beacon *beacon)
{
	uint8_t packet[PACKET_MAX + 1];
	union sockaddr_any from;
	socklen_t from_len = sizeof(from);
	struct decrypted_datagram sealed;
	ssize_t n = recvfrom(fd, packet, sizeof(packet), 0, &from.any, &from_len);

	if (n <= 0 ||
	    seal_decrypt_beacon(&scan->seal, bytes_of(packet, (size_t)n), &sealed) != OK ||
	    beacon_decode(sealed.body, beacon) != OK)
		return false;
	if (beacon->addr.family == ADDR_V6)
		beacon->addr.scope = sockaddr_to_addr(&from.any).scope;
	return true;
}

static bool wait_for_beacon(struct lan_scan *scan, int timeout_ms, struct beacon *beacon)
{
	if (poll(scan->fds, scan->count, timeout_ms) <= 0)
		return false;
	for (uint32_t i = 0; i < scan->count; i++)
		if (scan->fds[i].revents != 0 && receive_beacon(scan, scan->fds[i].fd, beacon))
			return true;
	return false;
}

static bool find_node(struct lan_scan *scan, const struct config *c, int wait_ms, struct addr *out)
{
	int64_t deadline_ms = monotonic_ms() + wait_ms, next_beacon_ms = 0;
	struct beacon beacon;
	bool found_worker = false;

	while (monotonic_ms() < deadline_ms) {
		if (monotonic_ms() >= next_beacon_ms) {
			if (found_worker)
				return true; /* no scheduler responded in that interval */
			send_beacon(scan, c);
			next_beacon_ms = monotonic_ms() + BEACON_INTERVAL_MS;
		}
		int64_t remaining = (next_beacon_ms < deadline_ms ? next_beacon_ms : deadline_ms) -
				    monotonic_ms();
		if (!wait_for_beacon(scan, remaining > 0 ? (int)remaining : 0, &beacon))
			continue;
		/* Accept a lone scheduler, which may be the first node. A lone worker has not
		 * joined the cluster, so it is of no use. */
		if (beacon.roles & ROLE_SCHEDULER) {
			*out = beacon.addr;
			return true;
		}
		if (!beacon.alone)
			*out = beacon.addr;
		found_worker = found_worker || !beacon.alone;
	}
	return found_worker;
}

/* The address of the first multicast group, for messages. */
static struct addr_text group_text(const struct config *c, struct addr local_addr)
{
	struct addr group[MULTICAST_GROUPS_MAX];

	return config_multicast_groups(c, local_addr, group) > 0 ? addr_ip_text(group[0])
								 : (struct addr_text){""};
}

int lan_discovery_find_node(const struct config *c, const struct keyring *ring,
			    struct addr local_addr, int wait_ms, struct addr *out)
{
	static struct lan_scan scan;
	uint8_t key[32], random[32];
	bool found = false;

	scan = (struct lan_scan){.local_addr = local_addr};
	randombytes_buf(key, sizeof(key)); /* only for an id: beacons are not signed */
	randombytes_buf(random, sizeof(random));
	seal_init(&scan.seal, ring, id_from_key(key), 1, random);
	int last_errno = open_sockets(&scan, c);
	if (last_errno == 0)
		found = find_node(&scan, c, wait_ms, out);
	for (uint32_t i = 0; i < scan.count; i++)
		close(scan.fds[i].fd);
	seal_fini(&scan.seal);
	if (last_errno != 0)
		return fail(EXIT_UNAVAILABLE,
			    "cannot use multicast: %s; use the whole invite, with its @address",
			    strerror(last_errno));
	if (!found)
		return fail(
			EXIT_UNAVAILABLE,
			"no node of cluster \"%s\" responded on %s port %u within %d s: use the "
			"whole invite, with its @address; or allow multicast: sudo ufw allow in "
			"proto udp to %s port %u, or sudo firewall-cmd --add-port=%u/udp",
			ring->cluster, group_text(c, local_addr).s, c->multicast_port,
			wait_ms / 1000, group_text(c, local_addr).s, c->multicast_port,
			c->multicast_port);
	return EXIT_OK;
}
