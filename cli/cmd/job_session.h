/* `witan job exec` and `witan job forward`. */
#pragma once

#include "cli/cmd/common.h"

extern const struct command_option job_exec_options[], job_forward_options[], job_signal_options[];

int job_exec_run(struct command_context *ctx);
int job_signal_run(struct command_context *ctx);
int job_forward_run(struct command_context *ctx);
