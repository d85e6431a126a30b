/* The `witan store restore` subcommand. */
#ifndef CLI_CMD_STORE_RESTORE_H
#define CLI_CMD_STORE_RESTORE_H

#include "cli/cmd/common.h"

int store_restore_run(struct command_context *ctx);

#endif
