/* `witan store init`. */
#ifndef CLI_CMD_STORE_INIT_H
#define CLI_CMD_STORE_INIT_H

#include "cli/cmd/common.h"

extern const struct command_option store_init_options[];

int store_init_run(struct command_context *ctx);

#endif
