/* `witan node remove` for member-only nodes, which only gossip knows. A removal travels as a user
 * event, so in secure mode a scheduler must sign it. It selects no node, so no handler runs. */
#pragma once

#include "gossip/swim.h"

#define MEMBER_REMOVAL_NAME     BYTES("witan.remove")
#define MEMBER_REMOVAL_SELECTOR BYTES("role=none")

/* Encoded as "ID BOOT INCARNATION", because the payload of an event cannot contain NUL. */
struct member_removal {
	struct id id;
	uint64_t boot, incarnation; /* boot 0: whichever tombstone the receiver has */
};

MUST_USE enum err member_removal_decode(struct bytes payload, struct member_removal *out);
void member_removal_apply(struct swim *view, const struct member_removal *removal);
/* See `remove_member` in sched/director/director.h. `context` is the node. */
uint8_t member_removal_send(void *context, const char *name, bool force, const char **error);
