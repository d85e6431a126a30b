/* `witan config`: check, show, change and reload the configuration. */
#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "cli/base/agent_dir.h"
#include "cli/base/settings.h"
#include "cli/cmd/commands.h"
#include "cli/cmd/common.h"
#include "cli/doctor/account_warnings.h"
#include "cli/doctor/logind.h"
#include "cli/setup/cluster_policy.h"
#include "cli/setup/config_change.h"
#include "cli/setup/install.h"
#include "cli/setup/launcher_trust.h"
#include "cli/setup/node_starter.h"
#include "cli/setup/setting_files.h"
#include "sched/shared/api/problem_listing.h"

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
		code = cluster_policy_check_edits(ctx->config);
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
	if (cluster_policy_overlay(ctx->client, ctx->config) != EXIT_OK && isatty(STDERR_FILENO))
		print_warning("the cluster's policy may differ from this: %s", ctx->client->error);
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
static int check_reload(struct client *client, bool has_answered, bool may_await_start)
{
	enum file_verdict verdict = has_answered ? FILE_ACCEPTED : FILE_NOT_ANSWERED;
	char detail[PROBLEM_TEXT_MAX] = "";

	for (int turn = 0; turn < 3 && verdict != FILE_NOT_ANSWERED; turn++)
		verdict = ask_about_file(client, detail);
	if (verdict == FILE_REFUSED)
		return fail(EXIT_CONFIG, "the node keeps its previous settings; %s", detail);
	if (verdict == FILE_NOT_ANSWERED)
		return fail_or_warn(
			may_await_start ? EXIT_OK : EXIT_UNAVAILABLE,
			"the node was told to reload, but has not confirmed it; see its log");
	return EXIT_OK;
}

/* Send SIGHUP, as `systemctl reload` does, to the process behind the socket. With `may_await_start`, it is
 * no failure that the node is down, or has yet to restart into this release. */
static int reload(struct command_context *ctx, bool may_await_start)
{
	struct ucred peer = {.pid = 0};
	socklen_t len = sizeof(peer);
	int code = validate(ctx->config);

	client_close(ctx->client);
	if (code != EXIT_OK)
		return code;
	code = client_connect(ctx->client, ctx->config);
	if (code == EXIT_UNAVAILABLE && may_await_start) {
		print_warning("the change applies at the node's next start: %s",
			      ctx->client->error);
		return EXIT_OK;
	}
	if (code != EXIT_OK)
		return fail(code, "%s", ctx->client->error);
	if (getsockopt(ctx->client->fd, SOL_SOCKET, SO_PEERCRED, &peer, &len) < 0 || peer.pid <= 0)
		return fail(EXIT_ERROR, "the node runs in another container: reload it there");
	const bool has_answered = client_try(ctx->client, RPC_STATUS, id_none, RPC_NO_ARGUMENTS,
					     RELOAD_TIMEOUT_MS, NULL) == EXIT_OK;

	if (ctx->client->release.refusal[0])
		return fail_or_warn(may_await_start ? EXIT_OK : EXIT_ERROR, "%s",
				    ctx->client->release.refusal);
	if (kill(peer.pid, SIGHUP) < 0)
		return fail(EXIT_DENIED, "only root and the node's own user may reload it: %s",
			    strerror(errno));
	return check_reload(ctx->client, has_answered, may_await_start);
}

static int run_reload(struct command_context *ctx)
{
	const int code = reload(ctx, false);

	return code == EXIT_OK ? cluster_policy_await(ctx->client, ctx->config, &(struct policy){0})
			       : code;
}

/* The setting is saved whatever this finds. A worker may not be allowed to read the listings. */
static void warn_about_accounts(struct command_context *ctx)
{
	const char *logind = logind_ipc_warning();

	if (logind)
		print_warning("%s", logind);
	ctx->client->wait = WAIT_IN_CALLER;
	if (client_connect(ctx->client, ctx->config) != EXIT_OK ||
	    !account_warnings_for_calendar(ctx->client, NULL) ||
	    !account_warnings_for_queue(ctx->client, NULL))
		print_notice(
			"to find calendar entries and waiting jobs without a Unix account, run "
			"`witan doctor` on a scheduler");
}

/* Such a change is not undone, because the nodes have to differ while it is rolled out. */
static void warn_about_shared_settings(const struct config *config)
{
	for (enum setting_id id = 0; id < SETTING_COUNT; id++)
		if (config->origin[id] == ORIGIN_FLAG && (config_setting(id)->flags & SHARED) &&
		    id != SETTING_store) /* only schedulers have one */
			print_warning("set the same %s on the other nodes: a worker that differs "
				      "from the director gets no new jobs",
				      config_setting(id)->name);
}

