/* A small world for swims: a wire that loses and delays, streams that can be cut, disks that survive a kill, and one
 * clock. Everything that happens follows from one seed. */
#pragma once

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "core/base/heap.h"
#include "core/base/limits.h"
#include "core/base/rng.h"
#include "gossip/swim.h"

#define SECOND UINT64_C(1000000)

struct parcel {
	uint64_t at_us;
	uint64_t order;
	uint32_t to;
	uint32_t life; /* of the receiver: what was on its way to an earlier one is lost */
	struct event event;
	uint8_t *body;
};

struct node {
	uint32_t home; /* whose address it has: its own */
	struct identity me;
	struct node_info facts;
	struct swim *swim; /* NULL: not running */
	uint64_t boot;
	uint64_t outlived;      /* NOTIFY_STALE_BOOT, of whatever life */
	uint64_t frozen_us;     /* runs no step before */
	uint64_t acks_until_us; /* until then its host acknowledges TCP, although it is silent */
	uint64_t wall_offset_us;
	uint64_t *nat_until_us; /* see world_put_behind_nat(); NULL: reachable */
	uint32_t life;
	struct buffer disk, heard; /* two files */
	uint64_t disk_token;       /* of the last PUT */
	char *block;               /* the last member block */
	uint32_t blocks;
	uint32_t isolated;
	uint32_t failures;        /* lines `member failed` */
	uint32_t damaged, cloned; /* lines that say so */
	uint32_t joined;          /* NOTIFY_JOINED */
	uint64_t last_version;    /* shown */
};

struct world {
	struct node *node;
	uint32_t count;
	enum view view;
	struct node_info_cache *cards;
	bool own_cards; /* each swim keeps facts, and has them verified, for itself */
	struct outbox *out;
	struct heap due; /* when each node is to be woken */
	struct rng rng;
	uint64_t now_us;
	struct parcel *heap;
	uint32_t parcels, room;
	uint64_t order;
	uint32_t loss_permille;
	uint64_t delay_min_us, delay_max_us;
	uint32_t mute; /* its datagrams are lost, both ways; streams work. UINT32_MAX: nobody */
	bool *cut;     /* [from * count + to] */
	uint64_t hash;
	uint64_t datagrams, frames, bytes, verifies;
	bool refuse;      /* machines outlive their nodes, and say that the ports are closed */
	bool cuts_reject; /* a connection over a cut link is refused */
	uint32_t alpha;
	bool is_fast; /* nodes start with the timings of failure_detection = fast */
	uint32_t tolerated_pause_ms;
	uint32_t dead_keep_ms;
	uint32_t log_members_max;
	bool (*forge)(struct world *w, uint32_t to, struct event *e); /* false: drop */
	void (*told)(struct world *w, uint32_t at,
		     const struct notification *t); /* NULL: nobody listens */
};

static inline void world_hash(struct world *w, const void *at, size_t len)
{
	const uint8_t *b = at;

	for (size_t i = 0; i < len; i++)
		w->hash = (w->hash ^ b[i]) * 0x100000001b3u;
}

/* --- the queue of what is on its way --- */

static inline bool parcel_before(const struct parcel *a, const struct parcel *b)
{
	return a->at_us != b->at_us ? a->at_us < b->at_us : a->order < b->order;
}

static inline void parcel_put(struct world *w, struct parcel p)
{
	if (w->parcels == w->room) {
		w->room = w->room == 0 ? 64 : 2 * w->room;
		void *grown = realloc(w->heap, w->room * sizeof(*w->heap));

		assert_non_null(grown);
		w->heap = grown;
	}
	p.order = w->order++;
	uint32_t i = w->parcels++;
	while (i > 0 && parcel_before(&p, &w->heap[(i - 1) / 2])) {
		w->heap[i] = w->heap[(i - 1) / 2];
		i = (i - 1) / 2;
	}
	w->heap[i] = p;
}

