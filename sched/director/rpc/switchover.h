/* Request handler for `witan director switch-over`.
 *
 * It chooses and checks the target; sched/director/control/role/failover.h moves the role. */
#ifndef SCHED_DIRECTOR_RPC_SWITCHOVER_H
#define SCHED_DIRECTOR_RPC_SWITCHOVER_H

#include "core/machine/outbox.h"
#include "core/proto/rpc.h"
#include "sched/director/model/pending_batch.h"

struct director;

/* RPC_SWITCH_OVER, from an operator or from a scheduler that is configured as preferred. */
void rpc_handle_switchover(struct director *d, const struct rpc_request *request,
			   const struct reply_target *reply, struct outbox *outbox);

#endif
