/* Members: everyone a view knows, living or not, by id.
 *
 * What is known of a member is a claim: (boot, incarnation, state). Claims of one life are ordered; the newer one
 * stands, and only the member itself can make one with a higher incarnation (SWIM, 4.2). We differ from the paper in
 * that `dead` too is refuted by a higher incarnation: a partition that heals must not need a restart.
 *
 *              transition_admit              transition_to_suspect             transition_to_dead
 *   (unknown) ------------> ALIVE <------------------> SUSPECT -----------> DEAD
 *                            ^  ^      transition_to_alive        |                  |
 *                            |  +-------------------------+------------------+ transition_to_alive, higher incarnation
 *                            |                            |                  |
 *                            |       transition_to_left: signed by the leaver        |
 *                            |                            v                  v
 *                            +-------------------------- LEFT             (reaped: only a floor remains)
 *                              transition_admit: higher boot    |                 ^
 *                                                          +-----------------+ member_table_reap
 *
 * Members stand in slots which do not move, so that rumors and probes may name one by number. The living (ourselves
 * left out) and the gone each have a dense list of slots; that of the living is at the same time the order in which
 * they are probed. */
#ifndef GOSSIP_MEMBER_H
#define GOSSIP_MEMBER_H

#include <assert.h>
#include <stdbool.h>
#include <stdint.h>

#include "core/base/id_map.h"
#include "core/base/rng.h"
#include "core/machine/notification.h"
#include "gossip/member_index.h"
#include "gossip/node_info_cache.h"

#define SLOT_NONE UINT32_MAX

struct suspicion;

/* A leaver's signature, kept to be handed on. */
struct leave_signature {
	uint8_t signature[64];
};

struct member {
	struct cached_node_info *info; /* held; says who it is. NULL: an unused slot */
	uint64_t boot;
	uint64_t incarnation;
	uint64_t since_us; /* in this state */
	union {
		struct suspicion *suspicion;   /* SUSPECT; owned */
		struct leave_signature *leave; /* LEFT; owned */
		struct {
			uint32_t suspected_ms;  /* DEAD: how long it was doubted, */
			uint32_t accuser_count; /* and by how many */
		};
	};
	uint32_t list_index; /* in `living` or `gone`; SLOT_NONE for ourselves */
	uint8_t state;       /* enum member_state */
	bool in_summary;     /* named in the summary being compared */
	bool revived;        /* from the dead, in this life */
	uint8_t refutations; /* accusations, one soon after the other */
};

static_assert(sizeof(struct member) <= 48,
	      "status of a member: 64 bytes with its places in the lists");

/* What was once known of a member that was reaped: nothing at or below it is believed again (invariant 4). */
struct member_floor {
	struct id id; /* none: unused */
	uint64_t boot;
	uint64_t incarnation; /* UINT64_MAX: it left */
};

struct slot_list {
	uint32_t *slots;
	uint32_t count, capacity;
};

struct member_table {
	struct member *entries;
	uint32_t slot_count, capacity;
	struct slot_list free_slots;
	struct slot_list live;       /* alive and suspect, without ourselves, in probe order */
	struct slot_list tombstones; /* dead and left */
	uint32_t probe_cursor;       /* next of `living` to be probed in this round */
	uint32_t suspect_count;
	uint64_t digest; /* digest of the view: over everyone living, ourselves included */
	struct member_index by_id;
	struct member_floor *floors; /* a ring */
	uint32_t floor_cursor, floor_capacity;
	struct id_map floor_by_id;
};

void member_table_init(struct member_table *table);
void member_table_fini(struct member_table *table, struct node_info_cache *cache);

uint32_t member_table_find(const struct member_table *table, struct id id); /* slot or SLOT_NONE */
struct member *member_table_at(const struct member_table *table, uint32_t slot);
static inline bool member_is_live(const struct member *member)
{
	return member->state == MEMBER_ALIVE || member->state == MEMBER_SUSPECT;
}
/* Known members of any state, ourselves included. */
uint32_t member_table_count(const struct member_table *table);

/* A new member, alive. Takes over the hold on `card`. Its place in the probe order is random within what is left of
 * this round; `ourselves` has none. SLOT_NONE when MEMBERS_MAX are known. */
uint32_t member_table_add(struct member_table *table, struct cached_node_info *info,
			  uint64_t incarnation, bool is_self, struct rng *rng, uint64_t now_us);
/* A new state, incarnation or boot; drops suspicion or farewell when the state changes. `rng` places who comes back. */
void member_table_set_state(struct member_table *table, uint32_t slot, enum member_state state,
			    uint64_t boot, uint64_t incarnation, struct rng *rng, uint64_t now_us);
/* Takes over the hold on `card`; the one before is dropped. */
void member_table_set_info(struct member_table *table, struct node_info_cache *cache, uint32_t slot,
			   struct cached_node_info *info);
/* Forgets a tombstone but for its floor. */
void member_table_reap(struct member_table *table, struct node_info_cache *cache, uint32_t slot);

/* NULL when nothing is remembered. */
const struct member_floor *member_table_find_floor(const struct member_table *table, struct id id);
/* Remembers (boot, incarnation) of somebody who is not here, the newer of it and what is remembered. */
void member_table_raise_floor(struct member_table *table, struct id id, uint64_t boot,
			      uint64_t incarnation);

/* The next to be probed, once each in a round, in an order shuffled anew for each (SWIM, 4.3); SLOT_NONE: nobody. */
uint32_t member_table_next_probe(struct member_table *table, struct rng *rng);
/* Up to `count` different slots of `list`, at random, none of them `except`; returns how many. */
uint32_t slot_list_sample(const struct slot_list *list, struct rng *rng, uint32_t except,
			  uint32_t *out, uint32_t count);

#endif