static inline struct parcel parcel_take(struct world *w)
{
	struct parcel first = w->heap[0];
	struct parcel last = w->heap[--w->parcels];
	uint32_t i = 0;

	for (;;) {
		uint32_t child = 2 * i + 1;
		if (child >= w->parcels)
			break;
		if (child + 1 < w->parcels && parcel_before(&w->heap[child + 1], &w->heap[child]))
			child++;
		if (!parcel_before(&w->heap[child], &last))
			break;
		w->heap[i] = w->heap[child];
		i = child;
	}
	if (w->parcels > 0)
		w->heap[i] = last;
	return first;
}

/* --- making it --- */

static inline struct addr world_addr(uint32_t i)
{
	return addr_v4(10, 0, (uint8_t)(i >> 8), (uint8_t)(i & 255), 8081);
}

/* Who runs there, or else whose address it was at the beginning. */
static inline uint32_t world_at(const struct world *w, struct addr a)
{
	uint32_t home = (uint32_t)a.ip[2] << 8 | a.ip[3];

	if (home >= w->count || (w->node[home].home == home && w->node[home].swim != NULL))
		return home < w->count ? home : UINT32_MAX;
	for (uint32_t i = 0; i < w->count; i++)
		if (w->node[i].home == home && w->node[i].swim != NULL)
			return i;
	return home;
}

static inline struct addr world_home(const struct world *w, uint32_t i)
{
	return world_addr(w->node[i].home);
}

static inline struct world *world_open(uint32_t count, uint64_t seed)
{
	struct world *w = calloc(1, sizeof(*w));

	assert_non_null(w);
	w->count = count;
	w->view = VIEW_ALL;
	w->mute = UINT32_MAX;
	w->node = calloc(count, sizeof(*w->node));
	w->cut = calloc((size_t)count * count, sizeof(*w->cut));
	w->cards = node_info_cache_open();
	w->out = outbox_open();
	heap_init(&w->due, count);
	rng_init(&w->rng, seed);
	w->now_us = 1000 * SECOND;
	w->delay_min_us = 200;
	w->delay_max_us = 2000;
	w->hash = 0xcbf29ce484222325u;
	for (uint32_t i = 0; i < count; i++) {
		uint8_t key[32] = {0};

		put_u64(key, i + 1);
		w->node[i].home = i;
		identity_from_seed(&w->node[i].me, key);
		buffer_init(&w->node[i].disk, 1 << 20);
		buffer_init(&w->node[i].heard, 1 << 20);
		w->node[i].facts = (struct node_info){
			.id = w->node[i].me.id, .addr = world_addr(i), .roles = ROLE_WORKER};
		memcpy(w->node[i].facts.public_key, w->node[i].me.public_key, 32);
		snprintf(w->node[i].facts.name, sizeof(w->node[i].facts.name), "n%u", (unsigned)i);
	}
	return w;
}

static inline void world_close(struct world *w)
{
	for (uint32_t i = 0; i < w->count; i++) {
		swim_close(w->node[i].swim);
		buffer_fini(&w->node[i].disk);
		buffer_fini(&w->node[i].heard);
		free(w->node[i].block);
		free(w->node[i].nat_until_us);
	}
	while (w->parcels > 0)
		free(parcel_take(w).body);
	node_info_cache_close(w->cards);
	outbox_close(w->out);
	heap_fini(&w->due);
	free(w->heap);
	free(w->cut);
	free(w->node);
	free(w);
}

/* --- what a swim asks for --- */

static inline void send_to(struct world *w, uint32_t to, uint64_t delay_us, struct event e,
			   struct bytes body)
{
	struct parcel p = {.at_us = w->now_us + delay_us, .to = to, .life = w->node[to].life};

	p.body = malloc(body.len + 1);
	memcpy(p.body, body.data, body.len);
	if (e.kind == EVENT_DATAGRAM)
		e.datagram.body = bytes_of(p.body, body.len);
	else if (e.kind == EVENT_FRAME)
		e.frame.body = bytes_of(p.body, body.len);
	p.event = e;
	parcel_put(w, p);
}

