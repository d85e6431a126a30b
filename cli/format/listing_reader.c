/* Decoding, lookup and comparison of listings. */
#include "cli/format/listing_reader.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "core/base/limits.h"
#include "core/base/must.h"
#include "core/base/text.h"

enum err table_decode(struct bytes encoded, struct table *table)
{
	struct listing_cursor reader;
	enum err err = listing_cursor_init(encoded, &reader);

	if (err)
		return err;
	if (reader.column_count > TABLE_COLUMNS_MAX)
		return ERR_TOO_BIG;
	*table = (struct table){.column_count = reader.column_count, .row_count = reader.row_count};
	for (uint32_t i = 0; i < reader.column_count; i++) {
		struct bytes name = unpack_text(&reader.names, NAME_MAX_LEN);

		table->wide_only[i] = name.len && name.data[0] == '+';
		table->names[i] =
			bytes_of(name.data + table->wide_only[i], name.len - table->wide_only[i]);
	}
	table->cells =
		calloc((size_t)table->row_count * table->column_count + 1, sizeof(*table->cells));
	must(table->cells);
	for (size_t i = 0; i < (size_t)table->row_count * table->column_count; i++) {
		err = listing_cursor_next(&reader, &table->cells[i]);
		must(err == OK); /* listing_cursor_init() validated every cell */
	}
	return OK;
}

void table_fini(struct table *table)
{
	free(table->cells);
	*table = (struct table){.row_count = 0};
}

const struct listing_cell *table_cell(const struct table *table, uint32_t row, uint32_t column)
{
	must(row < table->row_count);
	must(column < table->column_count);
	return &table->cells[(size_t)row * table->column_count + column];
}

int table_cell_text(const struct listing_cell *cell, char *out, size_t size)
{
	switch (cell->kind) {
	case CELL_TEXT:
		snprintf(out, size, "%.*s", (int)cell->text.len, (const char *)cell->text.data);
		text_sanitize(out, false);
		break;
	case CELL_U64:
		snprintf(out, size, "%llu", (unsigned long long)cell->number);
		break;
	case CELL_BOOL:
		snprintf(out, size, "%s", cell->number ? "yes" : "no");
		break;
	case CELL_NIL:
		snprintf(out, size, "-");
		break;
	}
	if (!out[0])
		snprintf(out, size, "-");
	return (int)strlen(out);
}

const char *table_text(const struct table *table, uint32_t row, const char *column, char *out,
		       size_t size)
{
	out[0] = '\0';
	for (uint32_t i = 0; i < table->column_count; i++)
		if (bytes_equal(table->names[i], bytes_str(column)))
			table_cell_text(table_cell(table, row, i), out, size);
	return out;
}

uint32_t table_find_row(const struct table *table, const char *column, const char *text)
{
	uint32_t index = 0, row = 0;

	while (index < table->column_count && !bytes_equal(table->names[index], bytes_str(column)))
		index++;
	if (index == table->column_count)
		return table->row_count;
	while (row < table->row_count &&
	       !bytes_equal(table_cell(table, row, index)->text, bytes_str(text)))
		row++;
	return row;
}

/* --- comparison --- */

/* Columns that change merely because time passes. */
static bool is_elapsed_time_column(struct bytes name)
{
	static const char *const names[] = {"since_s",    "AGE",      "LAST HEARD",
					    "LEASE OVER", "answered", "next"};

	for (size_t i = 0; i < sizeof(names) / sizeof(*names); i++)
		if (bytes_equal(name, bytes_str(names[i])))
			return true;
	return false;
}

static bool cells_equal(const struct listing_cell *a, const struct listing_cell *b)
{
	return a->kind == b->kind &&
	       (a->kind == CELL_TEXT ? bytes_equal(a->text, b->text) : a->number == b->number);
}

struct diff {
	const struct table *before, *after;
	bool wide;
	uint32_t id_column; /* TABLE_COLUMNS_MAX if there is none */
};

static bool rows_equal(const struct diff *diff, uint32_t old_row, uint32_t row)
{
	for (uint32_t i = 0; i < diff->after->column_count; i++)
		if ((diff->wide || !diff->after->wide_only[i]) &&
		    !is_elapsed_time_column(diff->after->names[i]) &&
		    !cells_equal(table_cell(diff->before, old_row, i),
				 table_cell(diff->after, row, i)))
			return false;
	return true;
}

static bool rows_correspond(const struct diff *diff, uint32_t old_row, uint32_t row)
{
	if (diff->id_column == TABLE_COLUMNS_MAX)
		return rows_equal(diff, old_row, row);
	return cells_equal(table_cell(diff->before, old_row, diff->id_column),
			   table_cell(diff->after, row, diff->id_column));
}

static uint32_t find_id_column(const struct table *table)
{
	for (uint32_t i = 0; i < table->column_count; i++)
		if (bytes_equal(table->names[i], BYTES("id")) ||
		    bytes_equal(table->names[i], BYTES("ID")))
			return i;
	return TABLE_COLUMNS_MAX;
}

uint32_t table_name_column(const struct table *table)
{
	uint32_t id = find_id_column(table);

	return id == TABLE_COLUMNS_MAX || table->wide_only[id] ? 0 : id;
}

/* Both tables are in nearly the same order, so each search resumes at the previous match. */
void table_diff(const struct table *before, const struct table *after, bool wide,
		void (*on_change)(void *context, enum table_change change,
				  const struct table *table, uint32_t row),
		void *context)
{
	struct diff diff = {before, after, wide, find_id_column(after)};
	uint32_t rows = before->column_count == after->column_count ? before->row_count : 0,
		 cursor = 0;
	bool *matched = calloc((size_t)before->row_count + 1, sizeof(*matched));

	must(matched);
	for (uint32_t row = 0; row < after->row_count; row++) {
		uint32_t tried = 0;

		while (tried < rows && (matched[cursor] || !rows_correspond(&diff, cursor, row))) {
			cursor = (cursor + 1) % rows;
			tried++;
		}
		if (tried == rows) {
			on_change(context, TABLE_ROW_ADDED, after, row);
			continue;
		}
		matched[cursor] = true;
		if (!rows_equal(&diff, cursor, row))
			on_change(context, TABLE_ROW_CHANGED, after, row);
	}
	for (uint32_t old_row = 0; old_row < before->row_count; old_row++)
		if (!matched[old_row])
			on_change(context, TABLE_ROW_REMOVED, before, old_row);
	free(matched);
}
