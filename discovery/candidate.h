/* Candidates: the addresses that discovery asks gossip to join. */
#pragma once

#include "discovery/discovery.h"

/* True for this node's advertised address, with its base port or a view's port. */
bool candidate_is_self(const struct discovery_config *config, struct addr addr);
/* False for port 0, 0.0.0.0/8, 224.0.0.0 and above, :: and ff00::/8. */
bool candidate_is_dialable(struct addr addr);
/* Emit NOTIFY_CANDIDATE for the `all` view, and for `schedulers` if both this node and `roles` have
 * ROLE_SCHEDULER. `addr` must not be our own. */
void candidate_emit(const struct discovery_config *config, struct addr addr, uint8_t roles,
		    struct outbox *outbox);
