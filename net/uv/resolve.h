/* The DNS driver, which runs the system resolver on the blocking pool. */
#pragma once

#include "core/machine/effect.h"
#include "net/uv/blocking_pool.h"
#include "net/uv/sink.h"

struct resolver {
	struct blocking_pool *pool;
	struct event_sink sink;
	uint32_t in_flight;
};

void resolver_init(struct resolver *r, struct blocking_pool *pool, struct event_sink sink);
/* Execute an EFFECT_RESOLVE. The EVENT_RESOLVED carries distinct addresses in the resolver's order.
 * A name that starts with an underscore (`_witan._tcp.example.com`) is an SRV query, which yields
 * the targets' addresses and ports in priority order. The error is ERR_NOT_FOUND if the name does
 * not exist, ERR_UNREACHABLE if no name server responded, or ERR_FULL if RESOLVES_MAX lookups are
 * in flight. No event is emitted after the pool closes. */
void resolver_submit(struct resolver *r, const struct effect *effect);