static inline uint64_t world_delay(struct world *w)
{
	return rng_between(&w->rng, w->delay_min_us, w->delay_max_us);
}

#define NAT_TIMEOUT_US (30 * SECOND) /* Linux's shortest for UDP */
#define NAT_NETWORK    1u            /* the second byte of a router's address */

/* Nothing reaches the node's own address. Its router forwards a peer's datagrams only for a while
 * after the node has sent one to that peer, and accepts no connection. */
static inline void world_put_behind_nat(struct world *w, uint32_t i)
{
	w->node[i].nat_until_us = calloc(w->count, sizeof(uint64_t));
}

static inline bool nat_drops(const struct world *w, uint32_t from, uint32_t to, struct addr addr)
{
	const uint64_t *until_us = w->node[to].nat_until_us;

	return until_us != NULL && (addr.ip[1] != NAT_NETWORK || w->now_us >= until_us[from]);
}

static inline void carry_datagram(struct world *w, uint32_t from, const struct effect *e)
{
	uint32_t to = world_at(w, e->send.to);
	uint64_t delay = world_delay(w);
	bool lost = rng_below(&w->rng, 1000) < w->loss_permille;
	struct event event = {.kind = EVENT_DATAGRAM};

	assert_true(e->send.body.len <= DATAGRAM_BODY_MAX);
	w->datagrams++;
	w->bytes += e->send.body.len;
	world_hash(w, e->send.body.data, e->send.body.len);
	if (to == UINT32_MAX || lost || w->cut[from * w->count + to] || from == w->mute ||
	    to == w->mute || w->node[to].swim == NULL || nat_drops(w, from, to, e->send.to))
		return;
	event.datagram.view = e->send.view;
	event.datagram.from =
		addr_with_port(world_home(w, from), (uint16_t)(8081 + (e->send.view + 1) * 1000));
	if (w->node[from].nat_until_us != NULL) {
		w->node[from].nat_until_us[to] = w->now_us + NAT_TIMEOUT_US;
		event.datagram.from.ip[1] = NAT_NETWORK;
	}
	event.datagram.sender = w->node[from].me.id;
	event.datagram.boot = w->node[from].boot;
	send_to(w, to, delay, event, e->send.body);
}

/* A stream that stands is taken before another is dialled: where two run with one identity it may be the other's. */
static inline uint32_t stream_to(const struct world *w, const struct peer *peer)
{
	uint32_t to = peer->link != 0 ? (uint32_t)peer->link - 1 : world_at(w, peer->addr);

	if (peer->link != 0 || to == UINT32_MAX || w->node[to].swim != NULL)
		return to;
	for (uint32_t i = 0; i < w->count; i++)
		if (w->node[i].swim != NULL && id_equal(w->node[i].me.id, peer->id))
			return i;
	return to;
}

static inline void carry_post(struct world *w, uint32_t from, const struct effect *e)
{
	uint32_t to = stream_to(w, &e->frame.peer);
	struct event event = {.kind = EVENT_FRAME};

	assert_true(e->frame.body.len <= FRAME_MAX);
	w->frames++;
	w->bytes += e->frame.body.len;
	world_hash(w, e->frame.body.data, e->frame.body.len);
	bool gone = to == UINT32_MAX || w->node[to].swim == NULL;
	bool another = !gone && !id_is_none(e->frame.peer.id) &&
		       !id_equal(e->frame.peer.id, w->node[to].me.id);
	bool hidden = !gone && w->node[to].nat_until_us != NULL && e->frame.peer.link == 0;
	if (gone || another || hidden || w->cut[from * w->count + to] ||
	    w->cut[to * w->count + from]) {
		event.kind = EVENT_LINK;
		event.link.peer = e->frame.peer;
		event.link.purpose = e->frame.purpose;
		event.link.refused = event.link.broken =
			gone ? w->refuse : w->cuts_reject && !another;
		send_to(w, from, event.link.broken || another ? 1000 : SECOND, event,
			(struct bytes){(const uint8_t *)"", 0});
		return;
	}
	event.frame.peer = (struct peer){w->node[from].me.id,
					 addr_with_port(world_home(w, from), 40000), from + 1};
	if (e->frame.peer.link == 0)
		event.frame.peer.addr.port = 40000;
	else
		event.frame.peer.addr = addr_with_port(world_home(w, from), 10081);
	event.frame.purpose = e->frame.purpose;
	event.frame.type = e->frame.type;
	event.frame.request_id = e->frame.request_id;
	event.frame.boot = w->node[from].boot;
	send_to(w, to, 3 * world_delay(w), event, e->frame.body);
}

