/* The summary and node table of `witan top`. */
#include "cli/cmd/top_view.h"

#include <inttypes.h>
#include <string.h>

#include "cli/format/worker_row.h"
#include "core/proto/node_columns.h"
#include "core/proto/status_values.h"
#include "sched/api/worker_columns.h"

const char *const top_view_columns[] = {"NODE", "ROLE", "STATE", "WORKER", "SLOTS", "HEARD", NULL};

#define CELL_TEXT_MAX 160u

static const char *first_row_text(const struct table *table, const char *column,
				  char out[CELL_TEXT_MAX])
{
	out[0] = '\0';
	return table->row_count ? table_text(table, 0, column, out, CELL_TEXT_MAX) : out;
}

static void print_director(const struct table *director, FILE *out)
{
	char name[CELL_TEXT_MAX], since[CELL_TEXT_MAX], state[CELL_TEXT_MAX],
		survives[CELL_TEXT_MAX];

	if (director->row_count == 0)
		fputs("director unknown", out);
	else if (table_get(director, 0, director_columns[DIRECTOR_NAME].name).text.len == 0)
		fprintf(out, "no director: %s",
			first_row_text(director, director_columns[DIRECTOR_STATE].name, state));
	else
		fprintf(out, "director %s since %s: %s, %s",
			first_row_text(director, director_columns[DIRECTOR_NAME].name, name),
			first_row_text(director, director_columns[DIRECTOR_SINCE].name, since),
			first_row_text(director, director_columns[DIRECTOR_STATE].name, state),
			first_row_text(director, director_columns[DIRECTOR_FAULT_TOLERANCE].name,
				       survives));
	putc('\n', out);
}

void top_view_print_summary(const struct top_view *view, FILE *out)
{
	char text[CELL_TEXT_MAX], running[CELL_TEXT_MAX], ended[CELL_TEXT_MAX];
	uint64_t used = 0, slots = 0;
	uint32_t alive = 0;

	print_director(&view->director, out);
	for (uint32_t i = 0; i < view->members.row_count; i++)
		alive += !strcmp(table_text(&view->members, i, member_columns[MEMBER_STATE].name,
					    text, CELL_TEXT_MAX),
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
			first_row_text(&view->store, replica_columns[REPLICA_WAITING].name, text),
			first_row_text(&view->store, replica_columns[REPLICA_RUNNING].name,
				       running),
			first_row_text(&view->store, replica_columns[REPLICA_ENDED].name, ended));
	putc('\n', out);
}

static void copy_cell(const struct table *from, uint32_t row, const char *column,
		      struct listing_builder *listing)
{
	char text[CELL_TEXT_MAX];

	if (row < from->row_count)
		listing_text(listing, table_text(from, row, column, text, CELL_TEXT_MAX));
	else
		listing_nil(listing);
}

void top_view_list_nodes(const struct top_view *view, uint32_t max, struct listing_builder *listing)
{
	char id[CELL_TEXT_MAX];

	for (uint32_t i = 0; i < view->members.row_count && i < max; i++) {
		table_text(&view->members, i, member_columns[MEMBER_ID].name, id, CELL_TEXT_MAX);
		uint32_t replica = table_find_row(&view->director,
						  director_columns[DIRECTOR_MEMBER_ID].name, id);
		uint32_t worker =
			table_find_row(&view->workers, worker_columns[WORKER_ID].name, id);

		copy_cell(&view->members, i, member_columns[MEMBER_NAME].name, listing);
		if (replica < view->director.row_count)
			copy_cell(&view->director, replica,
				  director_columns[DIRECTOR_MEMBER_ROLE].name, listing);
		else
			copy_cell(&view->members, i, member_columns[MEMBER_ROLES_TEXT].name,
				  listing);
		copy_cell(&view->members, i, member_columns[MEMBER_STATE].name, listing);
		copy_cell(&view->workers, worker, worker_columns[WORKER_STATE_TEXT].name, listing);
		copy_cell(&view->workers, worker, worker_columns[WORKER_SLOTS_TEXT].name, listing);
		copy_cell(&view->workers, worker, worker_columns[WORKER_LAST_CONTACT].name,
			  listing);
	}
}
