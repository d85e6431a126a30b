/* The agent's end of the socket to its keeper.
 *
 *   DOWN --keeper_link_send: keeper_connect finds or starts one--> UP    told: up
 *   DOWN --keeper_link_send: it can not be done--> DOWN                  told: not up
 *   UP --it goes, or says what is no frame--> DOWN                      told: not up */
#ifndef NET_UV_KEEPER_LINK_H
#define NET_UV_KEEPER_LINK_H

#include <uv.h>

#include "core/base/bytes.h"
#include "core/base/id.h"
#include "core/config/config.h"
#include "net/uv/sink.h"

struct keeper_link; /* opaque */

/* `root` (absolute) and `config` outlive the link. */
struct keeper_link *keeper_link_open(uv_loop_t *loop, const char *root, struct id node,
				     const struct config *config, struct event_sink sink);
/* One word; the keeper is found, or started, when there is no link to it. Blocks a few milliseconds then. Returns 0, or
 * the errno for which there is none; what was to be said is then lost. An empty one lets go: the link is down, the keeper
 * lives on by itself, and nothing is told. */
int keeper_link_send(struct keeper_link *link, struct bytes body);
/* What was said in this turn goes out, together: each write would wake the keeper. */
void keeper_link_flush(struct keeper_link *link);
/* Frees itself once the loop has run. The keeper lives on. */
void keeper_link_close(struct keeper_link *link);

#endif
