/* `witan limit`: owners' limits and fair share. */
#include <pwd.h>
#include <stdio.h>
#include <string.h>

#include "cli/client/arguments.h"
#include "cli/cmd/commands.h"
#include "cli/cmd/common.h"
#include "sched/shared/api/column_reader.h"
#include "sched/shared/api/limits.h"

#define LOOKUP_TIMEOUT_MS 10000

static int run_list(struct command_context *ctx)
{
	const struct limits_request request = {0};

	return command_show_listing(ctx, RPC_LIMITS, ARGUMENTS(limits_request_encode, &request));
}

static int run_show(struct command_context *ctx)
{
	struct limits_request request = {.for_caller = ctx->line->argument_count == 0};
	struct bytes body;

	if (!request.for_caller && !ctx->line->arguments[0][0])
		return fail(EXIT_USAGE, OWNER_RULE);
	if (!request.for_caller)
		snprintf(request.owner, sizeof(request.owner), "%s", ctx->line->arguments[0]);
	const int code = client_call_or_fail(ctx->client, RPC_LIMITS,
					     ARGUMENTS(limits_request_encode, &request), &body);
	return code == EXIT_OK ? render_listing(body, ctx->format, true) : code;
}

/* --- set and unset --- */

static bool parse_number(enum limit_unit unit, const char *text, uint64_t *out)
{
	uint64_t fine;
	bool is_on;

	switch (unit) {
	case LIMIT_UNIT_COUNT:
		return text_to_u64(text, out) == OK;
	case LIMIT_UNIT_BYTES:
		return text_to_size(text, out) == OK;
	case LIMIT_UNIT_CPU_PERCENT:
		if (text_to_millicores(text, &fine) != OK)
			return false;
		*out = fine / 10;
		return true;
	case LIMIT_UNIT_MS:
		if (text_to_duration(text, &fine) != OK)
			return false;
		*out = fine / 1000;
		return true;
	case LIMIT_UNIT_BOOL:
		if (text_to_bool(text, &is_on) != OK)
			return false;
		*out = is_on;
		return true;
	}
	return false;
}

static int parse_value(const struct limit_info *info, const char *flag, const char *text,
		       uint64_t *out)
{
	static const char *const examples[] = {[LIMIT_UNIT_COUNT] = "a whole number",
					       [LIMIT_UNIT_CPU_PERCENT] =
						       "a number of cores like 2 or 0.5",
					       [LIMIT_UNIT_BYTES] = "a size like 64G",
					       [LIMIT_UNIT_MS] = "a duration like 90m",
					       [LIMIT_UNIT_BOOL] = "on or off"};

	*out = LIMIT_UNLIMITED;
	if (!info->is_setting && (strcmp(text, "unlimited") == 0 || strcmp(text, "none") == 0))
		return EXIT_OK;
	if (!parse_number(info->unit, text, out))
		return fail(EXIT_USAGE, "%s takes %s%s, not `%s`", flag, examples[info->unit],
			    info->is_setting ? "" : ", or `unlimited`", text);
	if (*out < info->min || *out > info->max)
		return fail(EXIT_USAGE, "%s takes a value from %s to %s, not `%s`", flag,
			    limit_text(info->unit, info->min).s,
			    limit_text(info->unit, info->max).s, text);
	return EXIT_OK;
}

static int set_resource(struct owner_limits *change, const char *flag, const char *name,
			const char *text)
{
	const struct limit_info units = {.max = RESOURCE_COUNT_MAX};
	uint64_t value;
	const int code = parse_value(&units, flag, text, &value);
	const char *error = code == EXIT_OK ? owner_limits_set_resource(change, name, value) : NULL;

	return error ? fail(EXIT_USAGE, "%s %s: %s", flag, name, error) : code;
}

