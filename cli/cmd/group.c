/* `witan group`: worker groups. */
#include <stdio.h>
#include <string.h>

#include "cli/client/arguments.h"
#include "cli/client/pages.h"
#include "cli/cmd/commands.h"
#include "cli/cmd/common.h"
#include "cli/job/submit/constraint_option.h"
#include "core/base/text.h"
#include "sched/shared/api/groups.h"
#include "sched/shared/api/worker_columns.h"
#include "sched/shared/job/spec/spec.h"

#define CONSTRAINTS_MAX 16u

/* The request for the group that the first argument names. */
static struct bytes encode_name(const struct command_context *ctx)
{
	struct group_request request;

	snprintf(request.name, sizeof(request.name), "%s", ctx->line->arguments[0]);
	return ARGUMENTS(group_request_encode, &request);
}

/* Does not print the error. */
static int fetch_group(struct command_context *ctx, struct bytes *body)
{
	struct pages pages = {.method = RPC_GROUP, .arguments = encode_name(ctx)};

	return pages_read_all(&pages, ctx->client, body);
}

static int run_show(struct command_context *ctx)
{
	struct bytes body;
	int code = fetch_group(ctx, &body);

	return code == EXIT_OK ? render_with_header(body, ctx->format, 1)
			       : fail(code, "%s", ctx->client->error);
}

static int run_remove(struct command_context *ctx)
{
	return client_call_or_fail(ctx->client, RPC_GROUP_REMOVE, encode_name(ctx), NULL);
}

/* --- set --- */

struct group_update {
	enum group_policy policy;
	const char *members; /* as typed; "" if not given */
	const char *constraints[CONSTRAINTS_MAX];
	uint32_t constraint_count;
	uint32_t max_active;
	uint32_t fields; /* enum group_fields: those that were given */
};

static int set_policy(void *target, const char *value)
{
	struct group_update *update = target;

	if (!group_policy_parse(value, &update->policy))
		return fail(EXIT_USAGE, "unknown policy `%s`", value);
	update->fields |= GROUP_FIELD_POLICY;
	return EXIT_OK;
}

static int set_members(void *target, const char *value)
{
	struct group_update *update = target;

	if (!value[0])
		return fail(EXIT_USAGE,
			    "--members is empty; a group created without it contains all workers");
	update->members = value;
	update->fields |= GROUP_FIELD_MEMBERS;
	return EXIT_OK;
}

static int add_constraint(void *target, const char *value)
{
	struct group_update *update = target;

	if (!constraint_option_check(value))
		return EXIT_USAGE;
	update->constraints[update->constraint_count++] = value;
	update->fields |= GROUP_FIELD_MEMBERS;
	return EXIT_OK;
}

static int set_max_active(void *target, const char *value)
{
	struct group_update *update = target;

	if (text_to_u32(value, &update->max_active) != OK)
		return fail(EXIT_USAGE, "--max-active takes a number (0: no limit), not `%s`",
			    value);
	update->fields |= GROUP_FIELD_MAX_ACTIVE;
	return EXIT_OK;
}

static int encode_membership(const struct group_update *update, struct buffer *members,
			     struct buffer *constraints)
{
	enum err err = group_members_encode(update->members, update->policy, members);

	if (err == ERR_TOO_BIG)
		return fail(EXIT_USAGE,
			    "--members can list at most %u workers; select them by label with --on",
			    GROUP_MEMBERS_MAX);
	if (err != OK)
		return fail(EXIT_USAGE,
			    "--members takes a comma-separated list of NAME or NAME:PRIORITY");
	if (string_array_encode(update->constraints, update->constraint_count, constraints) != OK)
		return fail(EXIT_USAGE, "--on is too long");
	return EXIT_OK;
}

static int send_record(struct command_context *ctx, const struct group_record *record,
		       uint32_t fields)
{
	struct group_set_request request = {.fields = fields};
	AUTO_BUFFER encoded = BUFFER_INIT(JOB_TEXT_MAX);
	AUTO_BUFFER arguments = BUFFER_INIT(FRAME_MAX);

	snprintf(request.name, sizeof(request.name), "%s", ctx->line->arguments[0]);
	const char *error = group_record_validate(request.name, record);
	if (error)
		return fail(EXIT_USAGE, "%s", error);
	enum err err = group_record_encode(record, &encoded);
	request.record = buffer_bytes(&encoded);
	if (err == OK && group_set_request_encode(&request, &arguments) == OK)
		return client_call_or_fail(ctx->client, RPC_GROUP_SET, buffer_bytes(&arguments),
					   NULL);
	return fail(EXIT_USAGE, "the group definition is too long");
}

