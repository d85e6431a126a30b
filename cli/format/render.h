/* Prints listings on stdout in the format chosen with -o. */
#pragma once

#include <stdio.h>

#include "cli/format/listing_reader.h"

enum output_format {
	FORMAT_TABLE,
	FORMAT_WIDE,
	FORMAT_JSON,
	FORMAT_JSONL,
	FORMAT_NAME,
	FORMAT_CSV,
};

/* Indexed by enum output_format; NULL-terminated. */
extern const char *const output_format_names[];

/* True for the formats meant for people: table and wide. */
bool output_format_is_table(enum output_format format);

/* Print an encoded listing and return the exit code. With `vertical`, the table formats print one
 * `name value` line per cell. */
int render_listing(struct bytes encoded, enum output_format format, bool vertical);
/* Print a listing whose first `header_columns` columns are the same in every row. The table formats
 * show those once, above the table. */
int render_with_header(struct bytes encoded, enum output_format format, uint32_t header_columns);
/* Print a listing that this process has built, and free it. */
int render_builder(struct listing_builder *listing, enum output_format format, bool vertical);
/* Print a decoded listing. */
void render_table(const struct table *table, enum output_format format, bool vertical);
/* Print a job's ID on a line, alone or in a JSON object. */
void render_job_id(struct id job, bool as_json);
/* Print untrusted text: verbatim to a file or pipe, without control characters to a terminal. */
void render_text(struct bytes text);
/* The height of the terminal on stdout; 24 if unknown. */
uint32_t terminal_rows(void);
