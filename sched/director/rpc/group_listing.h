/* The listings of worker groups. */
#ifndef SCHED_DIRECTOR_RPC_GROUP_LISTING_H
#define SCHED_DIRECTOR_RPC_GROUP_LISTING_H

#include "sched/director/rpc/handlers.h"

/* RPC_GROUP. The group must exist. */
void rpc_list_group_workers(struct director *d, const struct rpc_request *request, const char *name,
			    const struct reply_target *reply, struct outbox *outbox);

#endif