/* The stream ping and its acknowledgement are lost like datagrams, and TCP does not resend them. */
static inline void carry_check(struct world *w, uint32_t from, const struct effect *e)
{
	const struct event event = {.kind = EVENT_LINK_ACKED,
				    .link = {.peer = e->frame.peer, .purpose = e->frame.purpose}};

	for (uint32_t to = 0; to < w->count; to++) {
		if (w->node[to].acks_until_us <= w->now_us ||
		    !id_equal(w->node[to].me.id, e->frame.peer.id))
			continue;
		if (w->cut[from * w->count + to] || w->cut[to * w->count + from])
			continue;
		const bool ping_arrives = rng_below(&w->rng, 1000) >= w->loss_permille;

		if (ping_arrives && rng_below(&w->rng, 1000) >= w->loss_permille)
			send_to(w, from, 0, event, BYTES(""));
	}
}

static inline void carry_log(struct node *n, const struct effect *e)
{
	if (strncmp(e->log.text, "isolated", 8) == 0)
		n->isolated++;
	if (strncmp(e->log.text, "member failed", 13) == 0)
		n->failures++;
	if (strstr(e->log.text, "is damaged") != NULL)
		n->damaged++;
	if (strncmp(e->log.text, "another node", 12) == 0)
		n->cloned++;
	const char *block = strstr(e->log.text, "\nMembers {");
	if (block == NULL)
		return;
	free(n->block);
	n->block = strdup(e->log.text);
	n->blocks++;
	uint64_t version = strtoull(strstr(block, "ver:") + 4, NULL, 10);
	assert_true(version >= n->last_version); /* invariant 5 */
	n->last_version = version;
}

static inline void carry(struct world *w, uint32_t from, const struct effect *e)
{
	struct node *n = &w->node[from];
	struct event answer = {0};
	struct bytes nothing = {(const uint8_t *)"", 0};

	switch ((int)e->kind) {
	case EFFECT_DATAGRAM:
		carry_datagram(w, from, e);
		break;
	case EFFECT_FRAME:
		carry_post(w, from, e);
		break;
	case EFFECT_CHECK_LINK:
		carry_check(w, from, e);
		break;
	case EFFECT_PUT:
		if (strcmp(e->disk.file, SEEN_EVENTS_FILE) == 0) {
			buffer_clear(&n->heard);
			assert_int_equal(buffer_append(&n->heard, e->disk.body), OK);
			break;
		}
		buffer_clear(&n->disk);
		assert_int_equal(buffer_append(&n->disk, e->disk.body), OK);
		answer.kind = EVENT_DISK;
		answer.disk.token = e->disk.token;
		send_to(w, from, 1000, answer, nothing);
		break;
	case EFFECT_VERIFY:
		w->verifies++;
		answer.kind = EVENT_VERIFIED;
		answer.verified.token = e->verify.token;
		answer.verified.valid =
			identity_verify(e->verify.key, e->verify.body, e->verify.signature);
		send_to(w, from, 100, answer, nothing);
		break;
	case EFFECT_LOG:
		world_hash(w, e->log.text, strlen(e->log.text));
		carry_log(n, e);
		break;
	case EFFECT_NOTIFY:
		n->joined += e->notification.kind == NOTIFY_JOINED;
		if (w->told != NULL)
			w->told(w, from, &e->notification);
		if (e->notification.kind == NOTIFY_STALE_BOOT)
			n->outlived = e->notification.stale_boot.boot;
		break;
	default:
		fail();
	}
}

