/* The DNS driver, which runs dns_resolve() (net/os/dns.h) on the blocking pool. */
#ifndef NET_UV_RESOLVE_H
#define NET_UV_RESOLVE_H

#include "core/machine/effect.h"
#include "net/uv/blocking_pool.h"
#include "net/uv/sink.h"

struct resolver {
	struct blocking_pool *pool;
	struct event_sink sink;
	uint32_t in_flight;
};

void resolver_init(struct resolver *r, struct blocking_pool *pool, struct event_sink sink);
/* Execute an EFFECT_RESOLVE. The EVENT_RESOLVED carries the result of dns_resolve(), or ERR_FULL if
 * RESOLVES_MAX lookups are in flight. No event is emitted after the pool closes. */
void resolver_submit(struct resolver *r, const struct effect *effect);

#endif
