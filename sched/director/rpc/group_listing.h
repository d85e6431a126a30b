/* The listings of worker groups. */
#ifndef SCHED_DIRECTOR_RPC_GROUP_LISTING_H
#define SCHED_DIRECTOR_RPC_GROUP_LISTING_H

#include "core/machine/outbox.h"
#include "core/proto/rpc.h"
#include "sched/director/model/pending_batch.h"

struct director;

/* RPC_GROUPS: `all`, then the others by name. */
void rpc_list_groups(struct director *d, const struct rpc_request *request,
		     const struct reply_target *reply, struct outbox *outbox);

/* RPC_GROUP. The group must exist. */
void rpc_list_group_workers(struct director *d, const struct rpc_request *request, const char *name,
			    const struct reply_target *reply, struct outbox *outbox);

#endif