static int apply_option(struct owner_limits *change, const struct option_use *use)
{
	const char *flag = use->option->name;
	const enum limit_kind kind = limit_kind_find(flag + strlen("--"));
	char name[NAME_MAX_LEN + 1];

	if (kind < LIMIT_KIND_COUNT)
		return parse_value(&limit_infos[kind], flag, use->value, &change->values[kind]);
	if (strcmp(flag, "--gpus") == 0)
		return set_resource(change, flag, RESOURCE_GPU, use->value);
	if (strcmp(flag, "--resource") != 0)
		return EXIT_OK;
	if (!option_is_pair(use->value))
		return fail(EXIT_USAGE, "--resource takes NAME=COUNT, not `%s`", use->value);
	snprintf(name, sizeof(name), "%.*s", (int)strcspn(use->value, "="), use->value);
	return set_resource(change, flag, name, strchr(use->value, '=') + 1);
}

static int send_change(struct command_context *ctx, struct limit_set_request *request)
{
	snprintf(request->owner, sizeof(request->owner), "%s", ctx->line->arguments[0]);
	return client_call_or_fail(ctx->client, RPC_LIMIT_SET,
				   ARGUMENTS(limit_set_request_encode, request), NULL);
}

/* The director takes any name that is no login for a Unix account, so a typo limits nobody. */
static void warn_of_unknown_account(struct client *c, const char *owner)
{
	struct limits_request request = {0};
	char key[sizeof("account:") + sizeof(request.owner)];
	AUTO_TABLE table = {0};
	struct bytes body;

	snprintf(request.owner, sizeof(request.owner), "%s", owner);
	snprintf(key, sizeof(key), "account:%s", request.owner);
	if (getpwnam(owner) ||
	    client_call(c, RPC_LIMITS, id_none, ARGUMENTS(limits_request_encode, &request),
			LOOKUP_TIMEOUT_MS, &body) != EXIT_OK ||
	    table_decode(body, &table) != OK)
		return;
	if (bytes_equal(column_read(&table, 0, &quota_columns[QUOTA_KEY]).text, bytes_str(key)))
		print_warning("the limits are set for the Unix account `%s`, which this machine "
			      "does not have; check the spelling",
			      owner);
}

static int run_set(struct command_context *ctx)
{
	struct limit_set_request request = {.change = owner_limits_empty()};
	int code = EXIT_OK;

	for (uint32_t i = 0; code == EXIT_OK && i < ctx->line->option_count; i++)
		code = apply_option(&request.change, &ctx->line->options[i]);
	if (code == EXIT_OK && owner_limits_is_empty(&request.change))
		return fail(EXIT_USAGE,
			    "name a limit, such as --running 10: see `witan help limit`");
	if (code == EXIT_OK)
		code = send_change(ctx, &request);
	if (code == EXIT_OK)
		warn_of_unknown_account(ctx->client, request.owner);
	return code;
}

static int run_unset(struct command_context *ctx)
{
	struct limit_set_request request = {.replace = ctx->line->argument_count == 1,
					    .change = owner_limits_empty()};

	for (uint32_t i = 1; i < ctx->line->argument_count; i++) {
		const char *name = ctx->line->arguments[i], *error = NULL;
		const enum limit_kind kind = limit_kind_find(name);

		if (kind < LIMIT_KIND_COUNT)
			request.change.values[kind] = LIMIT_REMOVE;
		else
			error = owner_limits_set_resource(&request.change, name, LIMIT_REMOVE);
		if (error)
			return fail(EXIT_USAGE, "`%s` is neither a limit nor a resource: %s", name,
				    error);
	}
	return send_change(ctx, &request);
}