static inline void world_wake(struct world *w, uint32_t i)
{
	const struct node *n = &w->node[i];
	uint64_t due = n->swim ? swim_deadline_us(n->swim) : UINT64_MAX;

	if (due != UINT64_MAX && due < n->frozen_us)
		due = n->frozen_us;
	assert_int_equal(heap_set(&w->due, i, due), OK);
}

static inline void world_carry(struct world *w, uint32_t i)
{
	for (size_t k = 0; k < outbox_count(w->out); k++) {
		struct effect e = *outbox_at(w->out, k);
		carry(w, i, &e);
	}
	outbox_clear(w->out);
	world_wake(w, i);
}

static inline void world_tell(struct world *w, uint32_t i, struct event e)
{
	e.now_us = w->now_us;
	e.wall_us = w->now_us + w->node[i].wall_offset_us;
	swim_step(w->node[i].swim, &e, w->out);
	world_carry(w, i);
}

/* --- acts --- */

static inline void world_start(struct world *w, uint32_t i)
{
	struct node *n = &w->node[i];
	struct buffer packed;

	assert_null(n->swim);
	n->boot++;
	n->life++;
	n->facts.boot = n->boot;
	n->facts.addr = world_home(w, i);
	buffer_init(&packed, NODE_INFO_MAX);
	assert_int_equal(node_info_sign(&n->facts, n->me.secret_key, BYTES("test")), OK);
	buffer_fini(&packed);
	struct swim_config config = {.view = w->view,
				     .identity = &n->me,
				     .info = &n->facts,
				     .cluster = BYTES("test"),
				     .seen_events = buffer_bytes(&n->heard),
				     .seed = rng_next(&w->rng),
				     .suspicion_mult = w->alpha,
				     .probe_interval_ms = w->is_fast ? 250 : 0,
				     .probe_timeout_ms = w->is_fast ? 125 : 0,
				     .gossip_interval_ms = w->is_fast ? 50 : 0,
				     .tolerated_pause_ms = w->tolerated_pause_ms,
				     .dead_retention_ms = w->dead_keep_ms,
				     .log_members_max = w->log_members_max,
				     .info_cache = w->own_cards ? NULL : w->cards};
	n->swim = swim_open(&config, buffer_bytes(&n->disk), w->now_us);
	world_tell(w, i, (struct event){.kind = EVENT_WAKE});
}

static inline void world_join(struct world *w, uint32_t i, uint32_t with)
{
	struct event e = {.kind = EVENT_NOTIFICATION};

	e.notification.kind = NOTIFY_CANDIDATE;
	e.notification.candidate.view = w->view;
	e.notification.candidate.addr = world_home(w, with);
	world_tell(w, i, e);
}

static inline void world_kill(struct world *w, uint32_t i)
{
	swim_close(w->node[i].swim);
	w->node[i].swim = NULL;
	w->node[i].life++;
	world_wake(w, i);
}

/* Its process dies and its streams break: whoever has one sees it. */
static inline void world_break(struct world *w, uint32_t i)
{
	struct event e = {.kind = EVENT_LINK};

	world_kill(w, i);
	e.link.peer.id = w->node[i].me.id;
	e.link.peer.addr = addr_with_port(world_home(w, i), 40000);
	e.link.purpose = PURPOSE_RPC;
	e.link.broken = true;
	for (uint32_t k = 0; k < w->count; k++)
		if (w->node[k].swim != NULL)
			world_tell(w, k, e);
}

