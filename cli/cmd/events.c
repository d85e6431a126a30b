/* `witan events`: what happened in the local node's view of the cluster; with -f also what happens from now on. */
#include <stdio.h>
#include <string.h>

#include "cli/base/command.h"
#include "cli/client/local.h"
#include "cli/client/watch.h"
#include "cli/format/render.h"
#include "cli/format/row.h"
#include "core/base/must.h"
#include "core/base/pack.h"

struct followed {
	enum show_form form;
	uint64_t last; /* number of the entry printed last */
	struct buffer packed;
};

static struct bytes after_last(void *self, bool anew)
{
	struct followed *f = self;
	struct pack p;

	if (anew)
		f->last = 0; /* a node that was started again counts from 1 */
	buffer_clear(&f->packed);
	pack_init(&p, &f->packed);
	pack_array(&p, 1);
	pack_u64(&p, f->last);
	must(pack_err(&p) == OK);
	return buffer_bytes(&f->packed);
}

/* Columns of one width in every answer: what comes next is not known yet. */
static void print_line(const struct grid *g, uint32_t row, bool wide)
{
	char text[256];
	int owed = 0; /* blanks of the last column are never printed */

	for (uint32_t i = 0; i < g->columns; i++) {
		if (g->wide[i] && !wide)
			continue;
		int len = grid_cell_text(grid_cell(g, row, i), text, sizeof(text));
		printf("%*s%s", owed, "", text);
		owed = len < 9 ? 11 - len : 2;
	}
	putchar('\n');
}

static int take(void *self, struct bytes body)
{
	struct followed *f = self;
	struct grid g;

	if (grid_read(body, &g) != OK)
		return show_unread();
	if (g.rows > 0)
		f->last = row_number(body, g.rows - 1, "number");
	if (f->form == SHOW_TABLE || f->form == SHOW_WIDE)
		for (uint32_t row = 0; row < g.rows; row++)
			print_line(&g, row, f->form == SHOW_WIDE);
	else
		show_grid(&g, f->form == SHOW_JSON ? SHOW_JSONL : f->form, false);
	grid_fini(&g);
	return EXIT_GOOD;
}

static int events(struct client *c, int count, char **rest, enum show_form form)
{
	struct followed f = {.form = form};
	struct bytes body;
	bool follow = false;
	int code;

	for (int i = 0; i < count; i++) {
		if (strcmp(rest[i], "-f") != 0 && strcmp(rest[i], "--follow") != 0)
			return fail(EXIT_USAGE, "`witan events` takes -f, not `%s`", rest[i]);
		follow = true;
	}
	buffer_init(&f.packed, 64);
	if (follow)
		code = watch_with(c, CALL_EVENTS, &(struct watcher){&f, after_last, take});
	else if ((code = client_question(c, CALL_EVENTS, after_last(&f, true), &body)) == EXIT_GOOD)
		code = show_sheet(body, form, false);
	buffer_fini(&f.packed);
	return code;
}

int events_command(int argc, char **argv)
{
	return client_act(argc, argv, events);
}
