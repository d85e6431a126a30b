/* `witan top`: nodes, who directs, slots and the newest jobs, drawn anew every second; elsewhere than on a terminal once. What
 * can not be asked now stays as it was, and why stands above it. */
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <termios.h>
#include <unistd.h>

#include "cli/base/command.h"
#include "cli/client/local.h"
#include "cli/cmd/top_view.h"
#include "cli/format/render.h"
#include "cli/format/terminal.h"
#include "core/base/must.h"
#include "core/base/pack.h"
#include "sched/job/codec.h"

#define ANSWER_MS 2000
#define DRAW_MS   1000
#define PIPE_ROWS 1000u

enum part { MEMBERS, DIRECTOR, WORKERS, STORE, JOBS, PARTS };

struct top {
	struct client client;
	struct buffer sheet[PARTS]; /* the last good answers */
	uint32_t rows;              /* of the screen */
	char why[200];              /* "": all was answered */
};

static volatile sig_atomic_t ends;

static void on_end(int number)
{
	(void)number;
	ends = 1;
}

/* --- what is known --- */

static struct id director_of(const struct top *t)
{
	char text[ID_TEXT_LEN + 1];
	struct id id = id_none;
	struct grid g;

	if (grid_read(buffer_bytes(&t->sheet[DIRECTOR]), &g) != OK)
		return id_none;
	if (!g.rows || id_parse(grid_text(&g, 0, "DIRECTOR", text, sizeof(text)), &id) != OK)
		id = id_none;
	grid_fini(&g);
	return id;
}

static void put_arguments(const struct top *t, enum part part, struct buffer *out)
{
	const struct jobs_ask jobs = {.all = true, .limit = t->rows};
	struct pack p;

	if (part == JOBS) {
		enum err err = jobs_ask_put(&jobs, out);
		must(err == OK);
		return;
	}
	pack_init(&p, out);
	pack_array(&p, part == MEMBERS);
	if (part == MEMBERS)
		pack_u64(&p, VIEW_ALL);
	must(pack_err(&p) == OK);
}

/* The exit code of the first question that nobody answered; the rest waits for the next look. */
static int look(struct top *t)
{
	static const enum call_verb verb[PARTS] = {CALL_MEMBERS, CALL_DIRECTOR, CALL_WORKERS,
						   CALL_STORE, CALL_JOBS};
	int code = EXIT_GOOD;

	t->why[0] = '\0';
	for (enum part i = 0; i < PARTS && code == EXIT_GOOD; i++) {
		struct id node = i == STORE ? director_of(t) : id_none;
		struct buffer arguments;
		struct bytes body;

		if (i == STORE && id_is_none(node))
			continue;
		buffer_init(&arguments, 64);
		put_arguments(t, i, &arguments);
		code = client_call(&t->client, verb[i], node, buffer_bytes(&arguments), ANSWER_MS,
				   &body);
		buffer_fini(&arguments);
		if (code != EXIT_GOOD)
			break;
		buffer_clear(&t->sheet[i]);
		enum err err = buffer_add(&t->sheet[i], body);
		must(err == OK);
	}
	if (code != EXIT_GOOD)
		snprintf(t->why, sizeof(t->why), "%s", t->client.why);
	return code;
}

/* --- the picture --- */

static void read_part(const struct top *t, enum part part, struct grid *g)
{
	*g = (struct grid){0};
	if (t->sheet[part].len && grid_read(buffer_bytes(&t->sheet[part]), g) != OK)
		*g = (struct grid){0};
}

static void draw_nodes(const struct glance *g, uint32_t room)
{
	struct buffer packed;
	struct grid nodes;
	struct sheet s;

	buffer_init(&packed, FRAME_MAX);
	sheet_init(&s, glance_columns, FRAME_MAX);
	glance_nodes(g, room, &s);
	if (sheet_put(&s, &packed) == OK && grid_read(buffer_bytes(&packed), &nodes) == OK) {
		nodes.cut = true;
		show_grid(&nodes, SHOW_TABLE, false);
		grid_fini(&nodes);
	}
	if (g->members.rows > room)
		printf("and %u more\n", g->members.rows - room);
	sheet_fini(&s);
	buffer_fini(&packed);
}

