/* `witan config`: check, show, change and reload the configuration. */
#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>

#include "cli/base/agent_dir.h"
#include "cli/base/settings.h"
#include "cli/cmd/commands.h"
#include "cli/cmd/common.h"
#include "cli/doctor/account_warnings.h"
#include "cli/doctor/logind.h"
#include "cli/setup/config_change.h"
#include "cli/setup/install.h"
#include "cli/setup/launcher_trust.h"
#include "cli/setup/node_starter.h"
#include "cli/setup/setting_files.h"
#include "sched/api/problem_listing.h"

#define RELOAD_TIMEOUT_MS 10000

static int validate(const struct config *config)
{
	char error[CONFIG_ERROR_MAX];

	return config_check(config, error) == OK ? EXIT_OK : fail(EXIT_CONFIG, "%s", error);
}

static int run_check(struct command_context *ctx)
{
	const char *path = ctx->config->path;
	int code = validate(ctx->config);

	if (code == EXIT_OK)
		printf("the configuration is good%s%s\n", path[0] ? ": " : "", path);
	return code;
}

static int run_show(struct command_context *ctx)
{
	enum output_format format = ctx->format;
	struct listing_builder listing;
	int code = validate(ctx->config);

	if (code != EXIT_OK)
		return code;
	if (format == FORMAT_TABLE && option_is_set(ctx->line, "--origin"))
		format = FORMAT_WIDE;
	config_show(ctx->config, &listing);
	return render_builder(&listing, format, false);
}

enum file_verdict { FILE_ACCEPTED, FILE_REFUSED, FILE_NOT_ANSWERED };

/* What the node says of its configuration file. `detail` is the reason of a refusal. */
static enum file_verdict ask_about_file(struct client *client, char detail[PROBLEM_TEXT_MAX])
{
	AUTO_PROBLEMS problems = {0};
	struct bytes body;

	if (client_try(client, RPC_NODE_PROBLEMS, id_none, PROBLEMS_OF_ALL_KINDS, RELOAD_TIMEOUT_MS,
		       &body) != EXIT_OK ||
	    problem_list_decode(body, &problems) != OK)
		return FILE_NOT_ANSWERED;
	for (uint32_t i = 0; i < problems.count; i++) {
		if (problems.items[i].kind == PROBLEM_CONFIG_INVALID) {
			memcpy(detail, problems.items[i].detail, PROBLEM_TEXT_MAX);
			return FILE_REFUSED;
		}
	}
	return FILE_ACCEPTED;
}

/* The node may read another file than this command, or read it as another user. It handles a signal
 * by the end of the next turn of its loop, and each response takes a turn, so the third is current. */
static int check_reload(struct client *client, bool has_answered, int refusal_code)
{
	enum file_verdict verdict = has_answered ? FILE_ACCEPTED : FILE_NOT_ANSWERED;
	char detail[PROBLEM_TEXT_MAX] = "";

	for (int turn = 0; turn < 3 && verdict != FILE_NOT_ANSWERED; turn++)
		verdict = ask_about_file(client, detail);
	if (verdict == FILE_REFUSED)
		return fail(refusal_code, "%sthe node keeps its previous settings; %s",
			    refusal_code == EXIT_OK ? "warning: " : "", detail);
	if (verdict == FILE_NOT_ANSWERED)
		fail(0,
		     "warning: the node was told to reload, but has not confirmed it; see its log");
	return EXIT_OK;
}

/* Send SIGHUP, as `systemctl reload` does, to the process behind the socket. Returns
 * `refusal_code` if that refuses its file. */
static int reload(struct command_context *ctx, int refusal_code)
{
	struct ucred peer = {.pid = 0};
	socklen_t len = sizeof(peer);
	int code = validate(ctx->config);

	if (code == EXIT_OK)
		code = command_connect(ctx);
	if (code != EXIT_OK)
		return code;
	if (getsockopt(ctx->client->fd, SOL_SOCKET, SO_PEERCRED, &peer, &len) < 0 || peer.pid <= 0)
		return fail(EXIT_ERROR, "the node runs in another container: reload it there");
	const bool has_answered = client_try(ctx->client, RPC_STATUS, id_none, RPC_NO_ARGUMENTS,
					     RELOAD_TIMEOUT_MS, NULL) == EXIT_OK;

	if (ctx->client->release.refusal[0])
		return fail(refusal_code == EXIT_OK ? EXIT_OK : EXIT_ERROR, "%s%s",
			    refusal_code == EXIT_OK ? "warning: " : "",
			    ctx->client->release.refusal);
	if (kill(peer.pid, SIGHUP) < 0)
		return fail(EXIT_DENIED, "only root and the node's own user may reload it: %s",
			    strerror(errno));
	return check_reload(ctx->client, has_answered, refusal_code);
}

static int run_reload(struct command_context *ctx)
{
	return reload(ctx, EXIT_CONFIG);
}

/* The setting is saved whatever this finds. A worker may not be allowed to read the listings. */
static void warn_about_accounts(struct command_context *ctx)
{
	const char *logind = logind_ipc_warning();

	if (logind)
		fail(0, "warning: %s", logind);
	ctx->client->wait = WAIT_IN_CALLER;
	if (client_connect(ctx->client, ctx->config) != EXIT_OK ||
	    !account_warnings_for_calendar(ctx->client, NULL) ||
	    !account_warnings_for_queue(ctx->client, NULL))
		fail(0, "to find calendar entries and waiting jobs without a Unix account, run "
			"`witan doctor` on a scheduler");
}

