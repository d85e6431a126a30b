/* The `witan store migrate` and `witan store export` subcommands. */
#ifndef CLI_CMD_STORE_MIGRATE_H
#define CLI_CMD_STORE_MIGRATE_H

#include "cli/cmd/common.h"

extern const struct command_option store_source_options[];
extern const struct command_option store_migrate_options[];

int store_migrate_run(struct command_context *ctx);
int store_export_run(struct command_context *ctx);

#endif
