/* Finds the mistakes in how a job uses the columns of its table, before it is submitted. */
#pragma once

#include "sched/shared/job/arrays/input_table.h"

/* Whether {name}, which is no column, is taken for a mistake in an argument of plain text. */
bool placeholder_looks_like_name(struct bytes name, const struct columns *columns,
				 bool uses_column);
/* The position of the column of which `name` seems to be a misspelling, or the count. Such a name is
 * taken for a mistake in a script or a text too. */
uint32_t placeholder_find_similar(struct bytes name, const struct columns *columns);
/* Whether the command has the placeholder or the variable of the column `name`. */
bool placeholder_names_column(const struct job_spec *spec, struct bytes name);
/* Whether the command has the placeholder or the variable of a column. */
bool placeholder_is_in_command(const struct job_spec *spec, const struct columns *columns);
/* For an argument, or the value of a variable or an attribute. */
MUST_USE bool placeholder_check_names(struct input_table *table, struct bytes text,
				      const struct columns *columns, bool uses_column);
/* The command of `spec` must have no escapes. */
MUST_USE bool placeholder_check_command(struct input_table *table, const struct job_spec *spec,
					bool uses_column);
