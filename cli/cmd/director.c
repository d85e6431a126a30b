/* `witan director`: who directs, who could, and moving it from one to another. */
#include <stdio.h>
#include <string.h>

#include "cli/base/command.h"
#include "cli/client/local.h"
#include "cli/cmd/recovery.h"
#include "cli/format/listing_reader.h"
#include "cli/format/render.h"
#include "core/base/limits.h"
#include "core/base/must.h"
#include "core/base/pack.h"
#include "sched/store/status_listing.h"

#define SWITCH_WAIT_MS 50000 /* above what one node waits for another's answer */
#define FIGURES_MS     2000  /* for the director's own figures: the rest is known without them */

static const uint8_t none[] = {0x90}; /* an empty array */

/* How far the others are only the director knows: where another answered, it is asked by name. */
static int show_director(struct client *c, enum output_format format)
{
	struct bytes request = bytes_of(none, sizeof(none)), body;
	struct buffer here;
	int code = client_call_or_fail(c, RPC_DIRECTOR_STATUS, request, &body);

	if (code != EXIT_OK)
		return code;
	buffer_init(&here, FRAME_MAX);
	enum err err = buffer_append(&here, body);
	must(err == OK);
	const struct id director = row_id(body, 0, "DIRECTOR");
	if (id_is_none(director) ||
	    client_call(c, RPC_DIRECTOR_STATUS, director, request, FIGURES_MS, &body) != EXIT_OK)
		body = buffer_bytes(&here);
	code = render_with_header(body, format, STORE_LISTING_SHARED_COLUMNS);
	buffer_fini(&here);
	return code;
}

/* --- switch-over --- */

struct wish {
	const char *to;
	bool wait, force;
};

static int read_wish(struct wish *w, int count, char **rest)
{
	for (int i = 0; i < count; i++) {
		if (!strcmp(rest[i], "--wait"))
			w->wait = true;
		else if (!strcmp(rest[i], "--force"))
			w->force = true;
		else if (!strncmp(rest[i], "--to=", 5))
			w->to = rest[i] + 5;
		else if (!strcmp(rest[i], "--to") && i + 1 < count)
			w->to = rest[++i];
		else
			return fail(
				EXIT_USAGE,
				"`witan director switch-over` takes --to NODE, --wait and --force, "
				"not `%s`",
				rest[i]);
	}
	if (w->wait && w->force)
		return fail(EXIT_USAGE, "--wait and --force: one or the other");
	if (w->to && strlen(w->to) > NAME_MAX_LEN)
		return fail(EXIT_USAGE, "no node's name is longer than %u bytes", NAME_MAX_LEN);
	return EXIT_OK;
}

static int print_moved(struct bytes body)
{
	char to[NAME_MAX_LEN + 1], from[NAME_MAX_LEN + 1];
	struct unpack u;

	unpack_init(&u, body);
	uint32_t count = unpack_array(&u, 3);
	unpack_str(&u, to, sizeof(to));
	unpack_str(&u, from, sizeof(from));
	uint64_t took_ms = unpack_u64(&u);
	unpack_skip(&u, count - (count >= 3 ? 3 : count));
	if (unpack_err(&u))
		return fail(EXIT_ERROR, "the answer could not be read");
	printf("role moved %s -> %s in %llu ms\n", from, to, (unsigned long long)took_ms);
	return EXIT_OK;
}

/* With --wait the director answers now and then that it still waits: it is asked again. */
static int switch_over(struct client *c, int count, char **rest)
{
	struct wish w = {0};
	struct buffer arguments;
	struct bytes body = {0};
	struct pack p;
	int code = read_wish(&w, count, rest);

	if (code != EXIT_OK)
		return code;
	buffer_init(&arguments, 256);
	pack_init(&p, &arguments);
	pack_array(&p, 4);
	pack_str(&p, w.to ? w.to : "");
	pack_bool(&p, w.wait);
	pack_bool(&p, w.force);
	pack_bool(&p, false); /* a person's wish, no preference */
	do
		code = client_call(c, RPC_SWITCH_OVER, id_none, buffer_bytes(&arguments),
				   SWITCH_WAIT_MS, &body);
	while (code == EXIT_TIMEOUT && w.wait);
	buffer_fini(&arguments);
	return code == EXIT_OK ? print_moved(body) : fail(code, "%s", c->error);
}

static int director(struct client *c, int count, char **rest, enum output_format format)
{
	if (count == 0)
		return show_director(c, format);
	if (!strcmp(rest[0], "switch-over"))
		return switch_over(c, count - 1, rest + 1);
	if (!strcmp(rest[0], "confirm-loss"))
		return confirm_loss(c, count - 1, rest + 1);
	return fail(EXIT_USAGE, "`witan director` takes switch-over and confirm-loss, not `%s`",
		    rest[0]);
}

int director_command(int argc, char **argv)
{
	return client_act(argc, argv, director);
}
