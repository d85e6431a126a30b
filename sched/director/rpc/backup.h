/* Request handler for backups. */
#ifndef SCHED_DIRECTOR_RPC_BACKUP_H
#define SCHED_DIRECTOR_RPC_BACKUP_H

#include "core/machine/outbox.h"
#include "core/proto/rpc.h"
#include "sched/director/model/pending_batch.h"

struct director;

/* RPC_BACKUP. */
void rpc_handle_backup(struct director *d, const struct rpc_request *request,
		       const struct reply_target *reply, struct outbox *outbox);

#endif
