/* What outlives the process: file "gossip/<view>".
 *
 *     version 1 | msgpack [reserved incarnation, ver, addresses]     an address: where a member's port P is
 *
 * Incarnations are reserved in blocks ahead of their use, so that a refutation need not wait for the disk. */
#ifndef GOSSIP_PERSIST_CODEC_H
#define GOSSIP_PERSIST_CODEC_H

#include <stdint.h>

#include "core/base/addr.h"
#include "core/base/bytes.h"

struct saved_view {
	uint64_t incarnation_limit; /* every incarnation used so far is below */
	uint64_t version;           /* every `ver` shown so far is at or below */
	struct addr *peers;         /* owned */
	uint32_t peer_count;
	uint32_t cursor; /* of `known`, to be tried */
};

void saved_view_fini(struct saved_view *saved);
/* On an error `out` is an empty past. */
MUST_USE enum err saved_view_decode(struct bytes file, struct saved_view *out);
MUST_USE enum err saved_view_encode(const struct saved_view *saved, struct buffer *out);
/* One more to be tried; of more than SAVED_PEERS_MAX the oldest goes. */
void saved_view_add_peer(struct saved_view *saved, struct addr addr);
/* It left, and is not missed. */
void saved_view_remove_peer(struct saved_view *saved, struct addr addr);
/* The next one, all over again. There must be one. */
struct addr saved_view_next_peer(struct saved_view *saved);
/* The one that saved_view_next_peer() gave last is found. */
void saved_view_remove_current_peer(struct saved_view *saved);

#endif
