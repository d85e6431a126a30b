/* The variables given with --env. */
#pragma once

#include "cli/base/options.h"
#include "sched/shared/job/spec/builder.h"

#define ENV_OPTION(setter)                                                                         \
	{                                                                                          \
		.name = "--env", .value = "NAME[=VALUE]",                                          \
		.help = "Set an environment variable; without a value, copy it from this "         \
			"environment",                                                             \
		.max_count = UNLIMITED, .set = (setter)                                            \
	}

/* Add the value of one --env. Prints any error and returns the exit code. */
int env_list_add(struct job_builder *builder, const char *value);
/* Append NAME=VALUE and a NUL for each variable that is copied from this environment. */
void env_list_copied(const struct command_line *line, struct buffer *out);
/* Refuse the job, or warn, if it would not get some of its variables. Returns the exit code. */
int env_list_check(const struct job_spec *spec);
