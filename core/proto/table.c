/* Decodes a listing into a table. */
#include "core/proto/table.h"

#include <stdlib.h>

#include "core/base/must.h"

enum err table_decode(struct bytes encoded, struct table *table)
{
	struct listing_cursor reader;
	enum err err = listing_cursor_init(encoded, &reader);

	if (err)
		return err;
	must(reader.column_count <= LISTING_COLUMNS_MAX);
	*table = (struct table){.column_count = reader.column_count,
				.data_column_count = reader.data_column_count,
				.row_count = reader.row_count,
				.next = reader.next,
				.history_start_us = reader.history_start_us,
				.forgotten_count = reader.forgotten_count};
	for (uint32_t i = 0; i < reader.column_count; i++) {
		const struct bytes name = listing_column_name(&reader, i);

		table->wide_only[i] = name.len && name.data[0] == '+';
		table->client_only[i] = name.len && name.data[0] == '.';
		const size_t prefix_len = table->wide_only[i] || table->client_only[i];

		table->names[i] = bytes_of(name.data + prefix_len, name.len - prefix_len);
	}
	table->cells = must_calloc((size_t)table->row_count * table->column_count + 1,
				   sizeof(*table->cells));
	/* listing_cursor_init() validated every cell. */
	for (size_t i = 0; i < (size_t)table->row_count * table->column_count; i++)
		must_ok(listing_cursor_next(&reader, &table->cells[i]));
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

uint32_t table_find_column(const struct table *table, const char *name)
{
	const struct bytes wanted = bytes_str(name);
	uint32_t i = 0;

	while (i < table->column_count && !bytes_equal(table->names[i], wanted))
		i++;
	return i;
}

bool table_has_column(const struct table *table, const char *name)
{
	return table_find_column(table, name) < table->column_count;
}

struct listing_cell table_get(const struct table *table, uint32_t row, const char *name)
{
	uint32_t index = table_find_column(table, name);

	if (row >= table->row_count || index == table->column_count)
		return (struct listing_cell){.kind = CELL_NIL};
	return *table_cell(table, row, index);
}
