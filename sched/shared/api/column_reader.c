/* Reads cells by column. */
#include "sched/shared/api/column_reader.h"

#include "core/base/bytes_ops.h"
#include "sched/shared/api/job_columns.h"

/* The overview of jobs has no JSON columns, so it has the state only as in `executing (unknown)`. */
static struct listing_cell read_state_from_text(const struct table *jobs, uint32_t row)
{
	struct listing_cell cell = table_get(jobs, row, job_columns[JOB_COLUMN_STATE_TEXT].name);
	struct bytes remark;

	if (cell.kind != CELL_TEXT)
		return cell_nil();
	cell.text = bytes_split(cell.text, ' ', &remark);
	return cell;
}

struct listing_cell column_read(const struct table *table, uint32_t row,
				const struct column *column)
{
	const uint32_t index = table_find_column(table, column->name);

	if (row >= table->row_count)
		return cell_nil();
	if (index < table->column_count)
		return *table_cell(table, row, index);
	return column == &job_columns[JOB_COLUMN_STATE] ? read_state_from_text(table, row)
							: cell_nil();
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
