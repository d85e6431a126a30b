#include "cli/cmd/node_admin.h"

#include <poll.h>
#include <stdio.h>
#include <string.h>

#include "cli/base/command.h"
#include "cli/client/local.h"
#include "core/base/pack.h"
#include "core/base/text.h"

#define ASK_MS   10000
#define AGAIN_MS 300

static const char *const acts[] = {"drain", "disable", "enable", "remove", "restore", "discard"};

struct wish {
	const char *act, *node;
	bool wait;
	struct deadline deadline;
};

/* What the director says of the worker. */
struct told {
	char name[NAME_MAX_LEN + 1];
	uint64_t jobs;
	bool drains;
};

bool worker_knows(const char *act)
{
	for (size_t i = 0; i < sizeof(acts) / sizeof(*acts); i++)
		if (strcmp(acts[i], act) == 0)
			return true;
	return false;
}

bool deadline_flag(struct deadline *d, int *at, int count, char **rest, int *code)
{
	const char *text = rest[*at];
	uint64_t us;

	if (strncmp(text, "--deadline=", 11) == 0)
		text += 11;
	else if (strcmp(text, "--deadline") == 0)
		text = *at + 1 < count ? rest[++*at] : "";
	else
		return false;
	if (text_to_duration(text, &us) != OK || us / 1000 > DRAIN_MAX_MS)
		*code = fail(EXIT_USAGE,
			     "--deadline: `%s` is no time, like 90s, 10m or 2h, up to 30d", text);
	else
		*d = (struct deadline){.is_set = true, .in_ms = us / 1000};
	return true;
}

static int read_wish(struct wish *w, int count, char **rest)
{
	int code = EXIT_OK;

	w->act = rest[0];
	for (int i = 1; i < count && code == EXIT_OK; i++) {
		bool drains = strcmp(w->act, "drain") == 0;

		if (drains && strcmp(rest[i], "--wait") == 0)
			w->wait = true;
		else if (drains && deadline_flag(&w->deadline, &i, count, rest, &code))
			continue;
		else if (rest[i][0] != '-' && !w->node && strlen(rest[i]) <= NAME_MAX_LEN)
			w->node = rest[i];
		else
			code = fail(EXIT_USAGE, "`witan node %s` takes no `%s`", w->act, rest[i]);
	}
	if (code == EXIT_OK && (!w->node || !w->node[0]))
		code = fail(EXIT_USAGE, "say which: witan node %s NODE; `witan workers` lists them",
			    w->act);
	return code;
}

static int ask(struct client *c, const struct wish *w, const char *act, struct told *out)
{
	struct buffer arguments;
	struct bytes body = {0};
	struct unpack u;
	struct pack p;

	buffer_init(&arguments, 256);
	pack_init(&p, &arguments);
	pack_array(&p, 4);
	pack_str(&p, act);
	pack_str(&p, w->node);
	pack_bool(&p, w->deadline.is_set);
	pack_u64(&p, w->deadline.in_ms);
	int code =
		client_call(c, RPC_WORKER_ADMIN, id_none, buffer_bytes(&arguments), ASK_MS, &body);
	buffer_fini(&arguments);
	if (code != EXIT_OK || body.len == 0)
		return code;
	unpack_init(&u, body);
	uint32_t count = unpack_array(&u, 3);
	unpack_str(&u, out->name, sizeof(out->name));
	out->jobs = unpack_u64(&u);
	out->drains = unpack_bool(&u);
	unpack_skip(&u, count - (count >= 3 ? 3 : count));
	if (unpack_err(&u) == OK)
		return EXIT_OK;
	snprintf(c->error, sizeof(c->error), "the answer could not be read");
	return EXIT_ERROR;
}

/* Through a change of director, and a restart of the node that is asked. */
static int wait_drained(struct client *c, const struct wish *w, struct told *told)
{
	int code = EXIT_OK;

	while (code == EXIT_OK && told->drains && told->jobs > 0) {
		(void)poll(NULL, 0, AGAIN_MS);
		code = ask(c, w, "look", told);
		if (code == EXIT_NO_DIRECTOR || code == EXIT_TIMEOUT ||
		    (c->fd < 0 && client_reconnect(c, ASK_MS)))
			code = EXIT_OK;
	}
	if (code == EXIT_OK && !told->drains) {
		snprintf(c->error, sizeof(c->error), "%s drains no longer: somebody has enabled it",
			 told->name);
		code = EXIT_ERROR;
	}
	return code;
}

int worker_decide(const struct config *config, int count, char **rest)
{
	struct client c = {.fd = -1};
	struct wish wish = {0};
	struct told told = {0};
	int code = read_wish(&wish, count, rest);

	if (code != EXIT_OK)
		return code;
	code = client_open(&c, config);
	if (code == EXIT_OK)
		code = ask(&c, &wish, wish.act, &told);
	if (code == EXIT_OK && wish.wait)
		code = wait_drained(&c, &wish, &told);
	if (code != EXIT_OK)
		fail(code, "%s", c.error);
	client_close(&c);
	return code;
}