static int save_and_apply(struct command_context *ctx, struct config_change *change,
			  bool needs_restart)
{
	const struct config *config = ctx->config;
	int code = EXIT_OK;
	bool changed;

	config_change_defer_signals();
	if (config->origin[SETTING_job_account] == ORIGIN_FLAG ||
	    config->origin[SETTING_hook_root] == ORIGIN_FLAG ||
	    config->origin[SETTING_job_root] == ORIGIN_FLAG ||
	    config->origin[SETTING_reboot_command] == ORIGIN_FLAG)
		code = launcher_trust_install(change->install, config, NULL, &needs_restart);
	if (code == EXIT_OK)
		code = install_configure(change->install, config, NULL, &changed);
	if (code != EXIT_OK)
		return code;
	if (!change->has_reported_save)
		printf("saved in %s\n", change->install->config_path);
	change->has_reported_save = true;
	(void)fflush(stdout);
	if (config->origin[SETTING_job_account] == ORIGIN_FLAG &&
	    config->job_account == JOB_ACCOUNT_SUBMITTER)
		warn_about_accounts(ctx);
	if (!needs_restart)
		return reload(ctx, true);
	if (node_starter_of_settings(config) != STARTER_DEV)
		return config_change_restart(change);
	puts("`witan dev` rewrites that file when it starts; restart it with these flags instead");
	return EXIT_OK;
}

static int change_policy(struct command_context *ctx, const struct policy *changes, bool may_wait)
{
	const int code = cluster_policy_change(ctx->client, ctx->config, changes, may_wait);

	if (code == EXIT_OK)
		printf("set for the cluster: %s\n", policy_format(changes).s);
	(void)fflush(stdout);
	return code;
}

static int set_without_file(struct command_context *ctx, const struct policy *changes)
{
	const int code = change_policy(ctx, changes, true);

	if (code != EXIT_OK)
		return fail(code, "cannot change the cluster's policy: %s", ctx->client->error);
	return cluster_policy_await(ctx->client, ctx->config, changes);
}

/* The node's part is whatever the node itself can fail with, which includes its HTTPS port. */
enum part { PART_NODE, PART_CLUSTER };

static enum part part_of(enum setting_id id)
{
	return policy_includes(id) && (config_setting(id)->flags & RELOAD) ? PART_CLUSTER
									   : PART_NODE;
}

static bool has_part(const struct config *config, enum part part)
{
	for (enum setting_id id = 0; id < SETTING_COUNT; id++)
		if (config->origin[id] == ORIGIN_FLAG && id != SETTING_config &&
		    part_of(id) == part)
			return true;
	return false;
}

/* Only flags are saved, so those of the other part pass for lines of the file meanwhile. */
static int save_and_apply_part(struct command_context *ctx, struct config_change *change,
			       enum part part, bool needs_restart)
{
	struct config *config = ctx->config;
	uint8_t origin[SETTING_COUNT];

	if (!has_part(config, part))
		return EXIT_OK;
	memcpy(origin, config->origin, sizeof(origin));
	for (enum setting_id id = 0; id < SETTING_COUNT; id++)
		if (origin[id] == ORIGIN_FLAG && id != SETTING_config && part_of(id) != part)
			config->origin[id] = ORIGIN_FILE;
	const int code = save_and_apply(ctx, change, needs_restart);

	memcpy(config->origin, origin, sizeof(origin));
	client_close(ctx->client); /* the node may have restarted */
	return code;
}

/* A scheduler's file still gets the values, because they may take back an edit that it has yet to pass on. */
static int fail_without_director(struct command_context *ctx, struct config_change *change,
				 const struct policy *changes, int answer, const char *saved_note)
{
	fail(answer,
	     "the cluster's policy %s %s%s. Without a director, only a scheduler keeps a change "
	     "for later, and only a new value. Repeat the command once this is solved: %s",
	     answer == EXIT_TIMEOUT ? "may not take" : "will not take", policy_format(changes).s,
	     saved_note, ctx->client->error);
	change->has_asked_for_restart = true; /* it would not apply them */
	if (cluster_policy_passes_on_edits(ctx->config) &&
	    save_and_apply_part(ctx, change, PART_CLUSTER, answer == EXIT_UNAVAILABLE) == EXIT_OK)
		(void)cluster_policy_await(ctx->client, ctx->config, &(struct policy){0});
	return answer;
}