/* Such a change is not undone, because the nodes have to differ while it is rolled out. */
static void warn_about_shared_settings(const struct config *config)
{
	for (enum setting_id id = 0; id < SETTING_COUNT; id++)
		if (config->origin[id] == ORIGIN_FLAG && (config_setting(id)->flags & SHARED) &&
		    id != SETTING_store) /* only schedulers have one */
			fail(0,
			     "warning: set the same %s on the other nodes: a worker that differs "
			     "from the director gets no new jobs",
			     config_setting(id)->name);
}

static int save_and_apply(struct command_context *ctx, struct config_change *change,
			  bool needs_restart)
{
	const struct config *config = ctx->config;
	int code = EXIT_OK;
	bool changed;

	if (config->origin[SETTING_job_account] == ORIGIN_FLAG ||
	    config->origin[SETTING_hook_root] == ORIGIN_FLAG ||
	    config->origin[SETTING_job_root] == ORIGIN_FLAG ||
	    config->origin[SETTING_reboot_command] == ORIGIN_FLAG)
		code = launcher_trust_install(change->install, config, NULL, &needs_restart);
	if (code == EXIT_OK)
		code = install_configure(change->install, config, NULL, &changed);
	if (code != EXIT_OK)
		return code;
	printf("saved in %s\n", change->install->config_path);
	(void)fflush(stdout);
	if (config->origin[SETTING_job_account] == ORIGIN_FLAG &&
	    config->job_account == JOB_ACCOUNT_SUBMITTER)
		warn_about_accounts(ctx);
	if (!needs_restart) /* the setting is saved, whatever the node says */
		return reload(ctx, EXIT_OK);
	if (node_starter_of_settings(config) != STARTER_DEV)
		return config_change_restart(change);
	puts("`witan dev` rewrites that file when it starts; restart it with these flags instead");
	return EXIT_OK;
}

static int run_set(struct command_context *ctx)
{
	const struct config *config = ctx->config;
	bool has_flag = false, needs_restart = false;
	struct config_change change;
	struct install install;

	for (enum setting_id id = 0; id < SETTING_COUNT; id++) {
		if (config->origin[id] != ORIGIN_FLAG || id == SETTING_config)
			continue;
		has_flag = true;
		needs_restart |= !(config_setting(id)->flags & RELOAD);
	}
	if (agent_dir_is_selected(config))
		return fail(EXIT_USAGE,
			    "`witan agent` saves no settings; start it again with these "
			    "flags, or name a file with --config");
	if (!has_flag)
		return fail(EXIT_USAGE, "give the settings to save as flags, such as --slots=8");
	if (config->origin[SETTING_role] == ORIGIN_FLAG)
		return fail(EXIT_USAGE, "to change the role, use `witan join --role`");
	int code = install_locate(&install, config, NULL);

	if (code == EXIT_OK)
		code = setting_files_check(&install, config);
	if (code != EXIT_OK)
		return code;
	code = config_change_begin(&change, &install);
	if (code == EXIT_OK)
		code = save_and_apply(ctx, &change, needs_restart);
	config_change_end(&change);
	if (code == EXIT_OK)
		warn_about_shared_settings(config);
	return code;
}

static int run_default(struct command_context *ctx)
{
	AUTO_BUFFER text = BUFFER_INIT(CONFIG_FILE_MAX);

	(void)ctx;
	if (config_write_default(&text) == OK)
		fwrite(text.data, 1, text.len, stdout);
	return EXIT_OK;
}

static const struct command_option show_options[] = {
	{.name = "--origin",
	 .help = "With `show`, also print where each value comes from",
	 .global = true},
	{0},
};

static const struct command subcommands[] = {
	{
		.name = "check",
		.summary = "Validate the configuration",
		.description = "Reports the first error, with its file and line. Exits with 78 if "
			       "there is one.",
		.examples = {"witan config check", "witan config check --slots=4"},
		.run = run_check,
	},
	{
		.name = "show",
		.summary = "Print every setting and its value",
		.description = "Shows the result of the file, the environment and the flags of "
			       "this command; it does not query the running node. `-o wide` also "
			       "shows which settings a reload can change.",
		.options = {show_options, output_options},
		.examples = {"witan config show --origin"},
		.run = run_show,
	},
	{
		.name = "set",
		.summary = "Save settings in the configuration file, and apply them",
		.description = "Saves the settings given as flags and reloads the local node. If "
			       "one of them needs a restart, restarts its systemd unit instead; "
			       "running jobs continue. If the node then does not work, restores "
			       "the previous settings and exits with 78.",
		.examples = {"sudo witan config set --in_process_worker=yes"},
		.run = run_set,
	},
	{
		.name = "reload",
		.summary = "Make the local node reload its configuration",
		.description =
			"Validates the configuration, then signals the node as `systemctl reload` "
			"does. The node's log lists what changed and what needs a restart. Exits "
			"with 78 "
			"if the node refuses its file.",
		.examples = {"sudo witan config reload"},
		.run = run_reload,
	},
	{
		.name = "default",
		.summary = "Print a configuration file with all defaults",
		.examples = {"witan config default"},
		.run = run_default,
	},
	{0},
};

const struct command config_command = {
	.name = "config",
	.summary = "Check, show, change or reload the configuration",
	.options = {show_options, output_options},
	.examples = {"witan config check"},
	.settings = SETTINGS_NODE,
	.subcommands = subcommands,
};
