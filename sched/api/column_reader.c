/* Reads cells by column. */
#include "sched/api/column_reader.h"

#include "sched/api/column_compat.h"

struct listing_cell column_read(const struct table *table, uint32_t row,
				const struct column *column)
{
	const uint32_t index = table_find_column(table, column->name);

	if (row >= table->row_count)
		return cell_nil();
	if (index == table->column_count)
		return column_compat_derive(table, row, column);
	return column_compat_parse(*table_cell(table, row, index), column);
}

struct id column_read_id(const struct table *table, uint32_t row, const struct column *column)
{
	const struct listing_cell cell = column_read(table, row, column);
	char text[ID_TEXT_LEN + 1] = "";
	struct id id;

	if (cell.kind == CELL_TEXT && cell.text.len == ID_TEXT_LEN)
		memcpy(text, cell.text.data, ID_TEXT_LEN);
	return id_parse(text, &id) == OK ? id : id_none;
}
