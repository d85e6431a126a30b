/* Tells the operator which result files would be lost with a node. */
#pragma once

#include "cli/cmd/common.h"
#include "sched/shared/api/workers.h"

/* Print a warning if the node holds such files. A failure is left for the caller's own request to
 * report. `node` is a name or id prefix. */
void node_results_warn(struct client *c, const char *node);
/* Set `node` to the one that would be removed, if the director answers. Warns of the results that a
 * forced removal loses. */
void node_results_check_removal(struct client *c, const struct worker_admin_request *removal,
				struct id *node);
/* `consequence` follows the warning. */
void node_results_warn_local(struct client *c, const char *consequence);
/* Wait until the draining node has moved what it can, until about `deadline_us` on the monotonic
 * clock. Fails if results are left, unless `force`. */
int node_results_wait(struct client *c, const char *node, uint64_t deadline_us, bool force);
/* id_none if the local node does not answer. */
struct id node_results_local_id(struct client *c);
/* Wait until the local node has decided whether it leaves. Fails if it stays. */
int node_results_follow_leave(struct client *c, struct id node, bool force);
/* `witan node results` */
int node_results_run(struct command_context *ctx);
