/* `witan job rerun`: a retry with the current files. */
#pragma once

#include "cli/base/command.h"
#include "cli/client/local.h"

#define DISCARD_CHECKPOINT "--discard-checkpoint"
#define DISCARD_CHECKPOINT_OPTION                                                                  \
	{                                                                                          \
		.name = DISCARD_CHECKPOINT,                                                        \
		.help = "Go on even if the latest checkpoint cannot be read"                       \
	}

extern const struct command_option job_rerun_options[];

int job_rerun_run(struct command_context *ctx);
/* Call after a plain retry. Says that it uses the stored files, if one of the jobs has any or if
 * a filter has selected them. */
void job_rerun_mention(struct client *c, const char *const *jobs, uint32_t count);