static inline void world_freeze(struct world *w, uint32_t i, uint64_t for_us)
{
	w->node[i].frozen_us = w->now_us + for_us;
	world_wake(w, i);
}

/* Only its process stops. world_freeze() stops the kernel too. */
static inline void world_stall(struct world *w, uint32_t i, uint64_t for_us)
{
	world_freeze(w, i, for_us);
	w->node[i].acks_until_us = w->now_us + for_us;
}

static inline void world_cut(struct world *w, uint32_t from, uint32_t to, bool cut)
{
	w->cut[from * w->count + to] = cut;
}

/* The two sides of a partition: [0, at) and [at, count). */
static inline void world_split(struct world *w, uint32_t at, bool cut)
{
	for (uint32_t a = 0; a < at; a++)
		for (uint32_t b = at; b < w->count; b++) {
			world_cut(w, a, b, cut);
			world_cut(w, b, a, cut);
		}
}

static inline void deliver(struct world *w, struct parcel p)
{
	struct node *n = &w->node[p.to];

	if (n->swim != NULL && n->life == p.life && n->frozen_us > w->now_us) {
		p.at_us = n->frozen_us + 1000; /* its timers run first */
		parcel_put(w, p);
		return;
	}
	if (n->swim != NULL && n->life == p.life &&
	    (w->forge == NULL || w->forge(w, p.to, &p.event)))
		world_tell(w, p.to, p.event);
	free(p.body);
}

static inline void world_run(struct world *w, uint64_t for_us)
{
	uint64_t end = w->now_us + for_us;

	for (;;) {
		uint64_t next = heap_deadline_us(&w->due);
		uint32_t who;

		if (w->parcels > 0 && w->heap[0].at_us <= next && w->heap[0].at_us < end) {
			struct parcel p = parcel_take(w);

			w->now_us = p.at_us > w->now_us ? p.at_us : w->now_us;
			deliver(w, p);
		} else if (next < end) {
			w->now_us = next > w->now_us ? next : w->now_us;
			assert_true(heap_pop_due(&w->due, w->now_us, &who));
			world_tell(w, who, (struct event){.kind = EVENT_WAKE});
		} else {
			break;
		}
	}
	w->now_us = end;
}

/* --- what can be seen --- */

/* -1: unknown. */
static inline int world_state(struct world *w, uint32_t at, uint32_t of)
{
	const struct member *m = swim_find(w->node[at].swim, w->node[of].me.id);

	return m == NULL ? -1 : m->state;
}

/* Every running node sees exactly the running ones, all alive. */
static inline bool world_agrees(struct world *w)
{
	uint32_t up = 0;

	for (uint32_t i = 0; i < w->count; i++)
		up += w->node[i].swim != NULL;
	for (uint32_t i = 0; i < w->count; i++) {
		if (w->node[i].swim == NULL)
			continue;
		if (swim_size(w->node[i].swim) != up)
			return false;
		for (uint32_t k = 0; k < w->count; k++)
			if (w->node[k].swim != NULL && world_state(w, i, k) != MEMBER_ALIVE)
				return false;
	}
	return true;
}

/* Virtual milliseconds until they agree; UINT64_MAX: not within the limit. */
static inline uint64_t world_settle(struct world *w, uint64_t limit_us)
{
	uint64_t began = w->now_us;

	while (w->now_us - began < limit_us) {
		if (world_agrees(w))
			return (w->now_us - began) / 1000;
		world_run(w, 20000);
	}
	return world_agrees(w) ? (w->now_us - began) / 1000 : UINT64_MAX;
}

static inline struct world *world_grown(uint32_t count, uint64_t seed)
{
	struct world *w = world_open(count, seed);

	for (uint32_t i = 0; i < count; i++) {
		world_start(w, i);
		if (i > 0)
			world_join(w, i, 0);
		world_run(w, SECOND / 2);
	}
	assert_true(world_settle(w, 20 * SECOND) != UINT64_MAX);
	world_run(w, 5 * SECOND);
	return w;
}
