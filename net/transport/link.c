/* Link manager: setup, and the sending side. Incoming stream events are in link_events.c. */
#include "net/transport/link.h"

#include <sodium.h>
#include <stdlib.h>
#include <string.h>

#include "core/base/limits.h"
#include "core/base/must.h"
#include "net/transport/link_internal.h"

#define SCRATCH_MAX (FRAME_MAX + (64u << 10)) /* the largest frame plus record overhead */
/* Larger output is moved to the outbox instead of copied, and a larger buffer is freed after
 * use. */
#define SCRATCH_RETAINED (64u << 10)

/* --- setup and teardown --- */

struct links *links_open(const struct links_config *config)
{
	struct links *l = must_calloc(1, sizeof(*l));

	must(config->deliver != NULL);
	must(config->fill_hello != NULL);
	must(config->reject_log != NULL);

	l->config = *config;
	l->join_log.config = config->join_log;
	if (channel_self_init(&l->self, config->identity, config->keyring)) {
		free(l);
		return NULL;
	}
	l->self.trust = config->trust;
	l->self.enrol_with_workers = true; /* a running node sends no secret on these links */
	if (trust_has_ca(config->trust)) {
		l->presented = config->trust->certificate;
		memcpy(l->ca_key, config->trust->ca_key, sizeof(l->ca_key));
	}
	if (config->version_max != 0) {
		l->self.version_min = config->version_min;
		l->self.version_max = config->version_max;
	}
	/* Mix in the node's secret key, so that weak randomness helps only an attacker who also has
	 * that key. */
	must(!crypto_generichash(l->ratchet_secret, sizeof(l->ratchet_secret), config->random,
				 sizeof(config->random), config->identity->secret_key,
				 sizeof(config->identity->secret_key)));
	sodium_memzero(l->config.random, sizeof(l->config.random));
	link_table_init(&l->table);
	TAILQ_INIT(&l->removed_links);
	buffer_init(&l->scratch, SCRATCH_MAX);
	return l;
}

void link_free(struct link *link)
{
	channel_fini(&link->channel);
	buffer_fini(&link->pending_frames);
	free(link->account);
	free(link);
}

void links_free_removed(struct links *l)
{
	struct link *next;

	for (struct link *link = TAILQ_FIRST(&l->removed_links); link != NULL; link = next) {
		must(link->removed);
		next = TAILQ_NEXT(link, list_entry);
		link_free(link);
	}
	TAILQ_INIT(&l->removed_links);
}

void links_close(struct links *l)
{
	if (l == NULL)
		return;
	must(!l->stepping);

	for (unsigned i = 0; i < LINK_LIST_COUNT; i++) {
		while (link_table_first(&l->table, i) != NULL) {
			struct link *link = link_table_first(&l->table, i);
			link_table_remove(&l->table, link);
			link_free(link);
		}
	}
	link_table_fini(&l->table);
	channel_self_fini(&l->self);
	buffer_fini(&l->scratch);
	sodium_memzero(l, sizeof(*l));
	free(l);
}

/* --- adding and removing links --- */

struct link *link_new(struct links *l, uint64_t conn, uint64_t now_us)
{
	if (l->table.count >= LINKS_MAX)
		return NULL;

	struct link *link = must_calloc(1, sizeof(*link));
	link->conn = conn;
	link->last_active_us = now_us;
	link->uid = LINK_NO_UID;
	buffer_init(&link->pending_frames, CHANNEL_QUEUE_MAX);
	return link;
}

struct link *link_dial(struct links *l, uint64_t now_us, const struct peer *to, uint8_t purpose,
		       struct outbox *outbox)
{
	struct link *link = link_new(l, LINK_DIALLED | (l->stats.dialled + 1), now_us);

	if (link == NULL)
		return NULL;
	link->outbound = true;
	link->purpose = purpose;
	link->peer = to->id;
	link->addr = to->addr;
	link->list = LINK_OUTBOUND_HANDSHAKE;
	link_table_add(&l->table, link);
	l->stats.dialled++;
	outbox_dial(outbox, link->conn, link->addr);
	return link;
}

