/* The type of the director's request handlers. dispatch.c binds one to each method.
 *
 * Handlers run only on the active director. Each decodes its arguments and responds once:
 * immediately, or after a commit, fence or long poll. Held requests are bounded in number and
 * time. `request` and `reply` are borrowed for the call. */
#ifndef SCHED_DIRECTOR_RPC_HANDLER_H
#define SCHED_DIRECTOR_RPC_HANDLER_H

#include "core/machine/outbox.h"
#include "core/proto/rpc.h"
#include "sched/director/model/pending_batch.h"

struct director;

typedef void rpc_handler(struct director *d, const struct rpc_request *request,
			 const struct reply_target *reply, struct outbox *outbox);

#endif
