/* Gossip over streams, for a network that blocks UDP.
 *
 * The fallback ping keeps live members alive without UDP, but a failure is reported only after a
 * nack, and spreads only in datagrams. So a node whose probes are answered over streams alone also
 * sends each datagram as a frame, and its peers do the same towards it. UDP stays in use, and the
 * first ack that arrives that way ends the tunnelling. */
#include <stdlib.h>

#include "core/base/bytes_ops.h"
#include "core/base/must.h"
#include "gossip/internal.h"

/* Flags in a frame's view byte. */
#define FLAG_DATAGRAM       0x80u
#define FLAG_SENDER_BLOCKED 0x40u

/* UDP is blocked after this many acks over streams, spread over this many probe intervals. */
#define STREAM_ACKS_MIN      3u
#define STREAM_INTERVALS_MIN 3u
#define WARNING_INTERVAL_US  (600 * UINT64_C(1000000))
#define BLOCKED_PEERS_MAX    32u /* when full, the oldest is replaced */
#define BLOCKED_PEER_TTL_US  (10 * UINT64_C(1000000))

enum view swim_frame_view(struct bytes body)
{
	if (body.len == 0)
		return VIEW_COUNT;
	const unsigned view = body.data[0] & ~(FLAG_DATAGRAM | FLAG_SENDER_BLOCKED);

	return view < VIEW_COUNT ? (enum view)view : VIEW_COUNT;
}

bool swim_udp_is_blocked(const struct swim *s)
{
	return s->tunnel.udp_blocked && s->members.live.count > 0;
}

/* The entry for `addr`, or else the one that expires first. */
static struct blocked_peer *find_peer(const struct tunnel *t, struct addr addr)
{
	struct blocked_peer *oldest = &t->peers[0];

	for (uint32_t i = 0; i < BLOCKED_PEERS_MAX; i++) {
		if (addr_equal(t->peers[i].addr, addr))
			return &t->peers[i];
		if (t->peers[i].expires_us < oldest->expires_us)
			oldest = &t->peers[i];
	}
	return oldest;
}

static bool is_blocked_peer(const struct swim *s, struct addr addr)
{
	const struct blocked_peer *peer = s->tunnel.peers ? find_peer(&s->tunnel, addr) : NULL;

	return peer != NULL && addr_equal(peer->addr, addr) && s->now_us < peer->expires_us;
}

void tunnel_send(struct swim *s, struct addr to, struct bytes body)
{
	/* A reply over UDP must prove that UDP works in both directions. */
	if (!s->tunnel.is_replying) {
		outbox_datagram(s->outbox, s->view, to, body);
		if (!s->tunnel.udp_blocked && !is_blocked_peer(s, to))
			return;
	}
	const uint8_t header = (uint8_t)(s->view | FLAG_DATAGRAM |
					 (s->tunnel.udp_blocked ? FLAG_SENDER_BLOCKED : 0));
	AUTO_BUFFER frame = BUFFER_INIT(1 + body.len);

	buffer_must_append(&frame, bytes_of(&header, 1));
	buffer_must_append(&frame, body);
	outbox_frame(s->outbox, &(struct peer){.addr = to}, PURPOSE_GOSSIP, FRAME_GOSSIP, 0,
		     buffer_bytes(&frame));
}

/* A frame for a bare address uses the sender's own connection, so its peer has the RPC port. */
bool tunnel_receive(struct swim *s, const struct event *event, struct swim_sender *from)
{
	const uint8_t header = event->frame.body.data[0];
	struct tunnel *t = &s->tunnel;

	if (!(header & FLAG_DATAGRAM))
		return false;
	*from = (struct swim_sender){
		.id = from->id, .tunnelled = true, .addr = view_addr(s->view, from->addr)};
	if (!(header & FLAG_SENDER_BLOCKED))
		return true;
	if (t->peers == NULL)
		t->peers = must_calloc(BLOCKED_PEERS_MAX, sizeof(*t->peers));
	*find_peer(t, from->addr) =
		(struct blocked_peer){from->addr, s->now_us + BLOCKED_PEER_TTL_US};
	return true;
}

static void handle_udp_ack(struct swim *s)
{
	struct tunnel *t = &s->tunnel;

	if (t->warned)
		outbox_log(s->outbox, LOG_LEVEL_INFO, "UDP works again: view=%s",
			   view_name(s->view));
	t->udp_blocked = t->warned = false;
	t->stream_acks = 0;
}

void tunnel_observe_ack(struct swim *s, const struct swim_probe_message *ack, bool ends_probe)
{
	struct tunnel *t = &s->tunnel;

	if (!s->reply.sender.stream && !s->reply.sender.tunnelled) {
		/* A helper may have got the request through the tunnel. */
		if (!t->udp_blocked || id_equal(ack->target, s->reply.sender.id))
			handle_udp_ack(s);
		return;
	}
	if (!ends_probe)
		return;
	if (t->stream_acks == 0)
		t->first_ack_us = s->now_us;
	t->stream_acks += t->stream_acks < STREAM_ACKS_MIN;
	if (t->stream_acks < STREAM_ACKS_MIN ||
	    s->now_us - t->first_ack_us <
		    UINT64_C(1000) * STREAM_INTERVALS_MIN * s->probe_interval_ms)
		return;
	t->udp_blocked = true;
	if (s->now_us < t->next_warning_us)
		return;
	t->next_warning_us = s->now_us + WARNING_INTERVAL_US;
	t->warned = true;
	outbox_log(s->outbox, LOG_LEVEL_WARN,
		   "UDP is blocked, gossip falls back to TCP: view=%s port=%u; allow UDP on this "
		   "port between all nodes, and test it with `witan doctor`",
		   view_name(s->view), (unsigned)swim_member_addr(s, swim_self(s)).port);
}
