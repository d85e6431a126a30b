/* Sends the response to an RPC request. */
#ifndef CORE_MACHINE_RESPOND_H
#define CORE_MACHINE_RESPOND_H

#include "core/machine/outbox.h"
#include "core/proto/rpc.h"

/* A response that does not fit in a frame is replaced with an error. */
void outbox_respond(struct outbox *outbox, const struct peer *to, enum link_purpose purpose,
		    uint64_t request_id, struct rpc_response response);

#endif
