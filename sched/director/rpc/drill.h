/* Request handler for `witan drill`, which rehearses the loss of the director.
 *
 * After the audit record commits, the director responds with its epoch and mutes its store for a
 * few seconds. The other schedulers get no warning: they detect the silence and fail over as if
 * it had hung, and it rejoins as a standby. The client then asks the director of a later epoch
 * for the result. */
#pragma once

#include "sched/director/rpc/handlers.h"

/* The drill's audit record has committed: respond and go silent. */
void rpc_drill_committed(struct director *d, const struct commit_action *action);
