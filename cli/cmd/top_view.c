#include "cli/cmd/top_view.h"

#include <inttypes.h>
#include <string.h>

const char *const glance_columns[] = {"NODE", "ROLE", "STATE", "WORKER", "SLOTS", "HEARD", NULL};

#define TEXT 160u

static const char *first(const struct grid *g, const char *column, char out[TEXT])
{
	out[0] = '\0';
	return g->rows ? grid_text(g, 0, column, out, TEXT) : out;
}

static void print_director(const struct grid *d, FILE *to)
{
	char name[TEXT], since[TEXT], state[TEXT], survives[TEXT];

	if (d->rows == 0)
		fputs("who directs is not known here", to);
	else if (!strcmp(first(d, "DIRECTOR NAME", name), "-"))
		fprintf(to, "nobody directs: %s", first(d, "STATE", state));
	else
		fprintf(to, "%s directs since %s: %s, %s", name, first(d, "SINCE", since),
			first(d, "STATE", state), first(d, "SURVIVES", survives));
	putc('\n', to);
}

void glance_head(const struct glance *g, FILE *to)
{
	char text[TEXT], running[TEXT], ended[TEXT];
	uint32_t alive = 0, used = 0, slots = 0;

	print_director(&g->director, to);
	for (uint32_t i = 0; i < g->members.rows; i++)
		alive += !strcmp(grid_text(&g->members, i, "state", text, TEXT), "alive");
	for (uint32_t i = 0; i < g->workers.rows; i++) {
		uint32_t u, s;

		if (!strcmp(grid_text(&g->workers, i, "STATE", text, TEXT), "connected") &&
		    sscanf(grid_text(&g->workers, i, "SLOTS", text, TEXT), "%" SCNu32 "/%" SCNu32,
			   &u, &s) == 2) {
			used += u;
			slots += s;
		}
	}
	fprintf(to, "%" PRIu32 " of %" PRIu32 " nodes alive; %" PRIu32 " of %" PRIu32 " slots used",
		alive, g->members.rows, used, slots);
	if (g->store.rows)
		fprintf(to, "; jobs: %s wait, %s run, %s ended", first(&g->store, "waiting", text),
			first(&g->store, "running", running), first(&g->store, "ended", ended));
	putc('\n', to);
}

static void copy(const struct grid *from, uint32_t row, const char *column, struct sheet *s)
{
	char text[TEXT];

	if (row < from->rows)
		sheet_text(s, grid_text(from, row, column, text, TEXT));
	else
		sheet_nil(s);
}

void glance_nodes(const struct glance *g, uint32_t most, struct sheet *s)
{
	char id[TEXT];

	for (uint32_t i = 0; i < g->members.rows && i < most; i++) {
		grid_text(&g->members, i, "id", id, TEXT);
		uint32_t seat = grid_find(&g->director, "MEMBER", id);
		uint32_t worker = grid_find(&g->workers, "ID", id);

		copy(&g->members, i, "name", s);
		if (seat < g->director.rows)
			copy(&g->director, seat, "ROLE", s);
		else
			copy(&g->members, i, "roles", s);
		copy(&g->members, i, "state", s);
		copy(&g->workers, worker, "STATE", s);
		copy(&g->workers, worker, "SLOTS", s);
		copy(&g->workers, worker, "LAST HEARD", s);
	}
}
