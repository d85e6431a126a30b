/* `witan query`: asks all nodes, or those that match, and prints what they answer, as it comes. */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "cli/base/command.h"
#include "cli/client/local.h"
#include "cli/cmd/event_args.h"
#include "core/base/text.h"

#define LATE_MS    5000 /* than the answers' time is over; then the node itself hangs */
#define SILENT_MAX 20u  /* named in the sum; of more the number */

struct replies {
	enum show_form form;
	uint64_t asked;
	uint32_t answered, failed, silent;
	char names[SILENT_MAX * (NAME_MAX_LEN + 2)]; /* of the silent */
	bool over;
};

/* Each line with its node's name, as `witan exec` has it; the first with the time it took. */
static void print_lines(const char *name, const struct grid *g, uint32_t row)
{
	uint64_t took_us = grid_cell(g, row, 4)->number, code = grid_cell(g, row, 2)->number;
	struct bytes text = grid_cell(g, row, 1)->text;
	char line[RESPONSE_MAX + 1], end[64] = "";

	if (code != 0)
		snprintf(end, sizeof(end), "  (exit %" PRIu64 ")", code);
	else if (grid_cell(g, row, 3)->number)
		snprintf(end, sizeof(end), "  (there was more)");
	do {
		struct bytes one = bytes_until(text, '\n', &text);

		snprintf(line, sizeof(line), "%.*s", (int)one.len, (const char *)one.at);
		text_clean(line, false);
		printf("%-16s %7.1f ms%s%s%s\n", name, (double)took_us / 1000, line[0] ? "  " : "",
		       line, text.len == 0 ? end : "");
	} while (text.len > 0);
}

static void take_row(struct replies *r, const struct grid *g, uint32_t row)
{
	char name[NAME_MAX_LEN + 1];

	grid_cell_text(grid_cell(g, row, 0), name, sizeof(name));
	if (r->form == SHOW_JSON) {
		fputs(r->answered + r->silent ? ",\n " : "[", stdout);
		show_json_row(g, row);
	}
	if (grid_cell(g, row, 2)->kind == CELL_NIL) {
		size_t len = strlen(r->names);

		if (r->silent++ < SILENT_MAX)
			snprintf(r->names + len, sizeof(r->names) - len, "%s%s", len ? ", " : "",
				 name);
		return;
	}
	r->answered++;
	r->failed += grid_cell(g, row, 2)->number != 0;
	if (r->form == SHOW_TABLE)
		print_lines(name, g, row);
}

static int take(struct replies *r, struct bytes body)
{
	struct unpack u;
	struct grid g;

	unpack_init(&u, body);
	uint32_t n = unpack_array(&u, 3);
	r->asked = unpack_u64(&u);
	r->over = unpack_bool(&u);
	struct bytes sheet = unpack_bin(&u, FRAME_MAX);
	unpack_rest(&u, n - 3);
	if (unpack_err(&u) != OK || grid_read(sheet, &g) != OK)
		return show_unread();
	if (g.columns < 6) {
		grid_fini(&g);
		return show_unread();
	}
	for (uint32_t row = 0; row < g.rows; row++)
		take_row(r, &g, row);
	if (r->form == SHOW_JSONL)
		show_grid(&g, r->form, false);
	(void)fflush(stdout);
	grid_fini(&g);
	return EXIT_GOOD;
}

/* What was asked and did not answer is silent, whatever else is known of it. */
static int sum(const struct replies *r)
{
	uint64_t silent = r->asked - r->answered;

	if (r->form == SHOW_JSON)
		puts(r->answered + r->silent ? "]" : "[]");
	if (r->form == SHOW_TABLE) {
		fprintf(stderr, "%" PRIu32 " of %" PRIu64 " answered", r->answered, r->asked);
		if (r->failed > 0)
			fprintf(stderr, ", %" PRIu32 " of them failed", r->failed);
		if (silent > 0)
			fprintf(stderr, "; silent: %s%s", r->names,
				silent > SILENT_MAX ? " and others" : "");
		fputc('\n', stderr);
	}
	return silent > 0 ? EXIT_TIMEOUT : r->failed > 0 ? EXIT_OTHER : EXIT_GOOD;
}

static int listen_on(struct client *c, struct replies *r, int wait_ms)
{
	uint64_t request;
	struct answer a;

	while (!r->over) {
		if (!client_answer(c, wait_ms, &request, &a))
			return c->fd < 0 ? fail(EXIT_NOBODY, "%s", c->why)
					 : fail(EXIT_TIMEOUT, "this node itself does not answer");
		if (a.code != EXIT_GOOD)
			return fail(a.code, "%.*s", (int)a.why.len, (const char *)a.why.at);
		int code = take(r, a.body);
		if (code != EXIT_GOOD)
			return code;
	}
	return sum(r);
}

static int ask(struct client *c, int count, char **rest, enum show_form form)
{
	struct replies r = {.form = form};
	struct buffer arguments;
	struct typed t;

	if (form == SHOW_WIDE || form == SHOW_NAME)
		return fail(EXIT_USAGE, "`witan query` takes -o json or jsonl");
	int code = typed_read(&t, true, count, rest);
	if (code != EXIT_GOOD)
		return code;
	buffer_init(&arguments, FRAME_MAX);
	typed_put(&t, &arguments);
	bool sent = client_ask(c, CALL_NOTICE, id_none, buffer_bytes(&arguments)) != 0;
	buffer_fini(&arguments);
	return sent ? listen_on(c, &r, (int)t.is.wait_ms + LATE_MS)
		    : fail(EXIT_NOBODY, "%s", c->why);
}

int query_command(int argc, char **argv)
{
	return client_act(argc, argv, ask);
}
