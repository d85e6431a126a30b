/* The summary and node table of `witan top`. */
#include "cli/cmd/top_view.h"

#include <inttypes.h>
#include <string.h>

#include "cli/format/worker_row.h"
#include "core/proto/node_columns.h"
#include "core/proto/status_values.h"
#include "sched/shared/api/worker_columns.h"

const char *const top_view_columns[] = {"NODE", "ROLE", "STATE", "WORKER", "SLOTS", "HEARD", NULL};

static void print_director(const struct table *director, FILE *out)
{
	if (director->row_count == 0)
		fputs("director unknown", out);
	else if (table_get(director, 0, director_columns[DIRECTOR_NAME].name).text.len == 0)
		fprintf(out, "no director: %s",
			table_string(director, 0, &director_columns[DIRECTOR_STATE]).s);
	else
		fprintf(out, "director %s since %s: %s, %s",
			table_string(director, 0, &director_columns[DIRECTOR_NAME]).s,
			table_string(director, 0, &director_columns[DIRECTOR_SINCE]).s,
			table_string(director, 0, &director_columns[DIRECTOR_STATE]).s,
			table_string(director, 0, &director_columns[DIRECTOR_FAULT_TOLERANCE]).s);
	putc('\n', out);
}

void top_view_print_summary(const struct top_view *view, FILE *out)
{
	uint64_t used = 0, slots = 0;
	uint32_t alive = 0;

	print_director(&view->director, out);
	for (uint32_t i = 0; i < view->members.row_count; i++)
		alive += !strcmp(table_string(&view->members, i, &member_columns[MEMBER_STATE]).s,
				 MEMBER_TEXT_ALIVE);
	for (uint32_t i = 0; i < view->workers.row_count; i++) {
		if (!worker_row_accepts_jobs(&view->workers, i))
			continue;
		used += column_read(&view->workers, i, &worker_columns[WORKER_SLOTS_USED]).number;
		slots += column_read(&view->workers, i, &worker_columns[WORKER_SLOTS_TOTAL]).number;
	}
	fprintf(out,
		"%" PRIu32 " of %" PRIu32 " nodes alive; %" PRIu64 " of %" PRIu64 " slots used",
		alive, view->members.row_count, used, slots);
	if (view->store.row_count)
		fprintf(out, "; jobs: %s waiting, %s running, %s ended",
			table_string(&view->store, 0, &replica_columns[REPLICA_WAITING]).s,
			table_string(&view->store, 0, &replica_columns[REPLICA_RUNNING]).s,
			table_string(&view->store, 0, &replica_columns[REPLICA_ENDED]).s);
	putc('\n', out);
}

static void copy_cell(const struct table *from, uint32_t row, const struct column *column,
		      struct listing_builder *listing)
{
	if (row < from->row_count)
		listing_text(listing, table_string(from, row, column).s);
	else
		listing_nil(listing);
}

void top_view_list_nodes(const struct top_view *view, uint32_t max, struct listing_builder *listing)
{
	for (uint32_t i = 0; i < view->members.row_count && i < max; i++) {
		const struct table_string id =
			table_string(&view->members, i, &member_columns[MEMBER_ID]);
		uint32_t replica = table_find_row(&view->director,
						  director_columns[DIRECTOR_MEMBER_ID].name, id.s);
		uint32_t worker =
			table_find_row(&view->workers, worker_columns[WORKER_ID].name, id.s);

		copy_cell(&view->members, i, &member_columns[MEMBER_NAME], listing);
		if (replica < view->director.row_count)
			copy_cell(&view->director, replica, &director_columns[DIRECTOR_MEMBER_ROLE],
				  listing);
		else
			copy_cell(&view->members, i, &member_columns[MEMBER_ROLES_TEXT], listing);
		copy_cell(&view->members, i, &member_columns[MEMBER_STATE], listing);
		copy_cell(&view->workers, worker, &worker_columns[WORKER_STATE_TEXT], listing);
		copy_cell(&view->workers, worker, &worker_columns[WORKER_SLOTS_TEXT], listing);
		copy_cell(&view->workers, worker, &worker_columns[WORKER_LAST_CONTACT], listing);
	}
}
