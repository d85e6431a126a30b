/* A decoded listing (core/proto/listing.h), for random access. */
#pragma once

#include "core/proto/listing.h"

struct table {
	struct bytes names[LISTING_COLUMNS_MAX]; /* without their prefix */
	bool wide_only[LISTING_COLUMNS_MAX];
	bool client_only[LISTING_COLUMNS_MAX]; /* data columns that are never printed */
	uint32_t column_count;
	uint32_t data_column_count; /* the last columns; only JSON shows them */
	uint32_t row_count;
	struct listing_cell *cells; /* row-major */
	struct bytes next;          /* as in struct listing_cursor */
	uint64_t history_start_us;  /* likewise */
	uint32_t forgotten_count;   /* likewise */
	bool truncate_lines;        /* when rendering, clip lines to the terminal width */
};

/* The table borrows from `encoded`. On failure there is nothing to free. */
MUST_USE enum err table_decode(struct bytes encoded, struct table *table);
void table_fini(struct table *table);
/* Declare a local table that is freed at the end of its scope. Initialize it in the declaration. */
#define AUTO_TABLE __attribute__((cleanup(table_fini))) struct table
const struct listing_cell *table_cell(const struct table *table, uint32_t row, uint32_t column);
/* Returns column_count if there is no such column. */
uint32_t table_find_column(const struct table *table, const char *name);
bool table_has_column(const struct table *table, const char *name);
/* A cell by column name; nil if there is no such row or column. */
struct listing_cell table_get(const struct table *table, uint32_t row, const char *name);
