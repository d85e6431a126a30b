/* `witan store salvage`. */
#ifndef CLI_CMD_STORE_SALVAGE_H
#define CLI_CMD_STORE_SALVAGE_H

#include "cli/cmd/common.h"

extern const struct command_option store_salvage_options[];

int store_salvage_run(struct command_context *ctx);

#endif
