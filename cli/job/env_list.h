/* The variables given with --env. */
#pragma once

#include "cli/base/options.h"
#include "core/base/bytes.h"
#include "sched/job/spec.h"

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
/* Refuse the job, or warn, if it would not get some of its variables. Returns the exit code. */
int env_list_check(const struct job_spec *spec);
