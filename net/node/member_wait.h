/* RPC_MEMBERS_WAIT: long polls of local clients for a change of the members or the director.
 *
 * A connection has at most one poll, and a second request completes the first. The node queues no
 * changes, so a client that stops reading costs it one response. */
#pragma once

#include "core/machine/event.h"
#include "core/proto/rpc.h"

struct node;

struct member_waiters {
	struct member_waiter *items;
	uint32_t count, capacity;
};

void member_waiters_fini(struct member_waiters *waiters);
void member_wait_handle_request(struct node *n, const struct event *event,
				const struct rpc_request *request);
/* Handle an EVENT_LINK of a local client. */
void member_wait_handle_link(struct node *n, const struct event *event);
/* Respond to the clients whose status is out of date, or that have a user event to take. */
void member_wait_turn(struct node *n);
