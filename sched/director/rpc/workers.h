/* Request handlers that administer workers. */
#pragma once

#include "sched/director/rpc/handlers.h"

/* A worker record has committed: respond to the client that requested the change, if any. */
void rpc_workers_committed(struct director *d, const struct commit_action *action);
