/* The `witan store backup` subcommand. */
#ifndef CLI_CMD_STORE_BACKUP_H
#define CLI_CMD_STORE_BACKUP_H

#include "cli/cmd/common.h"

int store_backup_run(struct command_context *ctx);

#endif
