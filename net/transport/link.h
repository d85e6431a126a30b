/* All streams of one node: whom they lead to, what waits for them, when they end.
 *
 * A core posts a frame to a peer; here it finds the stream, or dials one and waits for its handshake. What the doors
 * say of raw connections (ACCEPTED, DIALED, INPUT, CLOSED) becomes EVENT_LINK and EVENT_FRAME, handed to `deliver`.
 *
 * A stream's number (peer.link) is its connection's. Those we dial have LINK_DIALLED set, so the doors number what
 * they accept from 1 upwards and the two never meet. A number is never used twice.
 *
 * Two streams with one peer and purpose may live: both may have dialled at once. A POST to an id takes the one we
 * dialled, else the one we accepted. peer.addr of an accepted stream has the port its hello names: it can be dialled.
 *
 * Invariants
 *   1  A frame is delivered only between its stream's EVENT_LINK up and down.
 *   2  A dialled stream ends with exactly one EVENT_LINK down, unless unlinked; an accepted one only if it was up.
 *   3  At most HANDSHAKES_MAX accepted handshakes run; none longer than HANDSHAKE_TIMEOUT_MS.
 *   4  No frame reaches `deliver` whose sender's roles may not send its type (core/proto/frame_types.h).
 *   5  What is posted to one stream comes out in order; what was posted for an id goes to no other id.
 *   6  A stream with an earlier life of a peer ends, as broken, before one with a later life is up. */
#ifndef NET_TRANSPORT_LINK_H
#define NET_TRANSPORT_LINK_H

#include <stdint.h>

#include "core/machine/effect.h"
#include "core/machine/event.h"
#include "core/machine/outbox.h"
#include "core/proto/identity.h"
#include "net/transport/channel.h"
#include "net/transport/reject_log.h"

#define LINK_DIALLED (1ull << 63)
#define LINK_NO_UID  UINT32_MAX /* frame.uid of what did not come from the local socket */

struct links; /* opaque */

struct links_config {
	const struct identity *identity; /* outlives the table */
	const struct keyring *keyring;   /* outlives the table; its keys may change between steps */
	/* The kernel's randomness; the simulator's comes from its seed. All ephemeral keys come of it: whoever knows it
	 * and the node's key can read every stream, so 64 bits of it are not enough. */
	uint8_t random[32];
	struct reject_log *reject_log;    /* outlives the table: who was told off lately */
	uint8_t version_min, version_max; /* of the protocol; 0: what this program speaks */
	void *context;
	/* Fills store, epoch, boot, roles, port: as they are now. */
	void (*fill_hello)(void *context, struct hello *out);
	/* May call links_send, links_disconnect and links_peer_hello; not links_step. The event lives for the call. */
	void (*deliver)(void *context, const struct event *event);
};

struct links_stats {
	uint64_t streams; /* now */
	uint64_t dialled; /* since start, as all below */
	uint64_t accepted;
	uint64_t opened;    /* handshakes that ended well */
	uint64_t failed;    /* that did not */
	uint64_t timed_out; /* among the failed, as the next */
	uint64_t evicted;   /* strangers' handshakes dropped for newer ones */
	uint64_t frames_in;
	uint64_t frames_out;
	uint64_t refused_type;  /* frames whose sender may not send them, or of an unknown type */
	uint64_t refused_queue; /* posts beyond CHANNEL_QUEUE_MAX, FRAME_MAX or LINKS_MAX */
	uint64_t refused_peer;  /* posts to nobody: no such stream, and no address */
};

/* NULL: the identity's key is none, or no memory. */
struct links *links_open(const struct links_config *config);
/* Says nothing to anybody. */
void links_close(struct links *l);

/* Raw stream events and EVENT_WAKE; all others are ignored. */
void links_step(struct links *l, const struct event *event, struct outbox *outbox);
/* An EFFECT_FRAME. It is read before anything is put into the outbox, so it may lie there. */
void links_send(struct links *l, uint64_t now_us, const struct effect *effect,
		struct outbox *outbox);
/* An EFFECT_CLOSE_LINK: closes the stream of that number, else all with that id and purpose. Whoever asks knows: no
 * EVENT_LINK follows. */
void links_disconnect(struct links *l, const struct effect *effect, struct outbox *outbox);
uint64_t links_deadline_us(const struct links *l);

/* What the peer of an open stream said of itself; NULL when there is no such, or it is local. Lives until the next
 * call that is not const. */
const struct hello *links_peer_hello(const struct links *l, uint64_t conn);
struct links_stats links_stats(const struct links *l);

#endif
