/* Link manager: handling of the I/O driver's stream events, and timeouts. */
#include "net/transport/link_internal.h"

#include <assert.h>
#include <sodium.h>
#include <string.h>

#include "core/base/limits.h"
#include "core/base/must.h"
#include "core/proto/node_info.h"

static_assert((int)ROLE_SCHEDULER == FROM_SCHEDULER && (int)ROLE_WORKER == FROM_WORKER,
	      "role bits must equal the frame sender bits");

/* --- closing --- */

static void deliver_link_event(struct links *l, const struct link *link, bool broken)
{
	struct event event = {.kind = EVENT_LINK, .now_us = l->now_us, .wall_us = l->wall_us};

	event.link.peer = (struct peer){.id = link->peer, .addr = link->addr, .link = link->conn};
	event.link.purpose = (enum link_purpose)link->purpose;
	event.link.up = link->up && !link->removed;
	event.link.broken = broken;
	l->config.deliver(l->config.context, &event);
}

/* Remove a link and report it as down. `broken` means that the peer closed it. An inbound link that
 * never completed its handshake is not reported. */
static void close_link(struct links *l, struct link *link, bool broken)
{
	must(l->stepping);

	link_remove(l, link);
	if (!link->up)
		l->stats.failed++;
	if (link->up || link->outbound)
		deliver_link_event(l, link, broken);
}

static void hang_up(struct links *l, struct link *link, struct outbox *outbox)
{
	outbox_hangup(outbox, link->conn);
	close_link(l, link, false);
}

static void fail_link(struct links *l, struct link *link, enum err err, struct outbox *outbox)
{
	must(err != OK);

	if (!link->up && err == ERR_VERSION && link->channel.peer_hello.version_max != 0)
		reject_log_version_mismatch(l->config.reject_log, l->now_us, link->addr,
					    &link->channel.peer_hello, &l->self, outbox);
	else if (!link->up)
		reject_log_report(l->config.reject_log, l->now_us, link->addr, err, outbox);
	if (link->up || link->outbound) /* unauthenticated peers must not flood the log */
		outbox_log(outbox, LOG_LEVEL_DEBUG, "stream ended: addr=%s why=\"%s\"",
			   addr_text(link->addr).s, err_text(err));
	hang_up(l, link, outbox);
}

/* --- handshakes and input --- */

/* Derive an ephemeral secret and advance the hash ratchet, so that past keys cannot be recovered
 * from memory. */
static void next_ephemeral_secret(struct links *l, uint8_t out[32])
{
	static const uint8_t label[] = "witan ephemeral";
	uint8_t derived[64];

	must(!crypto_generichash(derived, sizeof(derived), label, sizeof(label) - 1,
				 l->ratchet_secret, sizeof(l->ratchet_secret)));
	memcpy(out, derived, 32);
	memcpy(l->ratchet_secret, derived + 32, 32);
	sodium_memzero(derived, sizeof(derived));
}

static struct hello current_hello(struct links *l, uint8_t purpose)
{
	struct hello hello = {0};

	l->config.fill_hello(l->config.context, &hello);
	hello.purpose = purpose;
	return hello;
}

static void flush_pending_frames(struct links *l, struct link *link, struct outbox *outbox)
{
	struct bytes remaining = buffer_bytes(&link->pending_frames);

	while (remaining.len > 0) {
		size_t len = remaining.len < FRAME_MAX ? remaining.len : FRAME_MAX;
		enum err err = channel_send_encoded(&link->channel, bytes_of(remaining.data, len),
						    &l->scratch);
		must(err == OK);
		link_flush_scratch(l, link, outbox);
		remaining = bytes_of(remaining.data + len, remaining.len - len);
	}
	buffer_fini(&link->pending_frames);
}

/* Check that the authenticated peer is the node we meant to reach. */
static enum err check_peer(const struct links *l, const struct link *link)
{
	struct id id = link->channel.peer_hello.id;

	if (id_equal(id, l->config.identity->id))
		return ERR_EXISTS; /* we dialled ourselves */
	if (link->outbound && !id_is_none(link->peer) && !id_equal(link->peer, id))
		return ERR_REFUSED; /* another node now has that address */
	return OK;
}

