/* Generation checks between nodes.
 *
 * Disaster recovery starts a new generation of the embedded store, while nodes of another may still
 * be running. Nodes therefore compare generations in every handshake, and directors and workers of
 * diverged generations ignore each other. Apart from opening the store, this is the node's only
 * dependency on the embedded back end. An external store takes only the term from a handshake. */
#pragma once

#include "net/node/internal.h"

struct hello;

/* Set the store id and epoch of our hello. */
void generation_check_fill_hello(const struct node *n, struct hello *out);
/* The id by which `witan store retire` names this node's generation. */
struct id generation_check_local_id(const struct node *n);

/* Handle an EVENT_LINK. When a link comes up, a peer that is behind gets the newer generation's
 * record. */
void generation_check_link(struct node *n, const struct event *event);
/* True if the sender of this frame is in a generation that has diverged from ours. */
bool generation_check_is_diverged(const struct node *n, const struct event *event);
/* Show the store the epoch in a director's announcement or attach response, so that it can request
 * the record of a newer generation. Returns true if the frame is valid and may go to the worker. */
bool generation_check_director_frame(struct node *n, const struct event *event);