void link_remove(struct links *l, struct link *link)
{
	must(!link->removed);

	link_table_remove(&l->table, link);
	if (l->relayed == link)
		l->relayed = NULL;
	link->removed = true;
	TAILQ_INSERT_HEAD(&l->removed_links, link, list_entry);
}

/* --- sending --- */

/* The driver has seen the output of earlier turns, and would have reported a congestion. */
static size_t burst_bytes(const struct links *l, const struct link *link)
{
	return link->congested || link->burst_turn == l->turn_count ? link->burst_bytes : 0;
}

void link_flush_scratch(struct links *l, struct link *link, struct outbox *outbox)
{
	link->burst_bytes = burst_bytes(l, link) + l->scratch.len;
	link->burst_turn = l->turn_count;
	if (l->scratch.len > SCRATCH_RETAINED)
		outbox_output(outbox, link->conn, outbox_adopt(outbox, &l->scratch));
	else if (l->scratch.len > 0)
		outbox_output(outbox, link->conn, buffer_bytes(&l->scratch));
	if (l->scratch.capacity > SCRATCH_RETAINED)
		buffer_fini(&l->scratch);
	else
		buffer_clear(&l->scratch);
}

void link_touch(struct links *l, struct link *link, uint64_t now_us)
{
	/* A guest is known only by its cluster key, which may have been retired since. */
	if (link->list != LINK_GOSSIP || link->purpose == PURPOSE_ENROL)
		return;
	link->last_active_us = now_us;
	link_table_move(&l->table, link, LINK_GOSSIP);
}

static struct link *find_link(const struct links *l, const struct peer *to, uint8_t purpose)
{
	struct link *link = to->link ? link_table_find_by_conn(&l->table, to->link) : NULL;

	if (link == NULL)
		link = link_table_find_by_peer(&l->table, to->id, purpose);
	if (link == NULL && id_is_none(to->id))
		link = link_table_find_by_addr(&l->table, to->addr, purpose);
	return link;
}

/* Only the responder of an enrolment link is checked, so a request never uses an inbound one. */
static struct link *find_enrolment_link(const struct links *l, const struct peer *to, uint8_t type)
{
	if (type != FRAME_REQUEST)
		return link_table_find_by_conn(&l->table, to->link);

	struct link *link = link_table_find_by_addr(&l->table, to->addr, PURPOSE_ENROL);
	return link != NULL && (id_is_none(to->id) || id_equal(to->id, link->peer)) ? link : NULL;
}

/* `storage` holds the frame's body, or is NULL. */
static enum err send_frame(struct links *l, struct link *link, const struct frame *frame,
			   struct buffer *storage, struct outbox *outbox)
{
	if (!link->up)
		return frame_encode(frame, &link->pending_frames);
	if (link->channel.unencrypted && storage != NULL && frame->body.len > SCRATCH_RETAINED) {
		uint8_t header[FRAME_HEADER_LEN];

		frame_encode_header(frame, header);
		outbox_output(outbox, link->conn, bytes_of(header, sizeof(header)));
		(void)outbox_adopt(outbox, storage);
		outbox_output(outbox, link->conn, frame->body);
		return OK;
	}
	const enum err err = channel_send(&link->channel, frame, &l->scratch);

	link_flush_scratch(l, link, outbox);
	return err;
}

void links_send(struct links *l, uint64_t now_us, const struct effect *effect,
		struct outbox *outbox)
{
	struct peer to = effect->frame.peer;
	uint8_t purpose = (uint8_t)effect->frame.purpose;
	struct frame frame = {.type = effect->frame.type,
			      .request_id = effect->frame.request_id,
			      .body = effect->frame.body};

	must(effect->kind == EFFECT_FRAME);
	must(frame_allowed_senders(frame.type) != 0);

	struct link *link = purpose == PURPOSE_ENROL ? find_enrolment_link(l, &to, frame.type)
						     : find_link(l, &to, purpose);
	if (link == NULL) {
		if (addr_is_none(to.addr) || to.addr.port == 0 || purpose == PURPOSE_LOCAL ||
		    (purpose == PURPOSE_ENROL && frame.type != FRAME_REQUEST)) {
			l->stats.refused_peer++;
			return;
		}
		link = link_dial(l, now_us, &to, purpose, outbox);
		if (link == NULL) {
			l->stats.refused_queue++;
			return;
		}
	}
	if (send_frame(l, link, &frame, effect->storage, outbox) != OK) {
		l->stats.refused_queue++;
		return;
	}
	link_touch(l, link, now_us);
	l->stats.frames_out++;
}