/* Close the links to earlier boots of this peer. A machine that loses power sends no reset, and TCP
 * is slow to notice on an idle connection. Frames sent on such a link would be lost. */
static void close_stale_links(struct links *l, const struct link *link, struct outbox *outbox)
{
	const struct hello *hello = &link->channel.peer_hello;
	struct link *stale;

	for (int purpose = PURPOSE_GOSSIP; purpose <= PURPOSE_BULK; purpose++) {
		while ((stale = link_table_find_stale(&l->table, hello->id, (uint8_t)purpose,
						      hello->boot)) != NULL) {
			outbox_hangup(outbox, stale->conn);
			close_link(l, stale, true);
		}
	}
}

static void handle_handshake_done(struct links *l, struct link *link, struct outbox *outbox)
{
	const struct hello *hello = &link->channel.peer_hello;
	enum err err = check_peer(l, link);

	if (err == ERR_EXISTS) /* let the down event show that the address is our own */
		link_table_set_peer(&l->table, link, hello->id);
	if (err) {
		fail_link(l, link, err, outbox);
		return;
	}
	if (!link->outbound) {
		must(id_is_none(link->peer));
		link->purpose = hello->purpose;
		link->addr = addr_with_port(link->addr, hello->port);
	}
	link_table_set_peer(&l->table, link, hello->id);
	close_stale_links(l, link, outbox);
	link->up = true;
	link->last_active_us = l->now_us;
	link_table_move(&l->table, link,
			link->purpose == PURPOSE_GOSSIP ? LINK_GOSSIP : LINK_PERSISTENT);
	l->stats.opened++;
	if (link->channel.used_secondary_key)
		outbox_log(outbox, LOG_LEVEL_INFO,
			   "peer connected with a secondary cluster key: id=%s addr=%s",
			   id_text(link->peer).s, addr_text(link->addr).s);

	/* Send queued frames before reporting the link, so that new frames cannot overtake them. */
	flush_pending_frames(l, link, outbox);
	deliver_link_event(l, link, false);
}

static void deliver_frame(struct links *l, struct link *link, const struct frame *frame)
{
	struct event event = {.kind = EVENT_FRAME, .now_us = l->now_us, .wall_us = l->wall_us};
	uint8_t sender_roles = link->channel.unencrypted
				       ? FROM_CLIENT
				       : link->channel.peer_hello.roles & FROM_NODE;

	must(link->up);

	if ((frame_allowed_senders(frame->type) & sender_roles) == 0) {
		l->stats.refused_type++;
		return;
	}
	l->stats.frames_in++;
	link_touch(l, link, l->now_us);
	event.frame.peer = (struct peer){.id = link->peer, .addr = link->addr, .link = link->conn};
	event.frame.purpose = (enum link_purpose)link->purpose;
	event.frame.type = frame->type;
	event.frame.request_id = frame->request_id;
	event.frame.body = frame->body;
	event.frame.uid = link->uid;
	event.frame.boot = link->channel.peer_hello.boot;
	l->config.deliver(l->config.context, &event);
}

static void handle_input(struct links *l, struct link *link, struct bytes in, struct outbox *outbox)
{
	struct frame frame;

	must(link->connected);

	while (!link->removed) {
		enum channel_result result =
			channel_receive(&link->channel, &in, &l->scratch, &frame);

		if (result == CHANNEL_GOT_ERROR && link->channel.err != ERR_VERSION)
			buffer_clear(&l->scratch); /* discard a partial handshake message */
		link_flush_scratch(l, link, outbox);
		switch (result) {
		case CHANNEL_NEED_MORE:
			must(in.len == 0);
			return;
		case CHANNEL_HANDSHAKE_DONE:
			handle_handshake_done(l, link, outbox);
			break;
		case CHANNEL_GOT_FRAME:
			deliver_frame(l, link, &frame);
			break;
		case CHANNEL_GOT_ERROR:
			fail_link(l, link, link->channel.err, outbox);
			break;
		}
	}
}

static bool accept_local(struct links *l, struct link *link, uint32_t uid)
{
	link->list = LINK_PERSISTENT;
	link->purpose = PURPOSE_LOCAL;
	link->uid = uid;
	link->up = true;
	channel_init_local(&link->channel);
	return link_table_add(&l->table, link);
}

