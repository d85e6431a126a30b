/* Request handler for the audit log. */
#ifndef SCHED_DIRECTOR_RPC_AUDIT_LOG_H
#define SCHED_DIRECTOR_RPC_AUDIT_LOG_H

#include "core/machine/outbox.h"
#include "core/proto/rpc.h"
#include "sched/director/model/pending_batch.h"

struct director;

/* RPC_AUDIT. */
void rpc_handle_audit(struct director *d, const struct rpc_request *request,
		      const struct reply_target *reply, struct outbox *outbox);

#endif
