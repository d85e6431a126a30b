/* Where a door puts what it saw.
 *
 * The host stamps the time and steps the node. `tell` is for the callbacks of the loop; `later` is for what a door finds
 * while it carries out an effect: the event (which then borrows nothing) is told once the outbox is carried out, so that
 * the node is never stepped from the middle of its own effects. */
#ifndef NET_UV_SINK_H
#define NET_UV_SINK_H

#include "core/machine/event.h"
#include "net/metrics.h"

struct event_sink {
	void *context;
	void (*emit)(void *context, struct event *event);
	void (*defer)(void *context, const struct event *event);
	struct metrics *metrics; /* what the doors count */
};

static inline void sink_emit(const struct event_sink *sink, struct event *event)
{
	sink->emit(sink->context, event);
}

static inline void sink_defer(const struct event_sink *sink, const struct event *event)
{
	sink->defer(sink->context, event);
}

#endif
