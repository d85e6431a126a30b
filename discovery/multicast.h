/* Multicast discovery: sends beacons, frequently at first and slowly after a join.
 *
 * A beacon is only a hint. An unjoined node dials the sender of any beacon. A joined node replies
 * to an unjoined one with its own beacon after a random delay, unless another member replies first
 * (like answer suppression in mDNS). A newcomer is therefore not dialled by the whole cluster.
 *
 * Periodic beacons follow Trickle (RFC 6206). A node skips its beacon if it received
 * SUPPRESS_THRESHOLD others in the interval, which keeps the traffic roughly independent of the
 * cluster size without slowing small clusters.
 *
 *    beacon due     --> next one in [interval / 2, interval]; interval doubles, to BEACON_MAX_MS
 *    first join     --> interval = BEACON_MAX_MS
 *    network is up  --> interval = BEACON_MIN_MS */
#pragma once

#include "core/base/rng.h"
#include "discovery/discovery.h"

#define MULTICAST_EMIT_MAX  8u /* candidates per window; the others will send again */
#define MULTICAST_BURST_MAX 3u /* beacons sent per 5 s, once any has been received */

struct multicast {
	const struct discovery_config *config;
	struct rng rng;
	bool joined;
	uint32_t interval_ms;
	uint32_t received_count; /* beacons from other nodes in this interval */
	uint64_t next_beacon_us;
	uint64_t sent_us[MULTICAST_BURST_MAX]; /* times of our latest beacons, oldest first */
	/* The pending reply to an unjoined node. reply_due_us is UINT64_MAX if there is none. */
	uint64_t reply_due_us, last_reply_us;
	struct addr newcomer;
	uint8_t newcomer_roles;
	/* Candidates emitted in the current window. */
	uint64_t window_started_us;
	uint32_t emitted_count;
	struct addr emitted[MULTICAST_EMIT_MAX];
	/* Detection of a network that does not deliver multicast. */
	uint64_t started_us;
	uint64_t last_remote_us; /* last beacon from another host */
	uint64_t next_rejoin_us; /* next check whether to rejoin the groups */
	bool hint_logged;
	/* Shown by `witan discovery`. */
	uint64_t last_received_us; /* 0: never */
	enum err decode_err;       /* result of decoding the last beacon */
	enum err socket_err;       /* why multicast is unavailable, or OK */
};

void multicast_init(struct multicast *m, const struct discovery_config *config, uint64_t now_us);
void multicast_wake(struct multicast *m, uint64_t now_us, struct outbox *outbox);
/* Handle EVENT_BEACON, which is already decrypted and authenticated. */
void multicast_handle_beacon(struct multicast *m, const struct event *event, struct outbox *outbox);
/* Handle EVENT_MULTICAST: the sockets have become usable or unusable. */
void multicast_handle_socket_state(struct multicast *m, const struct event *event);
/* Call after a join through any mechanism. */
void multicast_joined(struct multicast *m, uint64_t now_us);
uint64_t multicast_deadline_us(const struct multicast *m);
void multicast_list_status(const struct multicast *m, uint64_t now_us,
			   struct listing_builder *listing);
