/* Converts listings to JSON, and prints JSON for -o json, -o jsonl and handlers. The functions that
 * print a value take it. */
#pragma once

#include <stdio.h>

#include "cli/format/listing_reader.h"
#include "core/base/json_output.h"

/* A row as an object. */
json_t *render_json_row(const struct table *table, uint32_t row);
/* `a=1,b=2` as an object. */
json_t *render_json_labels(struct bytes labels);
/* A string, or null if `text` is NULL or empty. */
json_t *render_json_text_or_null(const char *text);
/* A time in RFC 3339, or null if it is 0. */
json_t *render_json_time_or_null(uint64_t wall_us);

/* Print without a newline, and with one. */
void render_json_value(json_t *value, FILE *out);
void render_json_line(json_t *value, FILE *out);
/* Print each row on a line of stdout. */
void render_json_lines(const struct table *table);
/* Print on stdout an object that has only a job's ID, without a newline. */
void render_json_id(struct id job);

/* An array on stdout, with one item on each line. Jansson writes only whole values, but a listing is
 * printed as its pages arrive. `printed` is the number of items so far. */
void render_json_begin_item(uint32_t printed);
void render_json_end_array(uint32_t printed);
/* Print the rows as further items, and end the array if they are the last. */
void render_json_part(const struct table *table, uint32_t printed, bool is_last);
