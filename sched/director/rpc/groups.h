/* Request handlers for worker groups. */
#ifndef SCHED_DIRECTOR_RPC_GROUPS_H
#define SCHED_DIRECTOR_RPC_GROUPS_H

#include "core/machine/outbox.h"
#include "core/proto/rpc.h"
#include "sched/director/model/pending_batch.h"

struct director;

/* RPC_GROUP_SET: create a group, or update some of its fields. */
void rpc_handle_group_set(struct director *d, const struct rpc_request *request,
			  const struct reply_target *reply, struct outbox *outbox);

/* RPC_GROUP and RPC_GROUP_REMOVE. */
void rpc_handle_group(struct director *d, const struct rpc_request *request,
		      const struct reply_target *reply, struct outbox *outbox);

#endif
