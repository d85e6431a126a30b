/* Decides when this node reaches the director through another scheduler, and when it relays for
 * others. net/transport/link_relay.c is the mechanism; the cores see an ordinary link.
 *
 * A node that has lacked a director for a second, and cannot connect to some scheduler that gossip
 * lists as alive, asks the schedulers that it can reach, one after another. While it is relayed,
 * it keeps trying the direct path. A node that has a director sends nothing and sets no timer. */
#pragma once

#include <stdint.h>

#include "core/machine/event.h"

struct node;

/* Starts zeroed. */
struct director_relay {
	uint64_t next_round_us; /* 0: not searching */
	uint32_t rounds;
	struct id last_asked;
	struct id disconnected_leader; /* the store's leader, after the RPC link to it failed */
	struct id logged_relay;        /* none while no link is relayed */
	uint64_t next_direct_dial_us;
};

void director_relay_handle_link(struct node *n, const struct event *event);
/* Emits frames to n->effects. */
void director_relay_turn(struct node *n, bool worker_waits);
uint64_t director_relay_deadline_us(const struct node *n);
