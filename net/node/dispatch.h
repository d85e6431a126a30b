/* Effect dispatch within the node.
 *
 * Components emit effects into node.effects. Datagrams are encrypted and, like other I/O, go to the
 * caller's outbox. Notifications and frames are queued, and node.c drains those queues before the
 * step returns. */
#pragma once

#include "net/node/internal.h"

/* Dispatch the effects emitted since the last call, attributing them to `component`. Code that
 * calls into another component must call this before and after, so that I/O tokens get the right
 * tag. */
void node_dispatch_effects(struct node *n, enum component component);
/* Strip the tag from the token of a completed I/O effect, and return the component it names. */
enum component node_untag_token(uint64_t *token);

/* An empty event with the timestamps of the current step. */
struct event node_make_event(const struct node *n, enum event_kind kind);
/* Queue a shallow copy of `event` for `target`, or for routing by kind with COMPONENT_COUNT. */
void node_queue_event(struct node *n, enum component target, const struct event *event);
/* Send NOTIFY_MEMBER about this node to the store, director and worker. SWIM reports only other
 * nodes. */
void node_notify_self_member(struct node *n);

/* True while a failover drill cuts the local store off from its peers. */
bool node_store_is_muted(const struct node *n);