/* The file gets the settings even if the cluster is out of reach, as before a node's first start. */
static int set_cluster_part(struct command_context *ctx, struct config_change *change,
			    const struct policy *changes, bool may_wait)
{
	const char *saved_note =
		has_part(ctx->config, PART_NODE) ? " (this node's own settings were saved)" : "";
	const int answer = change_policy(ctx, changes, may_wait);

	if (answer == EXIT_CONFIG)
		return fail(answer, "cannot change the cluster's policy: %s%s", ctx->client->error,
			    saved_note);
	if (answer == EXIT_DENIED && cluster_policy_lacks(ctx->client, ctx->config, changes))
		return fail(answer,
			    "cannot change the cluster's policy here; run this command as root on "
			    "a scheduler: %s%s",
			    policy_format(changes).s, saved_note);
	if (client_is_retryable(answer)) {
		const struct policy unkept = cluster_policy_find_unkept(ctx->config, changes);

		if (!policy_is_empty(&unkept))
			return fail_without_director(ctx, change, &unkept, answer, saved_note);
	}
	if (answer != EXIT_OK)
		print_warning("no director has confirmed the change of the policy: %s",
			      ctx->client->error);
	/* UPGRADE_FROM(0.6.0): its node refuses the request, and cannot reload these. */
	const bool cannot_reload = answer == EXIT_USAGE || answer == EXIT_UNAVAILABLE;
	const int code = save_and_apply_part(ctx, change, PART_CLUSTER, cannot_reload);

	if (code != EXIT_OK && answer != EXIT_OK)
		return fail(code, "check with `witan config show` whether the cluster has %s%s",
			    policy_format(changes).s, saved_note);
	if (code != EXIT_OK) {
		print_warning("%s is in force regardless, because the cluster keeps it",
			      policy_format(changes).s);
		return EXIT_OK;
	}
	if (answer == EXIT_USAGE && cluster_policy_is_unsupported(ctx->client, ctx->config))
		print_warning("this node's release has no policy for the cluster, and the upgrade "
			      "keeps only the director's values; set %s on every scheduler",
			      policy_format(changes).s);
	return cluster_policy_await(ctx->client, ctx->config,
				    answer == EXIT_OK ? changes : &(struct policy){0});
}

/* The node's part comes first, because it can be undone, and a shortened history cannot.
 * The wait for a director comes before either, so that Ctrl-C can still cancel both. */
static int set_with_file(struct command_context *ctx, struct config_change *change,
			 const struct policy *changes, bool needs_restart)
{
	if (policy_is_empty(changes))
		return save_and_apply(ctx, change, needs_restart);
	const bool has_waited_in_vain = !cluster_policy_await_director(ctx->client, ctx->config);

	config_change_defer_signals();
	const int code = save_and_apply_part(ctx, change, PART_NODE, needs_restart);

	if (code != EXIT_OK)
		return fail(code, "the cluster's policy was not changed: %s",
			    policy_format(changes).s);
	/* A restart may have brought the director within reach. */
	return set_cluster_part(ctx, change, changes, needs_restart || !has_waited_in_vain);
}

static int run_set(struct command_context *ctx)
{
	const struct config *config = ctx->config;
	const struct policy changes = policy_of_config(config, ORIGIN_FLAG);
	bool has_flag = false, has_node_setting = false, needs_restart = false;
	struct config_change change;
	struct install install;

	for (enum setting_id id = 0; id < SETTING_COUNT; id++) {
		if (config->origin[id] != ORIGIN_FLAG || id == SETTING_config)
			continue;
		has_flag = true;
		has_node_setting |= !policy_includes(id);
		needs_restart |= !(config_setting(id)->flags & RELOAD);
	}
	if (agent_dir_is_selected(config) && has_flag && !has_node_setting)
		return set_without_file(ctx, &changes);
	if (agent_dir_is_selected(config))
		return fail(EXIT_USAGE,
			    "`witan agent` saves no settings of its own; start it again with these "
			    "flags, or name a file with --config");
	if (!has_flag)
		return fail(EXIT_USAGE, "give the settings to save as flags, such as --slots=8");
	if (config->origin[SETTING_role] == ORIGIN_FLAG)
		return fail(EXIT_USAGE, "to change the role, run `witan node leave --wait`, and "
					"then `witan join --role`");
	int code = cluster_policy_prepare(ctx->client, ctx->config, &changes);

	if (code == EXIT_OK)
		code = install_locate(&install, config, NULL);
	if (code == EXIT_OK)
		code = setting_files_check(&install, config);
	if (code != EXIT_OK)
		return code;
	code = config_change_begin(&change, &install);
	if (code == EXIT_OK)
		code = set_with_file(ctx, &change, &changes, needs_restart);
	if (code == EXIT_OK)
		warn_about_shared_settings(config);
	if (code == EXIT_OK && config_change_is_interrupted())
		print_notice("interrupted too late to cancel");
	config_change_end(&change);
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
		.description =
			"Reports the first error, with its file and line. Exits with 78 if "
			"there is one. As root on a scheduler, also checks new values against "
			"the cluster's policy.",
		.examples = {"witan config check", "witan config check --slots=4"},
		.run = run_check,
	},
	{
		.name = "show",
		.summary = "Print every setting and its value",
		.description = "Shows the result of the file, the environment and the flags of "
			       "this command, with the cluster's policy as the running node knows "
			       "it. `-o wide` also "
			       "shows which settings a reload can change.",
		.options = {show_options, output_options},
		.examples = {"witan config show --origin"},
		.run = run_show,
	},
	{
		.name = "set",
		.summary = "Save settings in the configuration file, and apply them",
		.description =
			"Saves the settings given as flags and reloads the local node. If "
			"one of them needs a restart, restarts its systemd unit instead; "
			"running jobs continue. If the node then does not work, restores "
			"the previous settings and exits with 78. It also exits with 78, with the "
			"settings saved, if the node refuses to reload its file. A setting of the "
			"cluster's "
			"policy changes for all nodes, also under `witan agent`.",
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
			"if the node refuses its file, or the director an edit of the policy, and "
			"with 69 "
			"if the node does not answer.",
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
