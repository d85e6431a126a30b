/* Tells the operator which result files would be lost with a node. */
#pragma once

#include "cli/cmd/common.h"
#include "sched/api/workers.h"

/* Print a warning if the node holds such files. A failure is left for the caller's own request to
 * report. `node` is a name or id prefix. */
void node_results_warn(struct client *c, const char *node);
/* The same from the director alone. Returns the node that it would remove, or id_none on failure. */
struct id node_results_warn_removal(struct client *c, const struct worker_admin_request *removal);
void node_results_warn_local(struct client *c);
/* Wait until the draining node has moved what it can, until about `deadline_us` on the monotonic
 * clock. */
void node_results_wait(struct client *c, const char *node, uint64_t deadline_us);
/* Wait until the local node has left, and warn of the results that it could not move. */
void node_results_follow_leave(struct client *c);
/* `witan node results` */
int node_results_run(struct command_context *ctx);
