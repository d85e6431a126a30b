/* Asks the director to extend the leases of running jobs before a voter's orderly stop loses the
 * quorum (sched/director/control/workers/lease_extension.h).
 *
 *     stopping node                          the director's node, which may be the same
 *     FRAME_STOP_REQUEST, repeated      ->
 *                                       <-   FRAME_STOP_READY: the quorum remains, or the keepers
 *                                            have confirmed their extensions
 *
 * This comes after the handover and the release of the vote, which may both save the quorum.
 * Voters that stop together still look healthy, so the director remembers who has asked, and a
 * former director passes that on in its own request. The request's body is their ids. */
#pragma once

#include <stdint.h>

#include "core/base/limits.h"
#include "core/machine/event.h"

struct node;

/* Starts zeroed. */
struct planned_stop {
	struct {
		struct id node;
		uint64_t until_us;
	} stopping[STORE_REPLICAS_MAX];
};

/* Whether this node's stop could cost running jobs their director. */
bool planned_stop_is_needed(const struct node *n);
/* Does nothing while no director is known. */
void planned_stop_send_request(struct node *n);
/* Emits to n->effects. */
void planned_stop_handle_request(struct node *n, const struct event *event);
