/* Groups of workers: `witan group`, and `witan why`, which asks what keeps each worker from a job. */
#include <stdio.h>
#include <string.h>

#include "cli/base/command.h"
#include "cli/base/options.h"
#include "cli/client/local.h"
#include "cli/format/render.h"
#include "core/base/pack.h"
#include "core/base/text.h"
#include "sched/director/model/worker_group.h"
#include "sched/job/spec.h"

#define ONS_MAX 16u
#define LOOK_MS 5000

/* Asks, and prints the sheet that comes, if one does; what stands in all its rows above it. */
static int ask(struct client *c, enum call_verb verb, const struct buffer *arguments,
	       enum show_form form, uint32_t lead)
{
	struct bytes body = {0};
	int code = client_question(c, verb, buffer_bytes(arguments), &body);

	if (code != EXIT_GOOD || body.len == 0)
		return code;
	return lead ? show_parts(body, form, lead) : show_sheet(body, form, false);
}

static void pack_name(const char *name, struct buffer *out)
{
	struct pack p;

	pack_init(&p, out);
	pack_array(&p, name ? 1 : 0);
	if (name)
		pack_str(&p, name);
}

/* --- set --- */

struct wish {
	enum policy policy;
	const char *members;
	const char *on[ONS_MAX];
	uint32_t ons;
	uint32_t max_active;
	uint32_t says; /* enum group_says */
};

static int read_wish(struct wish *w, int count, char **rest)
{
	const char *v;

	for (int i = 0; i < count; i++) {
		if ((v = value_of("--policy", count, rest, &i))) {
			if (!policy_parse(v, &w->policy))
				return fail(EXIT_USAGE,
					    "--policy takes round-robin, fixed-priority, "
					    "least-loaded or affinity, not `%s`",
					    v);
			w->says |= GROUP_POLICY;
		} else if ((v = value_of("--members", count, rest, &i))) {
			if (!v[0])
				return fail(EXIT_USAGE, "--members names nobody; a group that is "
							"set without it has all workers");
			w->members = v;
			w->says |= GROUP_WHO;
		} else if ((v = value_of("--max-active", count, rest, &i))) {
			if (text_to_u32(v, &w->max_active) != OK)
				return fail(EXIT_USAGE,
					    "--max-active takes a number (0: no limit), not `%s`",
					    v);
			w->says |= GROUP_MAX_ACTIVE;
		} else if ((v = value_of("--on", count, rest, &i)) && w->ons < ONS_MAX) {
			if (!strchr(v, '=') || v[0] == '=')
				return fail(EXIT_USAGE, "--on takes label=value, not `%s`", v);
			w->on[w->ons++] = v;
			w->says |= GROUP_WHO;
		} else {
			return fail(EXIT_USAGE,
				    "`witan group set` does not know `%s`: see `witan help group`",
				    rest[i]);
		}
	}
	return EXIT_GOOD;
}

static int pack_set(const char *name, const struct wish *w, struct buffer *out)
{
	struct group_row row = {.policy = w->policy, .max_active = w->max_active};
	struct buffer members, on, packed;
	const char *wrong = NULL;
	struct pack p;
	enum err err;

	buffer_init(&members, JOB_TEXT_MAX);
	buffer_init(&on, JOB_TEXT_MAX);
	buffer_init(&packed, JOB_TEXT_MAX);
	err = group_members_put(w->members ? w->members : "", w->policy, &members);
	if (err != OK)
		wrong = err == ERR_TOO_BIG ? "a group has at most 256 members: of more, say with "
					     "--on what they have in common"
					   : "--members takes NAME or NAME:PRIORITY, and a comma "
					     "between them";
	else if (texts_put(w->on, w->ons, &on) != OK)
		wrong = "--on is too long";
	row.members = buffer_bytes(&members);
	row.on = buffer_bytes(&on);
	if (!wrong)
		wrong = group_row_check(name, &row);
	if (!wrong && group_row_put(&row, &packed) != OK)
		wrong = "that is too long for a group";
	if (!wrong) {
		pack_init(&p, out);
		pack_array(&p, 3);
		pack_str(&p, name);
		pack_bin(&p, buffer_bytes(&packed));
		pack_u64(&p, w->says);
	}
	buffer_fini(&members);
	buffer_fini(&on);
	buffer_fini(&packed);
	return wrong ? fail(EXIT_USAGE, "%s", wrong) : EXIT_GOOD;
}

/* One may be named before it is there; one that was typed wrong would never get a job. */
static void say_missing(struct client *c, const char *group, const char *members)
{
	struct buffer arguments;
	struct bytes body;
	struct grid g;

	buffer_init(&arguments, 256);
	pack_name(group, &arguments);
	int code = client_call(c, CALL_GROUP, id_none, buffer_bytes(&arguments), LOOK_MS, &body);
	buffer_fini(&arguments);
	if (code != EXIT_GOOD || grid_read(body, &g) != OK)
		return;
	while (*members) {
		char name[NAME_MAX_LEN + 1];

		snprintf(name, sizeof(name), "%.*s", (int)strcspn(members, ",:"), members);
		members += strcspn(members, ",");
		members += *members == ',';
		if (grid_find(&g, "WORKER", name) == g.rows)
			fprintf(stderr, "witan: no worker is called %s now: see `witan workers`\n",
				name);
	}
	grid_fini(&g);
}

/* --- the commands --- */

static int group(struct client *c, int count, char **rest, enum show_form form)
{
	const char *verb = count ? rest[0] : "list", *name = count > 1 ? rest[1] : NULL;
	struct wish wish = {0};
	struct buffer arguments;
	int code;

	buffer_init(&arguments, FRAME_MAX);
	if (!strcmp(verb, "set") && name) {
		code = read_wish(&wish, count - 2, rest + 2);
		if (code == EXIT_GOOD)
			code = pack_set(name, &wish, &arguments);
		if (code == EXIT_GOOD)
			code = ask(c, CALL_GROUP_SET, &arguments, form, 0);
		if (code == EXIT_GOOD && wish.members)
			say_missing(c, name, wish.members);
	} else if (!strcmp(verb, "list") && count < 2) {
		pack_name(NULL, &arguments);
		code = ask(c, CALL_GROUPS, &arguments, form, 0);
	} else if (!strcmp(verb, "show") && count == 2) {
		pack_name(name, &arguments);
		code = ask(c, CALL_GROUP, &arguments, form, 1);
	} else if (!strcmp(verb, "remove") && count == 2) {
		pack_name(name, &arguments);
		code = ask(c, CALL_GROUP_REMOVE, &arguments, form, 0);
	} else {
		code = fail(EXIT_USAGE,
			    "say what: witan group list, or show, set or remove with a NAME");
	}
	buffer_fini(&arguments);
	return code;
}

int group_command(int argc, char **argv)
{
	return client_act(argc, argv, group);
}

static int why(struct client *c, int count, char **rest, enum show_form form)
{
	struct buffer arguments;

	if (count != 1)
		return fail(EXIT_USAGE, "say which: witan why ID");
	buffer_init(&arguments, 256);
	pack_name(rest[0], &arguments);
	int code = ask(c, CALL_WHY, &arguments, form, 1);
	buffer_fini(&arguments);
	return code;
}

int why_command(int argc, char **argv)
{
	return client_act(argc, argv, why);
}
