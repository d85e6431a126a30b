/* A sheet as a person or a program wants it: a table, JSON, JSON lines, or names only. */
#ifndef CLI_FORMAT_RENDER_H
#define CLI_FORMAT_RENDER_H

#include <stdbool.h>

#include "cli/format/listing_reader.h"

enum show_form { SHOW_TABLE, SHOW_WIDE, SHOW_JSON, SHOW_JSONL, SHOW_NAME };

/* Takes `-o FORM` or `--output FORM` out of argv, as far as a `--`; 0, or the exit code after the sentence. */
int show_flag(int *argc, char **argv, enum show_form *form);
/* Prints the packed sheet on stdout; the exit code. `upright`: one row as a list of `name  value` lines for people. */
int show_sheet(struct bytes packed, enum show_form form, bool upright);
/* The same of a sheet whose first `lead` columns are equal in every row: for people they stand above the table, once. */
int show_parts(struct bytes packed, enum show_form form, uint32_t lead);
/* The same of what was read already; and one row as a JSON object, without a newline. */
void show_grid(const struct grid *g, enum show_form form, bool upright);
void show_json_row(const struct grid *g, uint32_t row);
/* What somebody wrote, as it is; on a terminal it can not drive it. */
void show_text(struct bytes text);
/* The sentence for a sheet that grid_read refuses; the exit code. */
int show_unread(void);

#endif