/* A member may be added before it has joined, so an unknown name is only a warning. */
static void warn_unknown_members(struct command_context *ctx, const char *members)
{
	struct bytes body;
	AUTO_TABLE table = {0};

	if (fetch_group(ctx, &body) != EXIT_OK || table_decode(body, &table) != OK)
		return;
	while (*members) {
		char name[NAME_MAX_LEN + 1];

		snprintf(name, sizeof(name), "%.*s", (int)strcspn(members, ",:"), members);
		members += strcspn(members, ",");
		members += *members == ',';
		if (table_find_row(&table, worker_columns[CANDIDATE_NAME].name, name) ==
		    table.row_count)
			fprintf(stderr,
				"witan: warning: no worker is named %s; see `witan workers`\n",
				name);
	}
}

static int run_set(struct command_context *ctx)
{
	struct group_update update = {.members = ""};
	AUTO_BUFFER members = BUFFER_INIT(JOB_TEXT_MAX);
	AUTO_BUFFER constraints = BUFFER_INIT(JOB_TEXT_MAX);
	int code = options_apply(ctx->line, &update);

	if (code == EXIT_OK)
		code = encode_membership(&update, &members, &constraints);
	const struct group_record record = {.policy = update.policy,
					    .max_active = update.max_active,
					    .members = buffer_bytes(&members),
					    .constraints = buffer_bytes(&constraints)};
	if (code == EXIT_OK)
		code = send_record(ctx, &record, update.fields);
	if (code == EXIT_OK && update.members[0])
		warn_unknown_members(ctx, update.members);
	return code;
}

static const struct command_option set_options[] = {
	{.name = "--members",
	 .value = "LIST",
	 .help = "Worker names with optional priorities, such as a,b:10; the highest priority is "
		 "used first",
	 .set = set_members},
	{.name = "--on",
	 .value = "LABEL=VALUE",
	 .help = "Select the members by label instead of by name",
	 .max_count = CONSTRAINTS_MAX,
	 .set = add_constraint},
	{.name = "--policy",
	 .value = "POLICY",
	 .help = "How to choose among the members",
	 .choices = group_policy_names,
	 .set = set_policy},
	{.name = "--max-active",
	 .value = "N",
	 .help = "Run at most N jobs or tasks at a time in this group; 0 for no limit",
	 .set = set_max_active},
	{0},
};

#define GROUP_ARGUMENT                                                                             \
	{                                                                                          \
		.name = "NAME", .help = "Name of the group", .kind = VALUE_GROUP,                  \
		.max_len = NAME_MAX_LEN, .verbatim = true                                          \
	}

static const struct command subcommands[] = {
	{
		.name = "set",
		.summary = "Create or change a group",
		.description = "Options that are left out keep their values. A new group contains "
			       "all workers and uses pack-gpus.\n"
			       "fixed-priority prefers the members in the order listed. "
			       "least-loaded compares slots, CPU and memory. affinity sends jobs "
			       "of the same name to the same worker. pack-gpus keeps GPUs and "
			       "whole workers free for large jobs.",
		.arguments = {GROUP_ARGUMENT},
		.options = {set_options},
		.examples = {"witan group set build --members w1,w2",
			     "witan group set batch --on disk=ssd --policy least-loaded "
			     "--max-active 20"},
		.run = run_set,
	},
	{
		.name = "list",
		.summary = "List the groups (the default)",
		.options = {output_options},
		.examples = {"witan group list"},
		.run = command_run_listing,
		.action = RPC_GROUPS,
	},
	{
		.name = "show",
		.summary = "Show a group's workers and which is next",
		.arguments = {GROUP_ARGUMENT},
		.options = {output_options},
		.examples = {"witan group show all"},
		.run = run_show,
	},
	{
		.name = "remove",
		.summary = "Remove a group",
		.arguments = {GROUP_ARGUMENT},
		.examples = {"witan group remove build"},
		.run = run_remove,
	},
	{0},
};

const struct command group_command = {
	.name = "group",
	.alias = "groups",
	.summary = "Manage worker groups",
	.description = "A group has members, a placement policy and a concurrency limit. Jobs "
		       "select one with --group. The built-in group `all` contains every worker, "
		       "and its limit applies to all jobs together.",
	.options = {output_options},
	.examples = {"witan group list"},
	.subcommands = subcommands,
	.run = command_run_listing,
	.action = RPC_GROUPS,
};
