/* The node's figures, gathered from its parts when somebody asks. */
#ifndef NET_NODE_STATS_H
#define NET_NODE_STATS_H

#include "net/node/internal.h"

/* Prometheus' text form, appended to `out`. */
MUST_USE enum err node_stats_print(struct node *n, struct buffer *out);

#endif