static bool accept_remote(struct links *l, struct link *link, struct outbox *outbox)
{
	struct hello local_hello = current_hello(l, 0);
	uint8_t ephemeral[32];

	link->list = LINK_INBOUND_HANDSHAKE;
	next_ephemeral_secret(l, ephemeral);
	enum err err = channel_accept(&link->channel, &l->self, &local_hello, ephemeral);
	sodium_memzero(ephemeral, sizeof(ephemeral));
	if (err)
		return false;
	if (l->table.lists[LINK_INBOUND_HANDSHAKE].count == HANDSHAKES_MAX) {
		l->stats.evicted++;
		hang_up(l, link_table_first(&l->table, LINK_INBOUND_HANDSHAKE), outbox);
	}
	return link_table_add(&l->table, link);
}

static void handle_accepted(struct links *l, const struct event *event, struct outbox *outbox)
{
	bool local = event->stream.listener == LISTENER_LOCAL;

	must(event->stream.conn != 0);
	must((event->stream.conn & LINK_DIALLED) == 0);

	struct link *link = link_new(l, event->stream.conn, l->now_us);
	if (link != NULL) {
		link->connected = true;
		link->addr = event->stream.from;
	}
	if (link == NULL ||
	    !(local ? accept_local(l, link, event->stream.uid) : accept_remote(l, link, outbox))) {
		if (link != NULL)
			link_free(link);
		l->stats.evicted++;
		l->stats.failed++;
		outbox_hangup(outbox, event->stream.conn);
		return;
	}
	l->stats.accepted++;
	if (local)
		deliver_link_event(l, link, false);
}

static void handle_dialled(struct links *l, struct link *link, enum err err, struct outbox *outbox)
{
	struct hello local_hello;
	uint8_t ephemeral[32];

	must(link->outbound);
	must(!link->connected);

	if (err) {
		/* A refused connection counts as broken: the host is up, but the node is not. */
		close_link(l, link, err == ERR_REFUSED);
		return;
	}
	link->connected = true;
	/* The dial took one round trip and the handshake takes another, so restart the timeout. */
	link->last_active_us = l->now_us;
	link_table_move(&l->table, link, LINK_OUTBOUND_HANDSHAKE);
	local_hello = current_hello(l, link->purpose);
	next_ephemeral_secret(l, ephemeral);
	err = channel_dial(&link->channel, &l->self, &local_hello, ephemeral, &l->scratch);
	sodium_memzero(ephemeral, sizeof(ephemeral));
	if (err) {
		buffer_clear(&l->scratch);
		hang_up(l, link, outbox);
		return;
	}
	link_flush_scratch(l, link, outbox);
}

/* --- timeouts and dispatch --- */

static void expire_links(struct links *l, struct outbox *outbox)
{
	for (enum link_list i = 0; i < LINK_LIST_COUNT; i++) {
		while (link_list_deadline_us(&l->table, i) <= l->now_us) {
			struct link *link = link_table_first(&l->table, i);

			if (!link->up)
				l->stats.timed_out++;
			hang_up(l, link, outbox);
		}
	}
}

static void handle_stream_event(struct links *l, const struct event *event, struct outbox *outbox)
{
	struct link *link = link_table_find_by_conn(&l->table, event->stream.conn);

	if (event->kind == EVENT_ACCEPTED)
		handle_accepted(l, event, outbox);
	else if (link == NULL)
		return; /* a late event for a link that we have closed */
	else if (event->kind == EVENT_DIALED)
		handle_dialled(l, link, event->stream.err, outbox);
	else if (event->kind == EVENT_INPUT)
		handle_input(l, link, event->stream.body, outbox);
	else
		close_link(l, link, event->stream.err != ERR_TIMEOUT);
}

void links_step(struct links *l, const struct event *event, struct outbox *outbox)
{
	must(!l->stepping);

	l->stepping = true;
	l->now_us = event->now_us;
	l->wall_us = event->wall_us;
	if (event->kind == EVENT_ACCEPTED || event->kind == EVENT_DIALED ||
	    event->kind == EVENT_INPUT || event->kind == EVENT_CLOSED)
		handle_stream_event(l, event, outbox);
	expire_links(l, outbox);
	l->stepping = false;
	links_free_removed(l);
}