static const struct command_option set_options[] = {
	{.name = "--running",
	 .value = "N",
	 .help = "Jobs, array elements and parallel steps that run at a time"},
	{.name = "--queued",
	 .value = "N",
	 .help = "Jobs that wait, with an array as one; further ones are refused"},
	{.name = "--cpu",
	 .alias = "--cpus",
	 .value = "CORES",
	 .help = "CPU that the running jobs reserve together"},
	{.name = "--memory",
	 .value = "SIZE",
	 .help = "Memory that the running jobs reserve together"},
	{.name = "--gpus",
	 .alias = "--gpu",
	 .value = "N",
	 .help = "GPUs that the running jobs have together"},
	{.name = "--resource",
	 .value = "NAME=COUNT",
	 .help = "Units of a named resource that the running jobs have together",
	 .max_count = LIMIT_RESOURCES_MAX},
	{.name = "--priority",
	 .value = "N",
	 .help = "The highest priority of a job, from 0 to 100"},
	{.name = "--stored-files", .value = "SIZE", .help = "Files in the cluster's file store"},
	{.name = "--default-timeout",
	 .value = "DURATION",
	 .help = "The timeout of a job that has none"},
	{.name = "--default-memory",
	 .value = "SIZE",
	 .help = "The --memory of a job that has none"},
	{.name = "--max-timeout",
	 .value = "DURATION",
	 .help = "The longest timeout of a job or step; also the default, unless that is set"},
	{.name = "--weight", .value = "N", .help = "The owner's weight in fair share (default: 1)"},
	{.name = "--fair-share",
	 .value = "on|off",
	 .help = "For `default`: start first the jobs of the owner who has used the least"},
	{.name = "--half-life",
	 .value = "DURATION",
	 .help = "For `default`: the time after which past use counts half (default: 1d)"},
	{0},
};

#define OWNER_ARGUMENT(...)                                                                        \
	{                                                                                          \
		.name = "OWNER", .help = "A user, token, Unix account or uid, or `default`",       \
		.max_len = OWNER_KEY_MAX, __VA_ARGS__                                              \
	}

static const struct command subcommands[] = {
	{
		.name = "set",
		.summary = "Set an owner's limits, or the defaults",
		.description =
			"Options that are left out keep their values. The defaults apply to "
			"each owner separately, root included. An owner's own value overrides "
			"the default, and may be `unlimited`.\n"
			"CPU and memory count what jobs reserve with --cpu and --memory. "
			"Lowering a limit leaves running jobs alone.",
		.arguments = {OWNER_ARGUMENT()},
		.options = {set_options},
		.examples = {"witan limit set default --running 100 --priority 50",
			     "witan limit set alice --gpus 4 --max-timeout 2d",
			     "witan limit set default --fair-share on"},
		.run = run_set,
	},
	{
		.name = "list",
		.summary = "List the owners with their usage and limits (the default)",
		.options = {output_options},
		.examples = {"witan limit list"},
		.run = run_list,
	},
	{
		.name = "show",
		.summary = "Show the usage and limits of one owner, or your own",
		.arguments = {OWNER_ARGUMENT(.optional = true)},
		.options = {output_options},
		.examples = {"witan limit show"},
		.run = run_show,
	},
	{
		.name = "unset",
		.summary = "Remove some or all of an owner's limits, so that the defaults apply",
		.arguments = {OWNER_ARGUMENT(),
			      {.name = "LIMIT",
			       .help = "An option of `limit set` without its dashes, or a resource",
			       .max_count = LIMIT_KIND_COUNT + LIMIT_RESOURCES_MAX,
			       .optional = true}},
		.examples = {"witan limit unset alice gpus", "witan limit unset default"},
		.run = run_unset,
	},
	{
		.name = "remove",
		.summary = "Remove all of an owner's limits",
		.arguments = {OWNER_ARGUMENT()},
		.examples = {"witan limit remove alice"},
		.run = run_unset,
	},
	{0},
};

const struct command limit_command = {
	.name = "limit",
	.alias = "limits",
	.summary = "Manage owners' limits and fair share",
	.description =
		"No limit is set at first. A job that would exceed a limit waits, and `witan "
		"why` names the limit; one that could never start is refused. Only admins may "
		"change limits.",
	.options = {output_options},
	.examples = {"witan limit list"},
	.subcommands = subcommands,
	.run = run_list,
};
