/* Reads JOB_COLUMN_VALUES and JOB_COLUMN_LINE. */
#include "cli/job/sweep/element_values.h"

#include "sched/shared/api/column_reader.h"
#include "sched/shared/api/job_columns.h"

void element_values_read(const struct table *table, uint32_t row, struct columns *out)
{
	struct listing_cell list = column_read(table, row, &job_columns[JOB_COLUMN_VALUES]), item;
	const struct listing_cell line = column_read(table, row, &job_columns[JOB_COLUMN_LINE]);

	out->count = 0;
	while (out->count < COLUMNS_MAX && listing_list_next(&list, &item)) {
		out->names[out->count] = bytes_split(item.text, '=', &out->values[out->count]);
		out->count++;
	}
	if (out->count == 0 && line.kind == CELL_TEXT) {
		out->names[0] = BYTES("line");
		out->values[0] = line.text;
		out->count = 1;
	}
}
