/* The interface through which I/O drivers deliver events. The event loop timestamps each event and
 * steps the node.
 *
 * Use sink_emit() from libuv callbacks. Use sink_defer() while executing an effect: the event is
 * then delivered after the whole outbox has been executed, so that the node is never re-entered. A
 * deferred event is copied shallowly and must not point to temporary data. */
#pragma once

#include "core/machine/event.h"
#include "net/metrics.h"

struct event_sink {
	void *context;
	void (*emit)(void *context, const struct event *event);
	void (*defer)(void *context, const struct event *event);
	struct metrics *metrics; /* for the drivers' counters */
};

static inline void sink_emit(const struct event_sink *sink, const struct event *event)
{
	sink->emit(sink->context, event);
}

static inline void sink_defer(const struct event_sink *sink, const struct event *event)
{
	sink->defer(sink->context, event);
}
