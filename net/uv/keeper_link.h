/* The agent's connection to its keeper. Messages and state changes are emitted as EVENT_KEEPER.
 *
 *   DOWN --send: a keeper is found or started--> UP      event: up
 *   DOWN --send: connecting fails--------------> DOWN    event: down
 *   UP ----keeper exits, or framing error------> DOWN    event: down */
#pragma once

#include <uv.h>

#include "core/base/bytes.h"
#include "core/base/id.h"
#include "core/config/config.h"
#include "net/uv/sink.h"

struct keeper_link; /* opaque */

/* `root` is the absolute data directory. It and `config` must outlive the link. */
struct keeper_link *keeper_link_open(uv_loop_t *loop, const char *root, struct id node,
				     const struct config *config, struct event_sink sink);
/* Queue one message. If the link is down, first connect to the keeper or start one, which blocks
 * for a few milliseconds. Returns 0, or an errno if the message was lost.
 *
 * An empty body flushes and disconnects without an event. The keeper keeps running. */
int keeper_link_send(struct keeper_link *link, struct bytes body);
/* Write this turn's messages together, so that the keeper wakes only once. */
void keeper_link_flush(struct keeper_link *link);
/* Free the link. Its connection closes when the loop next runs. The keeper keeps running. */
void keeper_link_close(struct keeper_link *link);
