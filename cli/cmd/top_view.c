/* The summary and node table of `witan top`. */
#include "cli/cmd/top_view.h"

#include <inttypes.h>
#include <string.h>

#include "cli/format/worker_row.h"
#include "core/proto/status_values.h"
#include "sched/api/cells.h"
#include "sched/api/columns.h"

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
	else if (table_get(director, 0, "DIRECTOR NAME").text.len == 0)
		fprintf(out, "no director: %s", first_row_text(director, "STATE", state));
	else
		fprintf(out, "director %s since %s: %s, %s",
			first_row_text(director, "DIRECTOR NAME", name),
			first_row_text(director, "SINCE", since),
			first_row_text(director, "STATE", state),
			first_row_text(director, "SURVIVES", survives));
	putc('\n', out);
}

void top_view_print_summary(const struct top_view *view, FILE *out)
{
	char text[CELL_TEXT_MAX], running[CELL_TEXT_MAX], ended[CELL_TEXT_MAX];
	uint32_t alive = 0, used = 0, slots = 0;

	print_director(&view->director, out);
	for (uint32_t i = 0; i < view->members.row_count; i++)
		alive += !strcmp(table_text(&view->members, i, "state", text, CELL_TEXT_MAX),
				 MEMBER_TEXT_ALIVE);
	for (uint32_t i = 0; i < view->workers.row_count; i++) {
		struct slots_cell cell;

		table_text(&view->workers, i, COLUMN_SLOTS, text, sizeof(text));
		if (worker_row_accepts_jobs(&view->workers, i) && slots_cell_parse(text, &cell)) {
			used += cell.used;
			slots += cell.total;
		}
	}
	fprintf(out,
		"%" PRIu32 " of %" PRIu32 " nodes alive; %" PRIu32 " of %" PRIu32 " slots used",
		alive, view->members.row_count, used, slots);
	if (view->store.row_count)
		fprintf(out, "; jobs: %s waiting, %s running, %s ended",
			first_row_text(&view->store, "waiting", text),
			first_row_text(&view->store, "running", running),
			first_row_text(&view->store, "ended", ended));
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
		table_text(&view->members, i, "id", id, CELL_TEXT_MAX);
		uint32_t replica = table_find_row(&view->director, "MEMBER", id);
		uint32_t worker = table_find_row(&view->workers, COLUMN_ID, id);

		copy_cell(&view->members, i, "name", listing);
		if (replica < view->director.row_count)
			copy_cell(&view->director, replica, "ROLE", listing);
		else
			copy_cell(&view->members, i, "roles", listing);
		copy_cell(&view->members, i, "state", listing);
		copy_cell(&view->workers, worker, COLUMN_STATE, listing);
		copy_cell(&view->workers, worker, COLUMN_SLOTS, listing);
		copy_cell(&view->workers, worker, COLUMN_LAST_HEARD, listing);
	}
}
