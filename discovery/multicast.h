/* Beacons to a multicast group: soon while alone, slowly for ever after.
 *
 * A beacon is a hint only. Whoever is alone and hears one dials its sender. A node that has joined answers one who is
 * alone with a beacon of its own, to the group, after a random moment and only if no other member was quicker (as mDNS
 * suppresses known answers); so a newcomer to a thousand is not dialled by a thousand.
 *
 * Each node has turns to speak, each after up to twice as long as the one before, from beacon_first_ms to beacon_last_ms
 * (Trickle, RFC 6206). A turn passes in silence when CROWD beacons of others were heard since the last: whoever listened
 * has heard enough to join somebody. So the group carries about the same number whatever its size, and two that are
 * alone lose nothing. And whatever the reason, who has heard anybody sends no more than MULTICAST_BURST_MAX in 5 s.
 *
 *   turn --passed (send_periodic_beacon)--> the next after [wait/2, wait], wait doubles
 *   a join (multicast_joined) --> wait is the longest at once
 *   the network is back (multicast_door) --> wait is the shortest again */
#ifndef DISCOVERY_MULTICAST_H
#define DISCOVERY_MULTICAST_H

#include "core/base/rng.h"
#include "discovery/discovery.h"

#define MULTICAST_EMIT_MAX  8u /* candidates in one window: the rest is heard again */
#define MULTICAST_BURST_MAX 3u /* own beacons within 5 s, once anybody was heard */

struct multicast {
	const struct discovery_config *config;
	struct rng rng;
	bool joined;
	uint32_t interval_ms;    /* longest wait for the next turn */
	uint32_t received_count; /* beacons of others since the last turn */
	uint64_t next_beacon_us;
	uint64_t sent_us[MULTICAST_BURST_MAX]; /* our last beacons, the oldest first */
	/* an answer under way to one who is alone; answer_us is UINT64_MAX when there is none */
	uint64_t reply_due_us, last_reply_us;
	struct addr newcomer;
	uint8_t newcomer_roles;
	/* what was given in this window */
	uint64_t window_started_us;
	uint32_t emitted_count;
	struct addr emitted[MULTICAST_EMIT_MAX];
	/* whether the network carries beacons at all */
	uint64_t started_us;
	uint64_t last_remote_us; /* when another machine was heard last */
	uint64_t next_rejoin_us; /* next look whether that is due */
	bool hint_logged;        /* of what to do when nobody is ever heard */
	/* for the sheet */
	uint64_t last_received_us; /* 0: never */
	enum err decode_err;       /* of the last beacon that was no good; OK after a good one */
	enum err socket_err;       /* why no beacon comes or goes now */
};

void multicast_init(struct multicast *m, const struct discovery_config *config, uint64_t now_us);
void multicast_wake(struct multicast *m, uint64_t now_us, struct outbox *outbox);
/* An opened beacon. */
void multicast_handle_beacon(struct multicast *m, const struct event *event, struct outbox *outbox);
/* EVENT_MULTICAST */
void multicast_handle_socket_state(struct multicast *m, const struct event *event);
/* A join succeeded, by whatever mechanism. */
void multicast_joined(struct multicast *m, uint64_t now_us);
uint64_t multicast_deadline_us(const struct multicast *m);
void multicast_list_status(const struct multicast *m, uint64_t now_us,
			   struct listing_builder *listing);

#endif
