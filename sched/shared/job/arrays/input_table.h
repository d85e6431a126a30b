/* Builds the table of `--each-row` and `--each` in a client, and attaches it to a job. */
#pragma once

#include "sched/shared/job/arrays/columns.h"

#define INPUT_TABLE_MESSAGE_MAX 512u
/* Bytes of warnings for one table; further ones are dropped. */
#define INPUT_TABLE_WARNINGS_MAX 4096u
#define INPUT_TABLE_DOUBTS_MAX   ((COLUMNS_MAX + 1) * (INPUT_TABLE_MESSAGE_MAX + 8))
#define INPUT_TABLE_NO_COLUMN    COLUMNS_MAX

/* Functions that return false leave the reason in `error`. */
struct input_table {
	struct buffer names; /* an encoded array; empty until there are columns */
	struct buffer rows;  /* see sched/shared/job/arrays/row.h */
	struct job_lines lines;
	struct buffer warnings; /* a line for each */
	struct buffer doubts;   /* a packed column and message for each */
	struct row_storage job; /* the command and variables of the attached job */
	/* NUL-terminated NAME=VALUE texts that the user did not write, and that stay as they are. */
	struct bytes copied_variables;
	char error[INPUT_TABLE_MESSAGE_MAX];
};

void input_table_init(struct input_table *table);
void input_table_fini(struct input_table *table);

/* Returns false. */
bool input_table_fail(struct input_table *table, const char *format, ...)
	__attribute__((format(printf, 2, 3)));
/* Put `line N: ` before the error. Returns false. */
bool input_table_fail_at(struct input_table *table, uint32_t line);
void input_table_warn(struct input_table *table, const char *format, ...)
	__attribute__((format(printf, 2, 3)));
/* Record a reason to refuse a job that names the column at this position, or that names no column and
 * so may read any. At most once for each column, and once for INPUT_TABLE_NO_COLUMN. */
void input_table_doubt(struct input_table *table, uint32_t column, const char *format, ...)
	__attribute__((format(printf, 3, 4)));
/* The start of a value, for a message. */
struct bytes input_table_excerpt(struct bytes value);

/* Add a column, before any rows. */
MUST_USE bool input_table_add_column(struct input_table *table, struct bytes name);
/* Add the columns of a file. Long and repeated names change; see column_name_of(). No column keeps a
 * repeated name, so that a command that uses it is refused. */
MUST_USE bool input_table_add_header(struct input_table *table, const struct columns *header);
/* `values` has one for each column. */
MUST_USE bool input_table_add_row(struct input_table *table, const struct bytes *values,
				  uint32_t count);
/* Add a column, and repeat each row once for each of its values. */
MUST_USE bool input_table_combine(struct input_table *table, struct bytes name,
				  const struct bytes *values, size_t count);
/* The same for the text NAME=A,B,... */
MUST_USE bool input_table_combine_list(struct input_table *table, struct bytes list);
/* Make `spec`, which has its command, an array over the rows; see table_command.h for what else
 * changes. It then borrows from `table`. */
MUST_USE bool input_table_attach(struct input_table *table, struct job_spec *spec);
