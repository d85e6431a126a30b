/* The member table: all members of a view, including tombstones.
 *
 * A member's status is (boot, incarnation, state). The newer status wins, and only the member
 * itself can raise its incarnation (SWIM 4.2). Unlike in the paper, a higher incarnation also
 * refutes `dead`, so that a partition heals without restarts.
 *
 *                 admit               to_suspect               to_dead
 *    (unknown) ----------> ALIVE <------------------> SUSPECT -----------> DEAD
 *                          ^   ^       to_alive          |                  |
 *                          |   +-------------------------+------------------+ to_alive: higher
 *                          |                             |                  | incarnation
 *                          |             to_left: signed by the member      |
 *                          |                             v          reap    v
 *                          +--------------------------- LEFT ---------> (floor only)
 *                               admit: higher boot
 *
 * The labels are transition_* functions. "Live" means alive or suspect.
 *
 * A member keeps its slot number until it is reaped, so other structures can refer to it by slot.
 * Pointers to members are valid only until the next member_table_add. */
#pragma once

#include <assert.h>
#include <stdint.h>

#include "core/base/id_map.h"
#include "core/base/rng.h"
#include "core/machine/notification.h"
#include "gossip/member_index.h"
#include "gossip/node_info_cache.h"

#define SLOT_NONE UINT32_MAX

struct suspicion;

/* A departed member's signature, kept so that its leave can be forwarded. */
struct leave_signature {
	uint8_t signature[64];
};

/* What a peer has reported during this node's current overload. */
enum member_timing {
	TIMING_UNKNOWN, /* not heard */
	TIMING_ON_TIME, /* no overload of its own */
	TIMING_LATE,    /* its own overload, at least once */
};

struct member {
	struct cached_node_info *info; /* counted reference; NULL: unused slot */
	uint64_t boot;
	uint64_t incarnation;
	uint64_t since_us; /* when it entered this state */
	union {
		uint64_t silent_us;            /* ALIVE: time in failed probes since its last ack */
		struct suspicion *suspicion;   /* SUSPECT; owned */
		struct leave_signature *leave; /* LEFT; owned */
		struct {
			uint32_t suspected_ms;  /* DEAD: duration of the suspicion */
			uint32_t accuser_count; /* DEAD: members that could not reach it */
		};
	};
	uint32_t list_index;   /* position in `live` or `tombstones`; SLOT_NONE for this node */
	uint8_t state;         /* enum member_state */
	uint8_t id_prefix;     /* first byte of the id, so that a scan need not read `info` */
	bool in_summary : 1;   /* appears in the sync summary being merged */
	unsigned timing : 2;   /* enum member_timing */
	unsigned revivals : 3; /* deaths refuted in close succession */
	uint8_t tolerated_failures; /* grows with each suspicion refuted in close succession */
};

static_assert(sizeof(struct member) <= 48, "a member and its list entries must fit in 64 bytes");

/* The last status of a reaped member. Updates at or below it are rejected (invariant 4 in
 * swim.h). */
struct member_floor {
	struct id id; /* id_none: unused */
	uint64_t boot;
	uint64_t incarnation; /* UINT64_MAX if the member left */
};

struct slot_list {
	uint32_t *slots;
	uint32_t count, capacity;
};

struct member_table {
	struct member *entries;
	uint32_t slot_count, capacity;
	struct slot_list free_slots;
	struct slot_list live;       /* in probe order; excludes this node */
	struct slot_list tombstones; /* dead and left */
	uint32_t probe_cursor;       /* position of the next probe target in `live` */
	bool live_is_ring;           /* `live` is sorted by id, starting after this node's */
	uint32_t suspect_count;
	uint32_t on_time_count, late_count; /* live peers, by enum member_timing */
	uint64_t digest;   /* sum of the hashes of all live members, including this node */
	uint64_t revision; /* increases with every change of an entry */
	struct member_index by_id;
	struct member_floor *floors; /* ring of at most REAPED_MEMBERS_MAX */
	uint32_t floor_cursor, floor_capacity;
	struct id_map floor_by_id;
};

void member_table_init(struct member_table *table);
void member_table_fini(struct member_table *table, struct node_info_cache *cache);

/* Return the member's slot, or SLOT_NONE if the id is not in the table. */
uint32_t member_table_find(const struct member_table *table, struct id id);
struct member *member_table_at(const struct member_table *table, uint32_t slot);
static inline bool member_is_live(const struct member *member)
{
	return member->state == MEMBER_ALIVE || member->state == MEMBER_SUSPECT;
}
static inline bool member_is_in_part(const struct member *member, uint8_t bits, uint8_t part)
{
	return member->id_prefix >> (8 - bits) == part && member->info != NULL;
}
/* Members in any state, including this node. */
uint32_t member_table_count(const struct member_table *table);

/* Add an alive member and take over the reference to `info`. Unless `is_self`, it is probed within
 * the current round. Returns its slot, or SLOT_NONE if the table is full; the caller then keeps the
 * reference. */
uint32_t member_table_add(struct member_table *table, struct cached_node_info *info,
			  uint64_t incarnation, bool is_self, struct rng *rng, uint64_t now_us);
/* Set a member's status. (boot, incarnation) must not decrease. A change of state or boot frees the
 * suspicion or leave signature. `rng` places a revived member in the probe order. */
void member_table_set_state(struct member_table *table, uint32_t slot, enum member_state state,
			    uint64_t boot, uint64_t incarnation, struct rng *rng, uint64_t now_us);
/* Only for a live peer. Its death resets this. */
void member_table_set_timing(struct member_table *table, uint32_t slot, enum member_timing timing);
/* Replace the node info. Takes over the reference to `info` and releases the old one. */
void member_table_set_info(struct member_table *table, struct node_info_cache *cache, uint32_t slot,
			   struct cached_node_info *info);
/* Remove a tombstone, keeping only its floor. */
void member_table_reap(struct member_table *table, struct node_info_cache *cache, uint32_t slot);

/* Returns NULL if `id` has no floor. */
const struct member_floor *member_table_find_floor(const struct member_table *table, struct id id);
/* Create the floor for `id`, or raise it to (boot, incarnation). Never lowers it. */
void member_table_raise_floor(struct member_table *table, struct id id, uint64_t boot,
			      uint64_t incarnation);

/* Return the next probe target, or SLOT_NONE if there are no live peers. Each round visits every
 * member once, in a newly shuffled order (SWIM 4.3). */
uint32_t member_table_next_probe(struct member_table *table, struct rng *rng);
/* Return the live peer that comes `skip` peers after the successor of `self` on the ring of ids.
 * There must be a live peer. Ends the current round of member_table_next_probe(). */
uint32_t member_table_ring_peer(struct member_table *table, struct id self, uint64_t skip);
/* Pick up to `count` distinct random slots other than `except`. Returns the number picked, which
 * can be lower even if the list is long enough. */
uint32_t slot_list_sample(const struct slot_list *list, struct rng *rng, uint32_t except,
			  uint32_t *out, uint32_t count);
