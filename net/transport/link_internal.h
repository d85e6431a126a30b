/* Link manager state, private to link.c, link_relay.c and link_events.c. */
#pragma once

#include <stdint.h>

#include "core/machine/outbox.h"
#include "net/transport/link.h"
#include "net/transport/link_table.h"

struct links {
	struct links_config config;
	struct channel_self self;
	uint8_t ratchet_secret[32]; /* source of the next ephemeral key */
	struct link_table table;
	struct certificate presented; /* ours, as of the last links_trust_changed() */
	uint8_t ca_key[32];           /* likewise; a conversion that starts again replaces it */
	/* A direct-mapped cache of verified certificates, by the first byte of the node's key. */
	uint8_t verified_digests[UINT8_MAX + 1][16];
	/* Removed during this step, but not yet freed: a caller may still hold a pointer. */
	struct link_queue removed_links;
	bool stepping, backing_off;
	uint64_t now_us;
	uint64_t wall_us;
	uint64_t turn_count;
	struct buffer scratch; /* output on its way to the outbox */
	struct links_stats stats;
	struct join_log join_log;
	struct link *relayed; /* our link through another scheduler, or NULL */
	struct peer director; /* see links_offer_relay() */
	uint32_t splice_count;
};

/* Allocate a link that is not yet in the table. Returns NULL at LINKS_MAX. */
struct link *link_new(struct links *l, uint64_t conn, uint64_t now_us);
void link_free(struct link *link);
/* Add an outbound link and start connecting. Returns NULL as link_new() does. */
struct link *link_dial(struct links *l, uint64_t now_us, const struct peer *to, uint8_t purpose,
		       struct outbox *outbox);
/* Remove a link from the table. It stays valid until links_free_removed(). */
void link_remove(struct links *l, struct link *link);
void links_free_removed(struct links *l);
/* Emit the scratch buffer as output on `link`, and clear it. */
void link_flush_scratch(struct links *l, struct link *link, struct outbox *outbox);
/* Restart the idle timeout of a gossip link. */
void link_touch(struct links *l, struct link *link, uint64_t now_us);
/* When the first link of `list` times out; UINT64_MAX for never. */
uint64_t link_list_deadline_us(const struct link_table *t, enum link_list list);

/* --- link_relay.c. If a function returns false, the caller closes the link. --- */

/* From links_dial_relay() or links_dial_direct(), and not yet up. It has no frames or events. */
bool link_is_tentative(const struct link *link);
void link_relay_adjust_hello(const struct link *link, struct hello *hello);
/* After the handshake with a relay: prepare the link for a handshake with the director. */
bool link_relay_follow(struct links *l, struct link *link);
/* Make a tentative link an RPC link. It replaces a pending dial, and takes over its frames. */
bool link_relay_promote(struct links *l, struct link *link, struct outbox *outbox);
/* Connect an inbound link that wants a relay to the director. A client has one such pair. */
bool link_splice_open(struct links *l, struct link *link, struct outbox *outbox);
void link_splice_input(struct links *l, struct link *link, struct bytes in, struct outbox *outbox);
/* Handle EVENT_DIALED, EVENT_INPUT or EVENT_CLOSED for either link of a pair. */
void link_splice_step(struct links *l, struct link *link, const struct event *event,
		      struct outbox *outbox);
void link_splice_close(struct links *l, struct link *link, struct outbox *outbox);
