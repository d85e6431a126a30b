/* A sheet as a person or a program wants it: a table, JSON, JSON lines, or names only. */
#ifndef CLI_FORMAT_RENDER_H
#define CLI_FORMAT_RENDER_H

#include <stdbool.h>

#include "cli/format/listing_reader.h"

enum output_format { FORMAT_TABLE, FORMAT_WIDE, FORMAT_JSON, FORMAT_JSONL, FORMAT_NAME };

/* Takes `-o FORM` or `--output FORM` out of argv, as far as a `--`; 0, or the exit code after the sentence. */
int show_flag(int *argc, char **argv, enum output_format *format);
/* Prints the packed sheet on stdout; the exit code. `upright`: one row as a list of `name  value` lines for people. */
int render_listing(struct bytes encoded, enum output_format format, bool vertical);
/* The same of a sheet whose first `lead` columns are equal in every row: for people they stand above the table, once. */
int render_with_header(struct bytes encoded, enum output_format format, uint32_t header_columns);
/* The same of what was read already; and one row as a JSON object, without a newline. */
void render_table(const struct table *table, enum output_format format, bool vertical);
void render_json_row(const struct table *table, uint32_t row);
/* What somebody wrote, as it is; on a terminal it can not drive it. */
void render_text(struct bytes text);
/* The sentence for a sheet that table_decode refuses; the exit code. */
int fail_bad_response(void);

#endif
