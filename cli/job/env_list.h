/* The variables given with --env. */
#ifndef CLI_JOB_ENV_LIST_H
#define CLI_JOB_ENV_LIST_H

#include "cli/base/options.h"
#include "core/base/bytes.h"

#define ENV_OPTION                                                                                 \
	{                                                                                          \
		.name = "--env", .value = "NAME[=VALUE]",                                          \
		.help = "Set an environment variable; without a value, copy it from this "         \
			"environment",                                                             \
		.max_count = UNLIMITED                                                             \
	}

/* Encode the command line's variables for a job spec. A later value replaces an earlier one of the
 * same name. Prints any error and returns the exit code. */
int env_list_encode(const struct command_line *line, struct buffer *out);

#endif
