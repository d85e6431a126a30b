/* The confirmation dialogue of `director confirm-loss` and `store retire`.
 *
 * The node first describes what it would do. After the operator agrees, it does so only if the
 * situation is still the same. */
#pragma once

#include "cli/cmd/common.h"

/* Run RPC_CONFIRM_LOSS or RPC_RETIRE with the command's arguments as the names. Prints any error
 * and returns the exit code. */
int recovery_confirm(struct command_context *ctx, enum rpc_method method, bool force);
