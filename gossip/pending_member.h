/* Members heard of, but not yet believed: a claim waits here for the facts it names, and the facts for their signature.
 *
 *             newcomer_want             newcomer_facts              update_handle_verified: good
 *   (unknown) -------------> WANTED ---------------------> CHECKING -------------------> (a member)
 *                              |  newcomer_late, five times    | bad
 *                              +------------> (forgotten) <----+
 */
#ifndef GOSSIP_PENDING_MEMBER_H
#define GOSSIP_PENDING_MEMBER_H

#include <stdbool.h>
#include <stdint.h>

#include "core/base/id_map.h"
#include "core/machine/event.h"
#include "gossip/message.h"

/* Who said something, and how an answer gets there. */
struct swim_sender {
	struct id id;
	bool stream;
	struct addr addr;    /* datagrams */
	struct peer peer;    /* streams */
	uint64_t request_id; /* streams: of the frame that is answered */
	bool initial_sync; /* it tells us, who were alone, of those who know each other: no news to anybody */
};

struct pending_member {
	struct member_update update;
	struct swim_sender sender; /* who told us last */
	uint64_t requested_us;
	uint64_t verify_token;  /* CHECKING: of the VERIFY; else 0 */
	struct node_info *info; /* CHECKING; owned */
	uint8_t retries;
};

struct pending_members {
	struct pending_member *entries;
	uint32_t count, capacity;
	struct id_map by_id;
};

void pending_members_init(struct pending_members *table);
void pending_members_fini(struct pending_members *table);
/* NULL when absent; until the next change. */
struct pending_member *pending_members_find(struct pending_members *table, struct id id);
struct pending_member *pending_members_find_by_token(struct pending_members *table, uint64_t token);
/* The place for this claim: a new one, or that of an older claim of the same member, which is replaced unless both name
 * the same facts: then the newer claim stands and what was done for the facts stays. NULL when full. */
struct pending_member *pending_members_add(struct pending_members *table,
					   const struct member_update *update,
					   const struct swim_sender *sender);
void pending_members_remove(struct pending_members *table, struct id id);

#endif
