/* `witan store`: what each scheduler says of the state it holds; `witan store retire SIDE`: where two met, which one ends. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "cli/base/clock.h"
#include "cli/base/command.h"
#include "cli/client/local.h"
#include "cli/cmd/recovery.h"
#include "cli/format/render.h"
#include "cli/format/row.h"
#include "core/base/must.h"
#include "core/proto/listing.h"

#define SAY_WAIT_MS 6000 /* a node that is gone is noticed by then */
#define HOLDERS_MAX 64u

/* A scheduler, and its own word; or why there is none. */
struct holder {
	struct id id;
	char name[NAME_MAX_LEN + 1];
	char side[ID_TEXT_LEN + 1];
	uint64_t request; /* 0: it has answered */
	struct buffer row;
	char why[200];
};

struct holders {
	struct holder at[HOLDERS_MAX];
	uint32_t count;
};

static void take_schedulers(struct bytes members, struct holders *all)
{
	char roles[64], state[32], id[ID_TEXT_LEN + 1];

	for (uint32_t row = 0; all->count < HOLDERS_MAX; row++) {
		struct holder *h = &all->at[all->count];
		if (!row_text(members, row, "id", id, sizeof(id)))
			return;
		if (!row_text(members, row, "roles", roles, sizeof(roles)) ||
		    !strstr(roles, "scheduler") ||
		    !row_text(members, row, "state", state, sizeof(state)) ||
		    (strcmp(state, "alive") != 0 && strcmp(state, "suspect") != 0) ||
		    id_parse(id, &h->id) != OK)
			continue;
		(void)row_text(members, row, "name", h->name, sizeof(h->name));
		snprintf(h->why, sizeof(h->why), "it did not answer");
		buffer_init(&h->row, FRAME_MAX);
		all->count++;
	}
}

static void take_answer(struct holders *all, uint64_t request, const struct answer *a)
{
	for (uint32_t i = 0; i < all->count; i++) {
		struct holder *h = &all->at[i];
		if (h->request != request)
			continue;
		h->request = 0;
		if (a->code != EXIT_GOOD || buffer_add(&h->row, a->body) != OK)
			snprintf(h->why, sizeof(h->why), "%.*s", (int)a->why.len,
				 (const char *)a->why.at);
		else
			(void)row_text(a->body, 0, "side", h->side, sizeof(h->side));
	}
}

static bool is_waiting(const struct holders *all)
{
	for (uint32_t i = 0; i < all->count; i++)
		if (all->at[i].request)
			return true;
	return false;
}

/* All at once, so that one that is silent holds up nobody but itself. */
static void ask_all(struct client *c, struct holders *all)
{
	static const uint8_t none[] = {0x90};
	int64_t until = steady_ms() + SAY_WAIT_MS;
	struct answer answer;
	uint64_t request;

	for (uint32_t i = 0; i < all->count; i++)
		all->at[i].request = client_ask(c, CALL_STORE, all->at[i].id, bytes_of(none, 1));
	while (c->fd >= 0 && is_waiting(all) && steady_ms() < until)
		if (client_answer(c, (int)(until - steady_ms()), &request, &answer))
			take_answer(all, request, &answer);
}

static int by_side(const void *a, const void *b)
{
	const struct holder *x = a, *y = b;
	int order = strcmp(x->side, y->side);

	return order ? order : strcmp(x->name, y->name);
}

static int show(struct holders *all, enum show_form form)
{
	static const char *const names[] = {"side",    "node",    "director",    "since",
					    "waiting", "running", "ended",       "last_entry",
					    "changed", "+store",  "+generation", NULL};
	struct buffer packed;
	struct sheet s;

	qsort(all->at, all->count, sizeof(all->at[0]), by_side);
	sheet_init(&s, names, FRAME_MAX);
	for (uint32_t i = 0; i < all->count; i++) {
		const struct holder *h = &all->at[i];
		if (!h->side[0])
			fail(EXIT_OTHER, "%s does not say what it holds: %s", h->name, h->why);
		for (uint32_t n = 0; h->side[0] && names[n]; n++)
			row_copy(buffer_bytes(&h->row), 0, names[n] + (names[n][0] == '+'), &s);
	}
	buffer_init(&packed, FRAME_MAX);
	int code = sheet_put(&s, &packed) == OK ? show_sheet(buffer_bytes(&packed), form, false)
						: fail(EXIT_OTHER, "the list is too long");
	buffer_fini(&packed);
	sheet_fini(&s);
	return code;
}

static int show_sides(struct client *c, enum show_form form)
{
	static const uint8_t view[] = {0x91, VIEW_ALL};
	struct holders *all = calloc(1, sizeof(*all));
	struct bytes members;

	must(all);
	int code = client_question(c, CALL_MEMBERS, bytes_of(view, sizeof(view)), &members);
	if (code == EXIT_GOOD) {
		take_schedulers(members, all);
		ask_all(c, all);
		code = show(all, form);
	}
	for (uint32_t i = 0; i < all->count; i++)
		buffer_fini(&all->at[i].row);
	free(all);
	return code;
}

static int store(struct client *c, int count, char **rest, enum show_form form)
{
	if (count > 0 && strcmp(rest[0], "retire") != 0)
		return fail(EXIT_USAGE, "`witan store` takes retire, not `%s`", rest[0]);
	int code = show_sides(c, form);
	if (code != EXIT_GOOD || count == 0)
		return code;
	putchar('\n');
	return retire_store(c, count - 1, rest + 1);
}

int store_command(int argc, char **argv)
{
	return client_act(argc, argv, store);
}
