#include "cli/client/watch.h"

#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "cli/base/command.h"
#include "cli/format/terminal.h"
#include "core/base/limits.h"
#include "core/base/must.h"
#include "core/base/text.h"

#define LOOK_EVERY_MS 500 /* the local node answers in 0.1 ms */
#define ANSWER_MS     10000

struct watched {
	struct bytes arguments;
	struct buffer sheet[2]; /* the last one and the one before; a grid borrows from them */
	struct grid before;
	uint32_t next; /* which of the two is overwritten */
	enum show_form form;
	bool screen;
};

bool watch_flag(int *argc, char **argv)
{
	int kept = 0;

	for (int i = 0; i < *argc; i++)
		if (strcmp(argv[i], "--watch") != 0 && strcmp(argv[i], "-w") != 0)
			argv[kept++] = argv[i];
	bool found = kept < *argc;
	*argc = kept;
	return found;
}

static void print_change(void *with, enum grid_change change, const struct grid *g, uint32_t row)
{
	static const char *const word[] = {"new", "changed", "gone"};
	const struct watched *w = with;
	char text[1024];

	if (w->form == SHOW_JSON || w->form == SHOW_JSONL) {
		printf("{\"change\":\"%s\",\"row\":", word[change]);
		show_json_row(g, row);
		puts("}");
		return;
	}
	printf("%s %-7s", text_time((uint64_t)time(NULL) * 1000000).s, word[change]);
	for (uint32_t i = 0; i < g->columns; i++) {
		if ((g->wide[i] && w->form != SHOW_WIDE) ||
		    (i != grid_namer(g) && w->form == SHOW_NAME))
			continue;
		grid_cell_text(grid_cell(g, row, i), text, sizeof(text));
		printf("  %s", text);
	}
	putchar('\n');
}

/* What does not fit is counted, and long lines are cut: else the top would scroll away. */
static void draw(const struct grid *g, enum show_form form)
{
	struct grid fits = *g;
	uint32_t rows = terminal_rows();
	uint32_t room = rows > 4 ? rows - 3 : 1;

	fits.cut = true;
	if (fits.rows > room)
		fits.rows = room;
	fputs("\033[?7l\033[H\033[J", stdout);
	show_grid(&fits, form, false);
	if (fits.rows < g->rows)
		printf("and %u more\n", g->rows - fits.rows);
	fputs("\033[?7h", stdout);
}

static int take(void *self, struct bytes body)
{
	struct watched *w = self;
	struct buffer *mine = &w->sheet[w->next], *last = &w->sheet[!w->next];
	struct grid now;

	buffer_clear(mine);
	enum err err = buffer_add(mine, body);
	if (err != OK || grid_read(buffer_bytes(mine), &now) != OK)
		return show_unread();
	if (!w->screen)
		grid_compare(&w->before, &now, w->form != SHOW_TABLE && w->form != SHOW_NAME,
			     print_change, w);
	else if (!bytes_same(buffer_bytes(mine), buffer_bytes(last)))
		draw(&now, w->form);
	grid_fini(&w->before);
	w->before = now;
	w->next = !w->next;
	return EXIT_GOOD;
}

int watch_with(struct client *c, enum call_verb verb, const struct watcher *w)
{
	struct pollfd reader = {.fd = STDOUT_FILENO}; /* may go while nothing changes */
	bool seen = false, told = false, anew = false;

	for (;;) {
		struct bytes body;
		int code = client_call(c, verb, id_none, w->arguments(w->self, anew), ANSWER_MS,
				       &body);

		if (code == EXIT_GOOD) {
			seen = true;
			told = anew = false;
			code = w->take(w->self, body);
			if (code != EXIT_GOOD)
				return code;
			(void)fflush(stdout);
		} else if (!seen || !client_may_pass(code)) {
			return fail(code, "%s", c->why);
		} else if (!told) {
			(void)fail(code, "%s; waiting", c->why);
			told = true;
		}
		if (poll(&reader, 1, LOOK_EVERY_MS) > 0)
			return EXIT_GOOD;
		if (c->fd < 0) {
			anew = true;
			(void)client_again(c, LOOK_EVERY_MS);
		}
	}
}

static struct bytes same_arguments(void *self, bool anew)
{
	const struct watched *w = self;

	(void)anew;
	return w->arguments;
}

int watch(struct client *c, enum call_verb verb, struct bytes arguments, enum show_form form)
{
	struct watched w = {.arguments = arguments,
			    .form = form,
			    .screen = isatty(STDOUT_FILENO) &&
				      (form == SHOW_TABLE || form == SHOW_WIDE)};

	buffer_init(&w.sheet[0], FRAME_MAX);
	buffer_init(&w.sheet[1], FRAME_MAX);
	int code = watch_with(c, verb, &(struct watcher){&w, same_arguments, take});
	grid_fini(&w.before);
	buffer_fini(&w.sheet[0]);
	buffer_fini(&w.sheet[1]);
	return code;
}
