/* Command lookup, `witan help`, and the steps that precede every command: load the settings, parse
 * the options and prepare the client. */
#include "cli/dispatch.h"

#include <stdlib.h>
#include <string.h>

#include "cli/base/settings.h"
#include "cli/base/synonyms.h"
#include "cli/base/usage_errors.h"
#include "cli/client/target.h"
#include "cli/cmd/commands.h"
#include "cli/cmd/common.h"
#include "cli/format/help.h"
#include "cli/job/job_names.h"
#include "cli/job/submit/command_checks.h"

/* --- help --- */

/* Checked before the settings are loaded, so that help works with a broken configuration. */
static bool has_help_flag(const struct command *root, int argc, char **argv)
{
	for (int i = 0; i < argc && strcmp(argv[i], "--") != 0; i++) {
		/* A later --help may belong to a job's command; the parser decides. */
		if (root->takes_job_command && argv[i][0] != '-')
			return false;
		if (option_is_help(argv[i]))
			return true;
	}
	return false;
}

/* Describe the first subcommand that the words name, or else `root`. */
static int print_help(const struct command *root, int argc, char **argv)
{
	const struct command *sub = NULL;

	for (int i = 0; i < argc && !sub; i++)
		sub = synonym_find_subcommand(root, argv[i]);
	help_print_command(root, sub ? sub : root, stdout);
	return EXIT_OK;
}

static int run_help(struct command_context *ctx)
{
	if (ctx->argc == 0) {
		help_print_overview(command_topics, stdout);
		return EXIT_OK;
	}
	const struct command_match match = synonym_find_command(command_topics, ctx->argv[0]);
	const int skipped = match.is_subcommand ? 0 : 1;

	if (!match.root)
		return usage_fail_command(command_topics, ctx->argv[0],
					  ctx->argc > 1 ? ctx->argv[1] : "");
	return print_help(match.root, ctx->argc - skipped, ctx->argv + skipped);
}

static const struct command help_command = {
	.name = "help",
	.summary = "List the commands, or describe one",
	.arguments = {{.name = "COMMAND", .help = "The command to describe", .optional = true},
		      {.name = "SUBCOMMAND", .help = "One of its subcommands", .optional = true}},
	.examples = {"witan help run", "witan help node drain"},
	.settings = SETTINGS_NONE,
	.run = run_help,
};

/* --- dispatch --- */

static const struct command *const setup_commands[] = {
	&keygen_command, &agent_command,     &init_command,    &join_command,      &invite_command,
	&dev_command,    &scheduler_command, &worker_command,  &member_command,    &start_command,
	&config_command, &keeper_command,    &session_command, &local_api_command, NULL};
static const struct command *const job_commands[] = {
	&run_command,   &submit_command,  &plan_command,     &exec_command,
	&jobs_command,  &job_command,     &logs_command,     &why_command,
	&usage_command, &service_command, &calendar_command, NULL};
static const struct command *const status_commands[] = {
	&status_command, &top_command,     &members_command, &workers_command,
	&get_command,    &events_command,  &audit_command,   &discovery_command,
	&rtt_command,    &metrics_command, &doctor_command,  NULL};
static const struct command *const admin_commands[] = {
	&node_command,  &label_command, &window_command,
	&group_command, &limit_command, &director_command,
	&store_command, &drill_command, NULL};
static const struct command *const access_commands[] = {
	&login_command,      &logout_command,      &whoami_command, &user_command, &token_command,
	&login_node_command, &certificate_command, &secure_command, &keys_command, NULL};
static const struct command *const other_commands[] = {
	&watch_command, &event_command, &query_command, &version_command, &help_command, NULL};

const struct command_topic command_topics[] = {
	{.title = "Setup commands", .commands = setup_commands},
	{.title = "Job commands", .commands = job_commands},
	{.title = "Status commands", .commands = status_commands},
	{.title = "Administration commands", .commands = admin_commands},
	{.title = "Access commands", .commands = access_commands},
	{.title = "Other commands", .commands = other_commands},
	{0},
};

static enum output_format selected_format(const struct command_line *line)
{
	const char *name = option_value(line, "--output");

	for (size_t i = 0; name && output_format_names[i]; i++)
		if (!strcmp(output_format_names[i], name))
			return (enum output_format)i;
	return FORMAT_TABLE;
}

static int fail_local_only(const struct command *root, const struct command *command,
			   const struct target *target)
{
	return fail(EXIT_USAGE,
		    "`witan %s` acts only on the machine where it runs, but %s names a remote "
		    "cluster; run it on the node itself, or use `--address local` for this machine",
		    command_path(root, command).s, target->origin);
}