/* Those columns that fit beside each other. */
static void draw_jobs(struct grid *jobs, uint32_t room)
{
	static const char *const shown[] = {"ID",     "NAME", "STATE", "STEP",
					    "WORKER", "CODE", "AGE",   NULL};

	for (uint32_t i = 0; i < jobs->columns; i++) {
		uint32_t k = 0;

		while (shown[k] && !bytes_same(jobs->name[i], bytes_str(shown[k])))
			k++;
		jobs->wide[i] = !shown[k];
	}
	if (jobs->rows > room)
		jobs->rows = room;
	jobs->cut = true;
	if (jobs->rows)
		show_grid(jobs, SHOW_TABLE, false);
}

/* Nodes get at most half of the lines, jobs the rest. */
static void draw(const struct top *t)
{
	uint32_t left = t->rows > 12 ? t->rows - 8 : 4, nodes; /* beside head, titles and gaps */
	struct glance g;
	struct grid jobs;

	read_part(t, MEMBERS, &g.members);
	read_part(t, DIRECTOR, &g.director);
	read_part(t, WORKERS, &g.workers);
	read_part(t, STORE, &g.store);
	read_part(t, JOBS, &jobs);
	glance_head(&g, stdout);
	puts(t->why);
	nodes = g.members.rows < left / 2 ? g.members.rows : left / 2;
	draw_nodes(&g, nodes);
	putchar('\n');
	draw_jobs(&jobs, left - nodes);
	grid_fini(&g.members);
	grid_fini(&g.director);
	grid_fini(&g.workers);
	grid_fini(&g.store);
	grid_fini(&jobs);
	(void)fflush(stdout);
}

/* --- the screen --- */

/* True when it was asked to end. */
static bool pause_for_key(void)
{
	struct pollfd p = {.fd = isatty(STDIN_FILENO) ? STDIN_FILENO : -1, .events = POLLIN};
	char key = 0;

	if (poll(&p, 1, DRAW_MS) > 0 && read(STDIN_FILENO, &key, 1) <= 0)
		return true;
	return key == 'q' || key == 'Q' || ends;
}

static void live(struct top *t)
{
	const struct sigaction end = {.sa_handler = on_end};
	const int signals[] = {SIGINT, SIGTERM, SIGHUP};
	struct termios before, now;
	bool keys = tcgetattr(STDIN_FILENO, &before) == 0;

	for (size_t i = 0; i < sizeof(signals) / sizeof(*signals); i++)
		sigaction(signals[i], &end, NULL);
	if (keys) {
		now = before;
		now.c_lflag &= ~(tcflag_t)(ICANON | ECHO);
		now.c_cc[VSUSP] = _POSIX_VDISABLE; /* the shell would get our screen */
		tcsetattr(STDIN_FILENO, TCSANOW, &now);
	}
	fputs("\033[?1049h\033[?25l\033[?7l", stdout); /* a screen of its own, no cursor, no wrap */
	do {
		t->rows = terminal_rows();
		if (t->client.fd < 0)
			(void)client_again(&t->client, 0);
		(void)look(t);
		fputs("\033[H\033[J", stdout);
		draw(t);
	} while (!pause_for_key());
	fputs("\033[?7h\033[?25h\033[?1049l", stdout);
	(void)fflush(stdout);
	if (keys)
		tcsetattr(STDIN_FILENO, TCSANOW, &before);
}

int top_command(int argc, char **argv)
{
	struct top t = {.client.fd = -1, .rows = PIPE_ROWS};
	struct config config;
	char **rest = NULL;
	int count = 0;
	int code = client_settings(&config, argc, argv, &rest, &count);

	for (int i = 0; i < PARTS; i++)
		buffer_init(&t.sheet[i], FRAME_MAX);
	if (code == EXIT_GOOD && count > 0)
		code = fail(EXIT_USAGE, "`witan top` takes no `%s`", rest[0]);
	else if (code == EXIT_GOOD && (code = client_open(&t.client, &config)) != EXIT_GOOD)
		fail(code, "%s", t.client.why);
	else if (code == EXIT_GOOD && isatty(STDOUT_FILENO))
		live(&t);
	else if (code == EXIT_GOOD) {
		code = look(&t);
		if (code != EXIT_GOOD)
			fail(code, "%s", t.client.why);
		t.why[0] = '\0';
		draw(&t);
	}
	for (int i = 0; i < PARTS; i++)
		buffer_fini(&t.sheet[i]);
	client_close(&t.client);
	free(rest);
	return code;
}
