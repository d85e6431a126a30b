/* Tells the operator which result files would be lost with a node. */
#ifndef CLI_CMD_NODE_RESULTS_H
#define CLI_CMD_NODE_RESULTS_H

#include "cli/cmd/common.h"

/* Print a warning if the node holds such files. A failure is left for the caller's own request to
 * report. `node` is a name or id prefix. Unless `ask_node` is set, only the director is asked. */
void node_results_warn(struct client *c, const char *node, bool ask_node);
void node_results_warn_local(struct client *c);
/* `witan node results` */
int node_results_run(struct command_context *ctx);

#endif
