/* Requests and progress reports shared by `witan keys`, `witan secure` and `witan node revoke`.
 *
 * These functions print their errors and return the exit code. They retry across a change of
 * director or a restart of the local agent. */
#pragma once

#include "cli/cmd/common.h"
#include "sched/shared/api/keys.h"
#include "sched/shared/api/record_columns.h"

extern const struct command_option keys_wait_options[]; /* --timeout */

/* Fetch the RPC_KEYS listing. Both results borrow from the client; free `nodes` on success. */
int keys_fetch(struct command_context *ctx, struct bytes *encoded, struct table *nodes);
bool keys_cell_is(const struct table *nodes, uint32_t row, enum keys_column column,
		  const char *text);
/* Request a change, with --force if that was given, and wait until all online nodes have it. */
int keys_change(struct command_context *ctx, enum keys_action action, struct id node);
/* Print the cluster's keys and the state of each node. */
int keys_report(struct command_context *ctx);
/* Resolve a name, an id or its prefix. */
int keys_find_node(struct command_context *ctx, const char *text, struct id *id);
/* `witan node revoke` */
int keys_run_revoke(struct command_context *ctx);
