/* The agent's entry point to the keeper process. */
#pragma once

#include "sched/shared/proto/messages/keeper_start.h"

/* Connect to the data directory's keeper, starting one if none is listening. Returns a
 * non-blocking, close-on-exec stream socket, or a negative errno. Blocks for a few milliseconds at
 * most. A keeper that is exiting may close the connection without a response; connect again in that
 * case. No keeper is started beside one that may still run jobs: that fails, and sets
 * `options->problem`. */
int keeper_connect(struct keeper_start_options *options);
