/* A world of swims and nothing else: one clock, a wire, and nodes whose doors can be blocked, deaf or dead. Everything that
 * happens follows from one seed. Built to be fast: a run of the papers' experiments takes a fraction of a second. */
#pragma once

#include <stddef.h>
#include <stdint.h>

#include "core/base/heap.h"
#include "core/base/rng.h"
#include "core/proto/identity.h"
#include "gossip/swim.h"

#define SECOND         UINT64_C(1000000)
#define WORLD_DELAY_US 350u /* of a message, mostly */

struct parcel;

/* First in, first out. */
struct held {
	struct parcel *first, *last;
};

struct node {
	struct swim *swim;   /* NULL: dead */
	bool host_dead;      /* nobody says for it that its ports are closed */
	bool blocked;        /* messages wait before they are sent and after they came */
	bool kernel_acks;    /* while it is blocked; the papers' anomalies have no such evidence */
	struct held in, out; /* datagrams that came, and whatever is to go */
	struct held streams; /* frames that came: each has a reader of its own */
	uint64_t in_free_us; /* when what had waited is worked off */
	uint32_t at_door;    /* a bit for each of its threads that waits with what it says */
	uint64_t stalled_us[3]; /* when those would have had their next turns */
	uint32_t deaf, dumb;    /* permille of what is lost on the way in, and out */
};

/* Somebody was called dead somewhere. */
struct death {
	uint64_t at_us;
	uint32_t at, who;
};

struct world {
	struct node *node;
	uint32_t count;
	struct swim_config config; /* of every swim, but for identity, facts and seed */
	bool threads; /* who is blocked while it sends sends no more, as a program with threads */
	uint32_t partition; /* the nodes below this number cannot reach the others */
	uint32_t turn;      /* which thread's it is: it says what is said now */
	struct node_info_cache *cards;
	struct outbox *out;
	struct heap due;
	struct rng rng;
	uint64_t now_us;
	struct parcel **heap;
	uint32_t parcels, room;
	uint64_t order;
	struct death *death;
	uint32_t deaths, deaths_room;
	uint64_t messages, bytes; /* sent */
	bool *size_logged;        /* by any node, for each size up to count */
	/* What is sent to one that is no swim; NULL: lost. True: `*to` is to have it. */
	bool (*elsewhere)(struct world *w, uint32_t from, const struct effect *e, uint32_t *to);
	void (*told)(struct world *w, uint32_t at,
		     const struct notification *t); /* NULL: nobody listens */
	/* How much longer the way between the two is than within a room; NULL: no longer. */
	uint64_t (*way_us)(const struct world *w, uint32_t from, uint32_t to);
	void *with; /* their own */
};

/* `config` may leave out what names a node. */
struct world *world_open(uint32_t count, const struct swim_config *config, uint64_t seed);
void world_close(struct world *w);

void world_start(struct world *w, uint32_t i);
void world_join(struct world *w, uint32_t i, uint32_t with);
/* The process ends; `host`: its machine, too, so that nobody says that its ports are closed. */
void world_kill(struct world *w, uint32_t i, bool host);
void world_block(struct world *w, uint32_t i);
/* What waited goes on, one message after the other, but none after `until_us`. */
void world_release(struct world *w, uint32_t i, uint64_t until_us);
void world_run(struct world *w, uint64_t until_us);
/* A person there says something. */
MUST_USE enum err world_hail(struct world *w, uint32_t i, struct user_event *n);
/* A datagram of one that is no swim. */
void world_say(struct world *w, uint32_t to, struct id sender, uint32_t home, struct bytes body);
struct addr world_addr(uint32_t i);

/* Another life from here on: new dice for the wire and for every swim, which forgets in what order it meant to probe. */
void world_reseed(struct world *w, uint64_t seed);

/* Started one after the other, joined, and left in peace for so long. */
struct world *world_grown(uint32_t count, const struct swim_config *config, uint64_t seed,
			  uint64_t peace_us);
/* The first `count` nodes, just started, know each other from now on, by facts that were verified once: what a large view costs
 * is not the cost of its birth. */
void world_acquaint(struct world *w, uint32_t count);
/* Every living node sees exactly the living, all alive. */
bool world_agrees(const struct world *w);