static int run_command_line(struct command_context *ctx)
{
	const struct command_line *line = ctx->line;
	const bool submits_job =
		line->command->takes_job_command && option_is_known(line, "--upload");

	if (submits_job && command_check_syntax(line) != EXIT_OK)
		return EXIT_USAGE;
	const int code = line->command->run(ctx);
	const bool was_refused =
		code == EXIT_USAGE || code == EXIT_UNAVAILABLE || code == EXIT_DENIED;

	if (submits_job && !was_refused && (code != EXIT_OK || line->command == &submit_command))
		command_warn_of_local_file(line, ctx->unsent_input_file);
	return code;
}

static int resolve_and_run(struct command_context *ctx, struct command_line *line,
			   struct job_find_response **found_jobs)
{
	int skipped_code;
	int code = job_names_resolve(line, ctx->client, found_jobs, &skipped_code);

	if (code == EXIT_OK)
		code = run_command_line(ctx);
	return code == EXIT_OK ? skipped_code : code;
}

static int parse_and_run(const struct command *root, struct target *target, int argc, char **argv)
{
	static struct config config; /* too large for the stack */
	struct client client = {.fd = -1,
				.lazy_config = &config,
				.remote = target->origin ? &target->remote : NULL};
	struct command_line line = {0};
	struct command_context ctx = {
		.line = &line, .config = &config, .client = &client, .argc = argc, .argv = argv};
	struct word_list rest = {0};
	struct job_find_response *found_jobs = NULL;
	int code;

	/* The configuration of a node on this machine is irrelevant then, and may be unreadable. */
	const bool skips_settings = client.remote || root->scope == SCOPE_LOGIN;
	if (skips_settings)
		config_init(&config);
	else
		ctx.config_code = settings_load(&config, root, argc, argv, &rest, ctx.config_error);
	if (ctx.config_code != EXIT_OK && root->settings != SETTINGS_DIAGNOSE) {
		free(rest.words);
		return fail(ctx.config_code, "%s", ctx.config_error);
	}
	if (skips_settings)
		code = options_parse(root, argc, argv, &line);
	else if (ctx.config_code == EXIT_OK)
		code = options_parse(root, rest.count, rest.words, &line);
	else
		code = options_parse_global(root, argc, argv, &line);

	ctx.format = selected_format(&line);
	client.wait = option_is_set(&line, "--no-wait") ? WAIT_DECLINED : WAIT_ALWAYS;
	if (code == EXIT_OK && line.wants_help)
		help_print_command(line.root, line.command, stdout);
	else if (code == EXIT_OK && client.remote && line.command->scope == SCOPE_LOCAL)
		code = fail_local_only(line.root, line.command, target);
	else if (code == EXIT_OK)
		code = resolve_and_run(&ctx, &line, &found_jobs);
	if (code != EXIT_OK)
		usage_advise_on_values(&line);
	if (code == EXIT_CONFIG && !skips_settings)
		settings_advise_if_missing(&config, root);
	client_close(&client);
	options_fini(&line);
	free(found_jobs);
	free(rest.words);
	return code;
}

int dispatch_run(int argc, char **argv)
{
	static struct target target; /* large, and untouched by local commands */
	struct target_flags flags;

	options_attach_values(command_topics, &argc, argv);
	int code = target_take_flags(&argc, argv, &flags);

	if (code != EXIT_OK)
		return code;
	if (argc < 2) {
		help_print_overview(command_topics, stdout);
		return EXIT_USAGE;
	}
	const char *name = argv[1];
	if (option_is_help(name))
		name = "help";
	else if (!strcmp(name, "--version"))
		name = "version";
	const struct command_match match = synonym_find_command(command_topics, name);
	const struct command *root = match.root;
	const int skipped = match.is_subcommand ? 1 : 2;

	argc -= skipped;
	argv += skipped;
	if (!root)
		return usage_fail_command(command_topics, name, argc > 0 ? argv[0] : "");
	if (has_help_flag(root, argc, argv))
		return print_help(root, argc, argv);
	if (root->settings == SETTINGS_NONE)
		return root->run(&(struct command_context){.argc = argc, .argv = argv});
	code = target_resolve(root, &flags, &target);
	if (code != EXIT_OK)
		return code;
	if (target.origin && root->settings != SETTINGS_CLIENT)
		return fail_local_only(root, root, &target);
	return parse_and_run(root, &target, argc, argv);
}
