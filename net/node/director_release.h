/* Keeps a running node from working for a director that is older than RELEASE_OLDEST_PEER.
 *
 * The check before a start (cli/setup/upgrade_check.h) misses a cluster that was down or unknown then.
 * This one exits with EXIT_CONFIG as soon as such a cluster has a director. */
#pragma once

#include "core/machine/event.h"

struct node;

/* Call when the leader of this node's store changes, or gossip describes it. */
void director_release_check_leader(struct node *n);
/* Whether the worker may have this FRAME_ANNOUNCE or FRAME_ATTACH_RESPONSE. A node that has had a
 * supported director only drops the frame, so that one stray scheduler cannot stop every worker. */
bool director_release_allows_frame(struct node *n, const struct event *event);