size_t links_queue_room(const struct links *l, const struct peer *to, enum link_purpose purpose)
{
	const size_t room = CHANNEL_QUEUE_MAX - CHANNEL_CONGESTED_BYTES;
	const struct link *link = find_link(l, to, (uint8_t)purpose);
	const size_t used = link ? burst_bytes(l, link) + link->pending_frames.len : 0;

	return used < room ? room - used : 0;
}

void links_set_congested(struct links *l, uint64_t conn, bool congested)
{
	struct link *link = link_table_find_by_conn(&l->table, conn);

	if (link)
		link->congested = congested;
}

void links_end_turn(struct links *l)
{
	l->turn_count++;
}

void links_disconnect(struct links *l, const struct effect *effect, struct outbox *outbox)
{
	struct peer to = effect->frame.peer;
	uint8_t purpose = (uint8_t)effect->frame.purpose;
	struct link *link = to.link ? link_table_find_by_conn(&l->table, to.link) : NULL;
	bool by_conn = to.link != 0;

	must(effect->kind == EFFECT_CLOSE_LINK);

	if (!by_conn)
		link = link_table_find_by_peer(&l->table, to.id, purpose);
	while (link != NULL) {
		outbox_hangup(outbox, link->conn);
		link_remove(l, link);
		link = by_conn ? NULL : link_table_find_by_peer(&l->table, to.id, purpose);
	}
	if (!l->stepping)
		links_free_removed(l);
}

void links_check(const struct links *l, const struct effect *effect, struct outbox *outbox)
{
	must(effect->kind == EFFECT_CHECK_LINK);

	const struct link *link = find_link(l, &effect->frame.peer, (uint8_t)effect->frame.purpose);

	if (link == NULL || !link->connected)
		return;
	const struct peer peer = {.id = link->peer, .addr = link->addr, .link = link->conn};

	outbox_check_link(outbox, &peer, effect->frame.purpose);
}

void links_back_off(struct links *l, bool back_off)
{
	l->backing_off = back_off;
}

uint64_t link_list_deadline_us(const struct link_table *t, enum link_list list)
{
	static const uint64_t timeouts_ms[LINK_LIST_COUNT] = {
		[LINK_INBOUND_HANDSHAKE] = SLOW_HANDSHAKE_TIMEOUT_MS,
		[LINK_OUTBOUND_HANDSHAKE] = HANDSHAKE_TIMEOUT_MS,
		[LINK_SLOW_HANDSHAKE] = SLOW_HANDSHAKE_TIMEOUT_MS,
		[LINK_GOSSIP] = LINK_IDLE_GOSSIP_MS,
		[LINK_ENROLMENT] = ENROLMENT_LINK_TTL_MS,
		[LINK_RELAY_CLIENT] = RELAY_IDLE_MS};
	const struct link *link = link_table_first(t, list);

	if (link == NULL || list == LINK_PERSISTENT)
		return UINT64_MAX;
	return link->last_active_us + timeouts_ms[list] * 1000;
}

uint64_t links_deadline_us(const struct links *l)
{
	uint64_t earliest_us = UINT64_MAX;

	for (enum link_list i = 0; i < LINK_LIST_COUNT; i++)
		if (link_list_deadline_us(&l->table, i) < earliest_us)
			earliest_us = link_list_deadline_us(&l->table, i);
	return earliest_us;
}

/* --- accessors --- */

const struct hello *links_peer_hello(const struct links *l, uint64_t conn)
{
	const struct link *link = link_table_find_by_conn(&l->table, conn);

	return link != NULL && link->up && !link->channel.unencrypted ? &link->channel.peer_hello
								      : NULL;
}

enum connect_result links_join_failure(const struct links *l, struct addr addr)
{
	return join_log_last_failure(&l->join_log, addr);
}

struct links_stats links_stats(const struct links *l)
{
	struct links_stats stats = l->stats;

	stats.streams = l->table.count;
	return stats;
}
