/* Turns the job that a user wrote for a table into the one that is submitted.
 *
 * The director only replaces {name} in arguments (columns.h), and stored jobs depend on that. So the
 * client expresses the rest in those terms:
 *
 * - Variables and a directory with columns become arguments of env(1), in front of each command.
 *   The text beside a variable's columns stays in the environment, and a second env joins the pieces.
 * - A name that was too long becomes the column's name.
 * - `\{word}` becomes the text `{word}`, if that would be replaced or refused. If the director would
 *   replace it, or refuse it beside a column, it is split into several arguments, which sh joins. */
#pragma once

#include "sched/shared/job/arrays/input_table.h"

#define ENV_PROGRAM "/usr/bin/env"

#define ERROR_DOWNLOAD_FROM_ROW_DIRECTORY                                                          \
	"`download` cannot be combined with a column in `directory`; name the parent directory, "  \
	"and put the column in `download` and the command"

/* `spec` has its columns, and then borrows from `table`. Returns false for a mistake. */
MUST_USE bool table_command_prepare(struct input_table *table, struct job_spec *spec);
