/* The link manager, which owns all stream connections (links) of a node.
 *
 * To send a frame it finds a link to the peer, or dials one and queues the frame until the
 * handshake completes. It turns the I/O driver's raw events (ACCEPTED, DIALED, INPUT, CLOSED) into
 * EVENT_LINK and EVENT_FRAME and passes those to `deliver`.
 *
 * A link is identified by its connection number (peer.link), which is never reused. The driver
 * numbers inbound connections from 1; outbound numbers have LINK_DIALLED set, so the two cannot
 * collide.
 *
 * If two nodes dial each other at once, two links with the same peer and purpose exist, and each
 * side sends on its outbound one. For an inbound link, peer.addr has the port from the peer's
 * hello, so that it can be dialled.
 *
 * Invariants:
 *  1. Frames are delivered only between a link's EVENT_LINK up and down.
 *  2. An outbound link ends with exactly one EVENT_LINK down, and an inbound link does if it was
 *     up. The exceptions are a link closed by links_disconnect(), a dial that a relayed link
 *     replaces, and the failed attempts of links_dial_relay() and links_dial_direct().
 *  3. At most HANDSHAKES_MAX inbound handshakes are pending, and no dial or handshake lasts longer
 *     than SLOW_HANDSHAKE_TIMEOUT_MS.
 *  4. A frame is delivered only if the sender's roles allow its type (core/proto/frame_types.h).
 *  5. Frames on one link stay in order. A frame addressed to a node id reaches no other node.
 *  6. Links to an earlier boot of a peer close, as broken, before a link to a later boot is up.
 *  7. In secure mode, a link is up only while the peer's certificate grants the roles in its hello.
 *     Enrolment links are exempt; they carry only the initiator's requests and their responses.
 *     So are guests, which have the cluster key but neither a certificate nor a port, such as
 *     `witan doctor`. The events of both have PURPOSE_ENROL.
 *  8. At most one link is relayed, and only while no other RPC link to its peer is up. */
#pragma once

#include <stdint.h>

#include "core/machine/effect.h"
#include "core/machine/event.h"
#include "core/machine/log_event.h"
#include "core/machine/outbox.h"
#include "core/proto/identity.h"
#include "net/transport/channel.h"
#include "net/transport/join_log.h"
#include "net/transport/reject_log.h"

#define LINK_DIALLED (1ull << 63)
#define LINK_NO_UID  UINT32_MAX /* frame.uid of a frame from another node */

/* An overloaded node completes no handshake if its peers keep giving up and starting again. */
#define SLOW_HANDSHAKE_TIMEOUT_MS 30000u
/* Anyone who has seen an invite can open enrolment links. At the limit the oldest is closed. */
#define ENROLMENT_LINKS_MAX 256u
/* Longer than a failover, so that a forwarded request can complete. */
#define ENROLMENT_LINK_TTL_MS 15000u
/* Requests on one link, so that each few cost the caller a handshake. One more closes the link. */
#define ENROLMENT_REQUESTS_MAX 8u

struct links; /* opaque */

struct links_config {
	const struct identity *identity; /* borrowed */
	const struct keyring *keyring;   /* borrowed; its keys may change between steps */
	const struct trust *trust;       /* borrowed, or NULL; see links_trust_changed() */
	/* Seed for all ephemeral keys, from the kernel or the simulator. Together with the node's
	 * key it reveals every stream, so it needs full entropy; a 64-bit seed is not enough. */
	uint8_t random[32];
	struct reject_log *reject_log;    /* borrowed */
	uint8_t version_min, version_max; /* protocol versions; 0 for this build's range */
	bool close_idle;                  /* every link to a peer expires like a gossip link */
	bool shares_uploads;              /* so do the bulk links to other workers */
	struct join_log_config join_log;
	void *context;
	/* Fill in the current store, epoch, boot, roles and port. */
	void (*fill_hello)(void *context, struct hello *out);
	/* Optional. Describe a node for the log. The name is NULL if the node is no known member. */
	struct log_subject (*describe_peer)(void *context, struct id id);
	/* May call links_send(), links_disconnect() and links_peer_hello(), but not links_step().
	 * The event is valid only during the call. */
	void (*deliver)(void *context, const struct event *event);
};

