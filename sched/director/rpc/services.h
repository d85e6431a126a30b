/* Request handlers for services: stored job files that are run by name.
 *
 * A job file is validated when it is stored, and again with the actual parameters when it runs. */
#ifndef SCHED_DIRECTOR_RPC_SERVICES_H
#define SCHED_DIRECTOR_RPC_SERVICES_H

#include "core/machine/outbox.h"
#include "core/proto/rpc.h"
#include "sched/director/model/pending_batch.h"

struct director;

/* RPC_SERVICE_PUT and RPC_SERVICE_REMOVE. */
void rpc_handle_service_change(struct director *d, const struct rpc_request *request,
			       const struct reply_target *reply, struct outbox *outbox);

/* RPC_SERVICE: responds with the stored record. */
void rpc_handle_service_show(struct director *d, const struct rpc_request *request,
			     const struct reply_target *reply, struct outbox *outbox);

/* RPC_SERVICE_SUBMIT: run a service. */
void rpc_handle_service_submit(struct director *d, const struct rpc_request *request,
			       const struct reply_target *reply, struct outbox *outbox);

#endif
