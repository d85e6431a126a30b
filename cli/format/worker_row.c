/* Decodes the cells of a worker's row. */
#include "cli/format/worker_row.h"

#include "sched/api/cells.h"
#include "sched/api/columns.h"

struct id worker_row_id(const struct table *table, uint32_t row)
{
	char text[ID_TEXT_LEN + 1];
	struct id id;

	table_text(table, row, COLUMN_ID, text, sizeof(text));
	return id_parse(text, &id) == OK ? id : id_none;
}

/* Fails for a state that only a newer director knows. */
static bool read_state(const struct table *table, uint32_t row, struct worker_state_cell *out)
{
	char text[CELL_STRING_MAX];

	table_text(table, row, COLUMN_STATE, text, sizeof(text));
	return worker_state_cell_parse(text, out);
}

bool worker_row_accepts_jobs(const struct table *table, uint32_t row)
{
	struct worker_state_cell state;

	return read_state(table, row, &state) && state.status == WORKER_STATUS_CONNECTED &&
	       !state.disabled;
}

bool worker_row_is_disconnected(const struct table *table, uint32_t row)
{
	struct worker_state_cell state;

	return read_state(table, row, &state) && state.status == WORKER_STATUS_DISCONNECTED;
}
