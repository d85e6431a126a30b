/* Link manager: RPC links to the director through another scheduler, in the manner of HTTP CONNECT.
 *
 *   client                          scheduler                       director
 *   handshake, hello {wants_relay}  <-> hello {director}
 *                                   dial                        ->
 *   handshake, frames               <-- bytes, copied unread -->    an ordinary inbound link
 *
 * The second handshake is end to end. The director authenticates the client itself, and the
 * scheduler can neither read nor forge a frame. A scheduler connects to nothing but its director. */
#include "core/base/limits.h"
#include "core/base/must.h"
#include "core/proto/node_info.h"
#include "net/transport/link_internal.h"

/* Values of link.purpose that no frame is ever sent for. */
#define PURPOSE_TENTATIVE 0x80u
#define PURPOSE_SPLICED   0x81u

/* A client sends one handshake record before it waits for the director. */
#define EARLY_BYTES_MAX (2 * CHANNEL_HANDSHAKE_MAX)

static void reindex(struct links *l, struct link *link, struct peer peer, uint8_t purpose)
{
	link_table_remove(&l->table, link);
	link->peer = peer.id;
	link->addr = peer.addr;
	link->purpose = purpose;
	link_table_add(&l->table, link);
}

/* --- the client --- */

bool link_is_tentative(const struct link *link)
{
	return link->purpose == PURPOSE_TENTATIVE;
}

static void dial_tentative(struct links *l, uint64_t now_us, const struct peer *to,
			   enum link_route route, struct outbox *outbox)
{
	if (link_table_find_by_peer(&l->table, to->id, PURPOSE_TENTATIVE) != NULL)
		return;
	struct link *link = link_dial(l, now_us, to, PURPOSE_TENTATIVE, outbox);
	if (link != NULL)
		link->route = route;
}

void links_dial_relay(struct links *l, uint64_t now_us, const struct peer *scheduler,
		      struct outbox *outbox)
{
	dial_tentative(l, now_us, scheduler, LINK_TO_RELAY, outbox);
}

void links_dial_direct(struct links *l, uint64_t now_us, const struct peer *director,
		       struct outbox *outbox)
{
	dial_tentative(l, now_us, director, LINK_DIRECT, outbox);
}

bool links_is_connected(const struct links *l, struct id node)
{
	const struct link *link = link_table_find_by_peer(&l->table, node, PURPOSE_RPC);

	return link != NULL && link->up;
}

struct relayed_link links_relayed(const struct links *l)
{
	const struct link *link = l->relayed;

	if (link == NULL)
		return (struct relayed_link){0};
	return (struct relayed_link){{link->peer, link->addr, link->conn}, link->relay};
}

/* Port 0 keeps the director from taking the relay's address for ours. */
void link_relay_adjust_hello(const struct link *link, struct hello *hello)
{
	hello->purpose = link->route == LINK_TO_RELAY ? PURPOSE_GOSSIP : PURPOSE_RPC;
	hello->wants_relay = link->route == LINK_TO_RELAY;
	if (link->route == LINK_RELAYED)
		hello->port = 0;
}

bool link_relay_follow(struct links *l, struct link *link)
{
	const struct hello *hello = &link->channel.peer_hello;
	const struct peer director = {.id = hello->director, .addr = hello->director_addr};

	if (!(hello->roles & ROLE_SCHEDULER) || id_is_none(director.id) ||
	    id_equal(director.id, l->config.identity->id) || links_is_connected(l, director.id))
		return false;
	link->route = LINK_RELAYED;
	link->relay = hello->id;
	link->certificate_verified = false;
	channel_fini(&link->channel);
	reindex(l, link, director, PURPOSE_TENTATIVE);
	return true;
}

bool link_relay_promote(struct links *l, struct link *link, struct outbox *outbox)
{
	struct link *other = link_table_find_by_peer(&l->table, link->peer, PURPOSE_RPC);
	const bool is_relayed = link->route == LINK_RELAYED;

	if (is_relayed && (l->relayed != NULL || (other != NULL && other->up)))
		return false;
	if (other != NULL && !other->up) {
		const struct buffer empty = link->pending_frames;

		link->pending_frames = other->pending_frames;
		other->pending_frames = empty;
		outbox_hangup(outbox, other->conn);
		link_remove(l, other);
	}
	reindex(l, link, (struct peer){.id = link->peer, .addr = link->addr}, PURPOSE_RPC);
	if (is_relayed)
		l->relayed = link;
	return true;
}

/* --- the scheduler in between --- */

void link_splice_close(struct links *l, struct link *link, struct outbox *outbox)
{
	outbox_hangup(outbox, link->conn);
	outbox_hangup(outbox, link->splice->conn);
	link_remove(l, link->splice);
	link_remove(l, link);
	l->splice_count--;
}

static void restart_idle_timeout(struct links *l, struct link *client)
{
	client->last_active_us = l->now_us;
	link_table_move(&l->table, client, LINK_RELAY_CLIENT);
}

bool link_splice_open(struct links *l, struct link *link, struct outbox *outbox)
{
	const struct peer client = {.id = link->channel.peer_hello.id, .addr = link->addr};
	struct link *previous = link_table_find_by_peer(&l->table, client.id, PURPOSE_SPLICED);

	if (link->purpose != PURPOSE_GOSSIP || id_is_none(l->director.id))
		return false;
	if (previous != NULL)
		link_splice_close(l, previous, outbox);
	link->splice = link_dial(l, l->now_us, &(struct peer){.addr = l->director.addr},
				 PURPOSE_SPLICED, outbox);
	if (link->splice == NULL)
		return false;
	link->splice->splice = link;
	l->splice_count++;
	reindex(l, link, client, PURPOSE_SPLICED);
	restart_idle_timeout(l, link);
	return true;
}

void link_splice_input(struct links *l, struct link *link, struct bytes in, struct outbox *outbox)
{
	struct link *to = link->splice;

	if (in.len == 0)
		return;
	if (!link->outbound)
		restart_idle_timeout(l, link);
	if (to->connected)
		outbox_output(outbox, to->conn, in);
	else if (to->pending_frames.len + in.len > EARLY_BYTES_MAX ||
		 buffer_append(&to->pending_frames, in) != OK)
		link_splice_close(l, link, outbox);
}

void link_splice_step(struct links *l, struct link *link, const struct event *event,
		      struct outbox *outbox)
{
	if (event->kind == EVENT_INPUT) {
		link_splice_input(l, link, event->stream.body, outbox);
	} else if (event->kind == EVENT_DIALED && event->stream.err == OK) {
		link->connected = true;
		link_table_move(&l->table, link, LINK_PERSISTENT);
		link_splice_input(l, link->splice, buffer_bytes(&link->pending_frames), outbox);
		buffer_fini(&link->pending_frames);
	} else {
		link_splice_close(l, link, outbox);
	}
}

void links_offer_relay(struct links *l, const struct peer *director, struct outbox *outbox)
{
	if (id_equal(director->id, l->director.id) && addr_equal(director->addr, l->director.addr))
		return;
	must(!l->stepping);
	while (l->splice_count > 0)
		link_splice_close(
			l, link_table_find_by_addr(&l->table, l->director.addr, PURPOSE_SPLICED),
			outbox);
	links_free_removed(l);
	l->director = *director;
}
