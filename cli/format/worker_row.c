/* Decodes the cells of a worker's row. */
#include "cli/format/worker_row.h"
#include "sched/shared/api/launcher_accounts.h"

bool worker_row_has_status(const struct table *table, uint32_t row, enum worker_status status)
{
	return bytes_equal(column_read(table, row, &worker_columns[WORKER_STATUS]).text,
			   bytes_str(worker_status_name(status)));
}

bool worker_row_accepts_jobs(const struct table *table, uint32_t row)
{
	return worker_row_has_status(table, row, WORKER_STATUS_CONNECTED) &&
	       column_read(table, row, &worker_columns[WORKER_ENABLED]).number != 0;
}

bool worker_rows_run_as_submitter(const struct table *table)
{
	for (uint32_t row = 0; row < table->row_count; row++) {
		const struct listing_cell cell =
			column_read(table, row, &worker_columns[WORKER_RUNS_AS]);

		if (launcher_accounts_parse(cell.text).submitter)
			return true;
	}
	return false;
}
