/* `witan rtt A [B]`: how long a round trip between two nodes takes. Each says where it stands among the others, as it learnt from
 * its own pings; nothing is sent between them for it. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "cli/base/command.h"
#include "cli/client/local.h"
#include "cli/format/listing_reader.h"
#include "cli/format/row.h"
#include "core/base/must.h"
#include "core/base/pack.h"
#include "core/base/suggest.h"
#include "core/machine/notification.h"
#include "gossip/vivaldi.h"

#define ASK_MS   10000
#define GUESS_US 10000u /* farther off than that, and than the trip is long, it is no answer */

struct end {
	char name[NAME_MAX_LEN + 1];
	struct id id;
	struct point point;
};

static int unknown(const struct grid *members, const char *word)
{
	const char **names = calloc(members->rows + 1, sizeof(*names));
	char *text = calloc(members->rows, NAME_MAX_LEN + 1);

	must(names && text);
	for (uint32_t i = 0; i < members->rows; i++)
		names[i] = grid_text(members, i, "name", text + i * (NAME_MAX_LEN + 1),
				     NAME_MAX_LEN + 1);
	const char *near = nearest(word, names);
	int code =
		near ? fail(EXIT_USAGE, "there is no node `%s`: did you mean `%s`?", word, near)
		     : fail(EXIT_USAGE, "there is no node `%s`: `witan members` lists them", word);
	free(names);
	free(text);
	return code;
}

static bool is_meant(const struct grid *members, uint32_t row, const char *word)
{
	char text[NAME_MAX_LEN + 1];

	return !strcmp(grid_text(members, row, "name", text, sizeof(text)), word) ||
	       !strcmp(grid_text(members, row, "id", text, sizeof(text)), word);
}

/* By name or id. One that is gone hides no living one of its name. */
static int find(const struct grid *members, const char *word, struct end *out)
{
	char state[16] = "", id[ID_TEXT_LEN + 1];
	uint32_t here = 0, row = members->rows;

	for (uint32_t i = 0; i < members->rows; i++) {
		if (!is_meant(members, i, word))
			continue;
		grid_text(members, i, "state", state, sizeof(state));
		bool lives = !strcmp(state, "alive") || !strcmp(state, "suspect");
		here += lives;
		row = lives || row == members->rows ? i : row;
	}
	if (row == members->rows)
		return unknown(members, word);
	if (here == 0)
		return fail(EXIT_NOBODY, "%s is not here: it is %s", word,
			    grid_text(members, row, "state", state, sizeof(state)));
	if (here > 1)
		return fail(EXIT_USAGE, "%u nodes are called %s: name one by its id", here, word);
	grid_text(members, row, "name", out->name, sizeof(out->name));
	return id_parse(grid_text(members, row, "id", id, sizeof(id)), &out->id) == OK
		       ? EXIT_GOOD
		       : show_unread();
}

static int ask_point(struct client *c, struct end *e)
{
	struct bytes body;
	struct unpack u;
	int code = client_call(c, CALL_POINT, e->id, (struct bytes){0}, ASK_MS, &body);

	if (code == EXIT_USAGE)
		return fail(code, "%s does not know where it stands: it is of an older version",
			    e->name);
	if (code != EXIT_GOOD)
		return fail(code, "%s was asked in vain: %s", e->name, c->why);
	unpack_init(&u, body);
	point_get(&u, &e->point);
	return unpack_err(&u) == OK ? EXIT_GOOD : show_unread();
}

static int show(const struct end end[2], enum show_form form)
{
	static const char *const names[] = {"from",    "to",         "rtt", "within",
					    "+rtt_us", "+within_us", NULL};
	uint32_t rtt_us = point_trip_us(&end[0].point, &end[1].point);
	uint32_t within_us = point_off_us(&end[0].point, &end[1].point);
	struct buffer packed;
	struct sheet s;

	if (within_us > rtt_us && within_us > GUESS_US)
		return fail(EXIT_OTHER,
			    "not known yet: %s and %s have to meet more of the others first; ask "
			    "again in half a minute",
			    end[0].name, end[1].name);
	sheet_init(&s, names, FRAME_MAX);
	sheet_text(&s, end[0].name);
	sheet_text(&s, end[1].name);
	sheet_format(&s, "%.1f ms", rtt_us / 1000.0);
	sheet_format(&s, "%.1f ms", within_us / 1000.0);
	sheet_u64(&s, rtt_us);
	sheet_u64(&s, within_us);
	buffer_init(&packed, FRAME_MAX);
	enum err err = sheet_put(&s, &packed);
	must(err == OK);
	int code = show_sheet(buffer_bytes(&packed), form, false);
	buffer_fini(&packed);
	sheet_fini(&s);
	return code;
}

/* The node that is asked is one of the two, unless both are named. */
static int find_both(struct client *c, int count, char **rest, struct end end[2])
{
	static const uint8_t view[] = {0x91, VIEW_ALL};
	char self[ID_TEXT_LEN + 1];
	struct grid members;
	struct bytes body;
	int code = client_call(c, CALL_STATUS, id_none, (struct bytes){0}, ASK_MS, &body);

	if (code != EXIT_GOOD)
		return fail(code, "%s", c->why);
	(void)row_text(body, 0, "id", self, sizeof(self));
	code = client_call(c, CALL_MEMBERS, id_none, bytes_of(view, sizeof(view)), ASK_MS, &body);
	if (code != EXIT_GOOD)
		return fail(code, "%s", c->why);
	if (grid_read(body, &members) != OK)
		return show_unread();
	code = find(&members, count == 2 ? rest[0] : self, &end[0]);
	if (code == EXIT_GOOD)
		code = find(&members, rest[count - 1], &end[1]);
	grid_fini(&members);
	if (code == EXIT_GOOD && id_same(end[0].id, end[1].id))
		return fail(EXIT_USAGE, "%s is one node: name two", end[0].name);
	return code;
}

static int act(struct client *c, int count, char **rest, enum show_form form)
{
	struct end end[2] = {0};

	if (count < 1 || count > 2)
		return fail(EXIT_USAGE, "say which: witan rtt A [B]; `witan members` lists them");
	int code = find_both(c, count, rest, end);
	for (int i = 0; code == EXIT_GOOD && i < 2; i++)
		code = ask_point(c, &end[i]);
	return code == EXIT_GOOD ? show(end, form) : code;
}

int rtt_command(int argc, char **argv)
{
	return client_act(argc, argv, act);
}
