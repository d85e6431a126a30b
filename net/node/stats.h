/* The node's metrics, collected from its components on demand. */
#pragma once

#include "net/node/internal.h"

/* Append all metrics to `out` in the Prometheus text format. Returns ERR_FULL if `out` is full. */
MUST_USE enum err node_stats_print(struct node *n, struct buffer *out);
