/* Groups of workers: `witan group`, and `witan why`, which asks what keeps each worker from a job. */
#include <stdio.h>
#include <string.h>

#include "cli/base/command.h"
#include "cli/base/options.h"
#include "cli/client/local.h"
#include "cli/format/render.h"
#include "core/base/pack.h"
#include "core/base/text.h"
#include "sched/api/groups.h"
#include "sched/job/spec.h"

#define ONS_MAX 16u
#define LOOK_MS 5000

/* Asks, and prints the sheet that comes, if one does; what stands in all its rows above it. */
static int ask(struct client *c, enum rpc_method method, const struct buffer *arguments,
	       enum output_format format, uint32_t lead)
{
	struct bytes body = {0};
	int code = client_call_or_fail(c, method, buffer_bytes(arguments), &body);

	if (code != EXIT_OK || body.len == 0)
		return code;
	return lead ? render_with_header(body, format, lead) : render_listing(body, format, false);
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
	enum group_policy policy;
	const char *members;
	const char *on[ONS_MAX];
	uint32_t ons;
	uint32_t max_active;
	uint32_t says; /* enum group_fields */
};

static int read_wish(struct wish *w, int count, char **rest)
{
	const char *v;

	for (int i = 0; i < count; i++) {
		if ((v = value_of("--policy", count, rest, &i))) {
			if (!group_policy_parse(v, &w->policy))
				return fail(EXIT_USAGE,
					    "--policy takes round-robin, fixed-priority, "
					    "least-loaded or affinity, not `%s`",
					    v);
			w->says |= GROUP_FIELD_POLICY;
		} else if ((v = value_of("--members", count, rest, &i))) {
			if (!v[0])
				return fail(EXIT_USAGE, "--members names nobody; a group that is "
							"set without it has all workers");
			w->members = v;
			w->says |= GROUP_FIELD_MEMBERS;
		} else if ((v = value_of("--max-active", count, rest, &i))) {
			if (text_to_u32(v, &w->max_active) != OK)
				return fail(EXIT_USAGE,
					    "--max-active takes a number (0: no limit), not `%s`",
					    v);
			w->says |= GROUP_FIELD_MAX_ACTIVE;
		} else if ((v = value_of("--on", count, rest, &i)) && w->ons < ONS_MAX) {
			if (!strchr(v, '=') || v[0] == '=')
				return fail(EXIT_USAGE, "--on takes label=value, not `%s`", v);
			w->on[w->ons++] = v;
			w->says |= GROUP_FIELD_MEMBERS;
		} else {
			return fail(EXIT_USAGE,
				    "`witan group set` does not know `%s`: see `witan help group`",
				    rest[i]);
		}
	}
	return EXIT_OK;
}

static int pack_set(const char *name, const struct wish *w, struct buffer *out)
{
	struct group_record row = {.policy = w->policy, .max_active = w->max_active};
	struct buffer members, on, encoded;
	const char *error = NULL;
	struct pack p;
	enum err err;

	buffer_init(&members, JOB_TEXT_MAX);
	buffer_init(&on, JOB_TEXT_MAX);
	buffer_init(&encoded, JOB_TEXT_MAX);
	err = group_members_encode(w->members ? w->members : "", w->policy, &members);
	if (err != OK)
		error = err == ERR_TOO_BIG ? "a group has at most 256 members: of more, say with "
					     "--on what they have in common"
					   : "--members takes NAME or NAME:PRIORITY, and a comma "
					     "between them";
	else if (string_array_encode(w->on, w->ons, &on) != OK)
		error = "--on is too long";
	row.members = buffer_bytes(&members);
	row.constraints = buffer_bytes(&on);
	if (!error)
		error = group_record_validate(name, &row);
	if (!error && group_record_encode(&row, &encoded) != OK)
		error = "that is too long for a group";
	if (!error) {
		pack_init(&p, out);
		pack_array(&p, 3);
		pack_str(&p, name);
		pack_bin(&p, buffer_bytes(&encoded));
		pack_u64(&p, w->says);
	}
	buffer_fini(&members);
	buffer_fini(&on);
	buffer_fini(&encoded);
	return error ? fail(EXIT_USAGE, "%s", error) : EXIT_OK;
}

/* One may be named before it is there; one that was typed wrong would never get a job. */
static void say_missing(struct client *c, const char *group, const char *members)
{
	struct buffer arguments;
	struct bytes body;
	struct table table;

	buffer_init(&arguments, 256);
	pack_name(group, &arguments);
	int code = client_call(c, RPC_GROUP, id_none, buffer_bytes(&arguments), LOOK_MS, &body);
	buffer_fini(&arguments);
	if (code != EXIT_OK || table_decode(body, &table) != OK)
		return;
	while (*members) {
		char name[NAME_MAX_LEN + 1];

		snprintf(name, sizeof(name), "%.*s", (int)strcspn(members, ",:"), members);
		members += strcspn(members, ",");
		members += *members == ',';
		if (table_find_row(&table, "WORKER", name) == table.row_count)
			fprintf(stderr, "witan: no worker is called %s now: see `witan workers`\n",
				name);
	}
	table_fini(&table);
}

/* --- the commands --- */

static int group(struct client *c, int count, char **rest, enum output_format format)
{
	const char *method = count ? rest[0] : "list", *name = count > 1 ? rest[1] : NULL;
	struct wish wish = {0};
	struct buffer arguments;
	int code;

	buffer_init(&arguments, FRAME_MAX);
	if (!strcmp(method, "set") && name) {
		code = read_wish(&wish, count - 2, rest + 2);
		if (code == EXIT_OK)
			code = pack_set(name, &wish, &arguments);
		if (code == EXIT_OK)
			code = ask(c, RPC_GROUP_SET, &arguments, format, 0);
		if (code == EXIT_OK && wish.members)
			say_missing(c, name, wish.members);
	} else if (!strcmp(method, "list") && count < 2) {
		pack_name(NULL, &arguments);
		code = ask(c, RPC_GROUPS, &arguments, format, 0);
	} else if (!strcmp(method, "show") && count == 2) {
		pack_name(name, &arguments);
		code = ask(c, RPC_GROUP, &arguments, format, 1);
	} else if (!strcmp(method, "remove") && count == 2) {
		pack_name(name, &arguments);
		code = ask(c, RPC_GROUP_REMOVE, &arguments, format, 0);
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

static int why(struct client *c, int count, char **rest, enum output_format format)
{
	struct buffer arguments;

	if (count != 1)
		return fail(EXIT_USAGE, "say which: witan why ID");
	buffer_init(&arguments, 256);
	pack_name(rest[0], &arguments);
	int code = ask(c, RPC_JOB_EXPLAIN, &arguments, format, 1);
	buffer_fini(&arguments);
	return code;
}

int why_command(int argc, char **argv)
{
	return client_act(argc, argv, why);
}
