/* Updates that are waiting for the member's node info to arrive and be verified.
 *
 *                update              node info              valid signature
 *    (unknown) ---------> REQUESTED -----------> VERIFYING -----------------> (member)
 *                             | no answer            | invalid
 *                             +----> (dropped) <-----+ */
#pragma once

#include <stdint.h>

#include "core/base/id_map.h"
#include "core/machine/event.h"
#include "gossip/message.h"

/* The sender of a message, and the return path for replies. */
struct swim_sender {
	struct id id;
	bool stream;
	bool tunnelled;      /* a datagram that came over a stream; `stream` is false */
	bool is_scheduler;   /* secure mode: a stream from a certified scheduler */
	struct addr addr;    /* for datagrams */
	struct peer peer;    /* for streams */
	uint64_t request_id; /* for streams: echoed in the reply */
	/* This node was alone and is receiving the sender's member list. The cluster already knows
	 * those members, so they are not broadcast. */
	bool initial_sync;
};

struct held_leave {
	uint64_t incarnation;
	uint8_t signature[64];
};

struct pending_member {
	struct member_update update;
	struct swim_sender sender; /* where to request the node info */
	uint64_t requested_us;
	uint64_t verify_token;    /* non-zero while VERIFYING */
	struct node_info *info;   /* set while VERIFYING; owned */
	struct held_leave *leave; /* arrived meanwhile, and not yet verified; owned */
	uint8_t retries;
};

struct pending_members {
	struct pending_member *entries;
	uint32_t count, capacity;
	struct id_map by_id;
};

void pending_members_init(struct pending_members *table);
void pending_members_fini(struct pending_members *table);
/* Return NULL if absent. The pointer is valid until the table changes. */
struct pending_member *pending_members_find(struct pending_members *table, struct id id);
struct pending_member *pending_members_find_by_token(struct pending_members *table, uint64_t token);
/* Add an entry for `update`, or return the member's existing one. A newer update replaces the
 * stored one, and restarts the entry unless both refer to the same node info. Returns NULL if the
 * table is full. */
struct pending_member *pending_members_add(struct pending_members *table,
					   const struct member_update *update,
					   const struct swim_sender *sender);
void pending_members_remove(struct pending_members *table, struct id id);
