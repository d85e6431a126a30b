/* Routes client requests to their handlers.
 *
 * Handlers run only on the active director. Each decodes its arguments and responds once:
 * immediately, or after a commit, fence or long poll. Held requests are bounded in number and
 * time. `request` and `reply` are borrowed for the call. */
#ifndef SCHED_DIRECTOR_RPC_DISPATCH_H
#define SCHED_DIRECTOR_RPC_DISPATCH_H

#include "core/machine/event.h"
#include "core/machine/outbox.h"

struct director;

/* Handle a request frame. A standby refuses it with EXIT_NO_DIRECTOR. */
void rpc_dispatch_request(struct director *d, const struct event *event, struct outbox *outbox);

#endif
