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

struct past {
	uint64_t reserved;  /* every incarnation used so far is below */
	uint64_t version;   /* every `ver` shown so far is at or below */
	struct addr *known; /* owned */
	uint32_t count;
	uint32_t next; /* of `known`, to be tried */
};

void past_fini(struct past *p);
/* On an error `out` is an empty past. */
MUST_USE enum err past_get(struct bytes file, struct past *out);
MUST_USE enum err past_put(const struct past *p, struct buffer *out);
/* One more to be tried; of more than KNOWN_MAX the oldest goes. */
void past_keep(struct past *p, struct addr addr);
/* It left, and is not missed. */
void past_forget(struct past *p, struct addr addr);
/* The next one, all over again. There must be one. */
struct addr past_next(struct past *p);
/* The one that past_next() gave last is found. */
void past_found(struct past *p);

#endif
