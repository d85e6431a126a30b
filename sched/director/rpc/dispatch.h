/* Routes client requests to their handlers. */
#pragma once

#include "core/machine/event.h"

struct director;

/* Handle a request frame. A standby refuses it with EXIT_NO_DIRECTOR. */
void rpc_dispatch_request(struct director *d, const struct event *event);