struct links_stats {
	uint64_t streams; /* current number of links; the other fields are totals */
	uint64_t dialled; /* also numbers the outbound links */
	uint64_t opened;  /* successful handshakes */
	uint64_t failed;  /* failed handshakes, including `timed_out` and `evicted` */
	uint64_t timed_out;
	uint64_t evicted; /* inbound handshakes dropped at a limit */
	uint64_t frames_in;
	uint64_t frames_out;
	uint64_t refused_type;  /* incoming: type unknown, or not allowed for the sender */
	uint64_t refused_queue; /* outgoing: over CHANNEL_QUEUE_MAX, FRAME_MAX or LINKS_MAX */
	uint64_t refused_peer;  /* outgoing: no link, and no address to dial */
};

/* Returns NULL if the identity's key is invalid. */
struct links *links_open(const struct links_config *config);
/* Free all links without emitting events or effects. Accepts NULL. */
void links_close(struct links *l);

/* Handle a raw stream event or EVENT_WAKE, and close links that have timed out. */
void links_step(struct links *l, const struct event *event, struct outbox *outbox);
/* Execute an EFFECT_FRAME. A frame that cannot be sent is counted and dropped. `effect` may point
 * into `outbox`. */
void links_send(struct links *l, uint64_t now_us, const struct effect *effect,
		struct outbox *outbox);
/* Execute an EFFECT_CLOSE_LINK: close the link `peer.link` or, if that is 0, all links with the
 * given id and purpose. No EVENT_LINK follows. */
void links_disconnect(struct links *l, const struct effect *effect, struct outbox *outbox);
/* Pass an EFFECT_CHECK_LINK on to the driver, for the link that a frame to its peer would use. The
 * link must be connected, but need not be up: a stalled process completes no handshake. */
void links_check(const struct links *l, const struct effect *effect, struct outbox *outbox);
/* Close the links that the trust state no longer allows, and present this node's certificate on the
 * others if it has changed. Like links_step(), this delivers events. */
void links_trust_changed(struct links *l, uint64_t now_us, uint64_t wall_us, struct outbox *outbox);
uint64_t links_deadline_us(const struct links *l);

/* --- The driver's queue, whose overflow closes a link --- */

/* The bytes that certainly fit in the queue of the link that a frame to this peer would use. */
size_t links_queue_room(const struct links *l, const struct peer *to, enum link_purpose purpose);
/* Handle an EVENT_CONGESTED. */
void links_set_congested(struct links *l, uint64_t conn, bool congested);
/* Call when the driver is about to execute the effects. */
void links_end_turn(struct links *l);

/* --- Relaying (link_relay.c). Not to be called from `deliver`, except the last two. --- */

/* A relay closes a connection whose client has sent nothing for this long. */
#define RELAY_IDLE_MS 20000u

/* During a backoff, new RPC links wait as long for their handshake as gossip links always do. */
void links_back_off(struct links *l, bool back_off);
/* Relay other nodes' RPC links to `director`, or none if its id is none. A change closes them. */
void links_offer_relay(struct links *l, const struct peer *director, struct outbox *outbox);
/* Ask `scheduler` for an RPC link to its director, unless one is up. Success is an EVENT_LINK. */
void links_dial_relay(struct links *l, uint64_t now_us, const struct peer *scheduler,
		      struct outbox *outbox);
/* Dial `director` although a relayed link to it is up. On success that link goes down. */
void links_dial_direct(struct links *l, uint64_t now_us, const struct peer *director,
		       struct outbox *outbox);

struct relayed_link {
	struct peer director;
	struct id relay;
};

/* Zeroed if no link is relayed. */
struct relayed_link links_relayed(const struct links *l);
/* Whether an RPC link to `node` is up. */
bool links_is_connected(const struct links *l, struct id node);

/* The peer's hello, or NULL if the link is unknown, not yet up, or local. Valid until the next call
 * that modifies `l`. */
const struct hello *links_peer_hello(const struct links *l, uint64_t conn);
/* See join_log_last_failure(). */
enum connect_result links_join_failure(const struct links *l, struct addr addr);
struct links_stats links_stats(const struct links *l);
