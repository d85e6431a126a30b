/* Asks for a name's or a service's addresses beside the loop (lookup.h). */
#ifndef NET_UV_RESOLVE_H
#define NET_UV_RESOLVE_H

#include "core/machine/effect.h"
#include "net/uv/blocking_pool.h"
#include "net/uv/sink.h"

struct resolver {
	struct blocking_pool *pool;
	struct event_sink sink;
	uint32_t in_flight; /* questions under way */
};

void resolver_init(struct resolver *r, struct blocking_pool *pool, struct event_sink sink);
/* An EFFECT_RESOLVE. Answered by EVENT_RESOLVED: as lookup() says, and ERR_FULL beyond RESOLVES_MAX. No more answers come
 * once the errands are closed. */
void resolver_submit(struct resolver *r, const struct effect *effect);

#endif
