/* `witan node reboot` and `witan node reboots`. */
#pragma once

#include "cli/cmd/common.h"

extern const struct command_option node_reboot_options[], node_reboots_options[];

int node_reboot_run(struct command_context *ctx);
int node_reboots_run(struct command_context *ctx);
