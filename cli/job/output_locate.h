/* Finds the worker that has the output of a superseded attempt. The job record names only the
 * latest attempt's worker, so all connected workers are queried in parallel. */
#pragma once

#include <stdbool.h>

#include "cli/client/local.h"
#include "sched/proto/worker_protocol.h"

/* Returns false if no worker has it; *worker may have changed even so. Responses to the client's
 * other outstanding requests are discarded. */
bool output_locate(struct client *c, struct attempt attempt, struct id *worker);
