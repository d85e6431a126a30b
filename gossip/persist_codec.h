/* A view's saved state, and the format of the file "gossip/<view>":
 *
 *    format byte 1 | msgpack [incarnation_limit, version, [address…]]
 *
 * Incarnations are reserved ahead in blocks, so that a refutation rarely waits for the disk. */
#pragma once

#include <stdint.h>

#include "core/base/addr.h"
#include "core/base/bytes.h"

struct saved_view {
	uint64_t incarnation_limit; /* above every incarnation used so far */
	uint64_t version;           /* at least the highest version printed */
	struct addr *peers;         /* base addresses to reconnect to, oldest first; owned */
	uint32_t peer_count;
	uint32_t cursor; /* index of the next peer to try */
};

void saved_view_fini(struct saved_view *saved);
/* On failure, `out` is empty. */
MUST_USE enum err saved_view_decode(struct bytes file, struct saved_view *out);
MUST_USE enum err saved_view_encode(const struct saved_view *saved, struct buffer *out);
/* Add a peer if it is absent. At SAVED_PEERS_MAX the oldest is evicted. */
void saved_view_add_peer(struct saved_view *saved, struct addr addr);
void saved_view_remove_peer(struct saved_view *saved, struct addr addr);
/* Return the next peer in round-robin order. The list must not be empty. */
struct addr saved_view_next_peer(struct saved_view *saved);
/* Remove the peer that saved_view_next_peer() last returned. */
void saved_view_remove_current_peer(struct saved_view *saved);
