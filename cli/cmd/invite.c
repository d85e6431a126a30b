/* `witan invite`: create, list and revoke the invites for `witan join`. */
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "cli/base/settings.h"
#include "cli/client/arguments.h"
#include "cli/cmd/access_common.h"
#include "cli/cmd/accounts.h"
#include "cli/cmd/commands.h"
#include "cli/setup/install.h"
#include "cli/setup/invite_text.h"
#include "cli/setup/key_files.h"
#include "core/base/must.h"
#include "core/base/text.h"
#include "core/proto/enrol_info.h"
#include "sched/shared/api/invites.h"

#define DEFAULT_TTL_S 3600u
/* With this node's, enough addresses for the invite to outlive a scheduler. */
#define OTHER_ADDRESSES_MAX 2u

static int fail_shared_key(void)
{
	return fail(EXIT_USAGE, "in shared-key mode the invite is the cluster key, so it cannot be "
				"limited, listed or revoked; `witan secure` converts the cluster");
}

/* Start an invite to this machine's cluster. */
static int load_cluster(const struct config *config, struct invite *invite)
{
	struct credentials credentials;
	struct install install;
	int code = install_locate(&install, config, NULL);

	*invite = (struct invite){0};
	if (code == EXIT_OK)
		code = key_files_load_credentials_or_report(config, install.data_dir, &credentials);
	if (code != EXIT_OK)
		return code;
	if (!trust_has_ca(&credentials.trust))
		invite->ring = credentials.keyring;
	else if (credentials_has_ca_secret(&credentials))
		invite_init_secure(invite, credentials.keyring.cluster, credentials.trust.ca_key,
				   ROLE_WORKER);
	else
		code = fail(EXIT_DENIED,
			    "this node cannot manage invites; run this on a scheduler");
	credentials_wipe(&credentials);
	return code;
}

static int require_secure(const struct config *config)
{
	struct invite invite;
	const int code = load_cluster(config, &invite);

	keyring_wipe(&invite.ring);
	return code == EXIT_OK && !invite.is_secure ? fail_shared_key() : code;
}

/* --- create --- */

/* --role was parsed as this node's setting, which selects the data directory and the socket. Here
 * it means the invited node, so load the settings again without it. */
static int take_role_flag(struct command_context *ctx, uint8_t *role)
{
	char error[CONFIG_ERROR_MAX];
	int count = 0;

	if (ctx->config->origin[SETTING_role] != ORIGIN_FLAG)
		return EXIT_OK;
	*role = ctx->config->role & ROLE_SCHEDULER ? ROLE_SCHEDULER : (uint8_t)ctx->config->role;
	char **words = must_calloc((size_t)ctx->argc + 1, sizeof(*words));

	for (int i = 0; i < ctx->argc; i++)
		if (!strcmp(ctx->argv[i], "--role"))
			i++;
		else if (!text_has_prefix(ctx->argv[i], "--role="))
			words[count++] = ctx->argv[i];
	const bool loaded = settings_reload(ctx->config, ctx->line->root, count, words, error);

	free(words);
	return loaded ? EXIT_OK : fail(EXIT_CONFIG, "%s", error);
}

static int parse_limits(const char *uses, const char *ttl, struct invite_request *request)
{
	uint64_t ttl_us = DEFAULT_TTL_S * SECOND_US;

	request->uses = 1;
	if (uses && !strcmp(uses, "unlimited"))
		request->uses = 0;
	else if (uses && (text_to_u32(uses, &request->uses) != OK || request->uses == 0 ||
			  request->uses > INVITE_USES_MAX))
		return fail(EXIT_USAGE, "--uses: expected a number from 1 to %u, or unlimited",
			    INVITE_USES_MAX);
	if (ttl && !strcmp(ttl, "unlimited"))
		ttl_us = 0;
	else if (ttl && (text_to_duration(ttl, &ttl_us) != OK || ttl_us < SECOND_US ||
			 ttl_us / SECOND_US > INVITE_TTL_MAX_S))
		return fail(
			EXIT_USAGE,
			"--ttl: expected a duration from 1s to 3650d, such as 12h, or unlimited");
	request->ttl_s = (uint32_t)(ttl_us / SECOND_US);
	return EXIT_OK;
}

static int add_label(void *target, const char *value)
{
	struct invite_request *request = target;
	const size_t len = strlen(request->labels), room = sizeof(request->labels) - len;

	if (!option_is_pair(value) || strchr(value, ','))
		return fail(EXIT_USAGE, "--certify-label takes one KEY=VALUE, not `%s`", value);
	if ((size_t)snprintf(request->labels + len, room, "%s%s", len ? "," : "", value) >= room)
		return fail(EXIT_USAGE,
			    "--certify-label: the labels are longer than %u bytes in all",
			    CERTIFIED_LABELS_MAX_LEN);
	const char *error = certified_labels_validate(request->labels);

	return error ? fail(EXIT_USAGE, "--certify-label %s: %s", value, error) : EXIT_OK;
}

static void add_other_schedulers(struct client *client, struct invite *invite)
{
	struct enrol_info info;
	struct bytes body;

	if (client_call(client, RPC_ENROL_INFO, id_none, RPC_NO_ARGUMENTS, FORWARD_TIMEOUT_MS,
			&body) != EXIT_OK ||
	    enrol_info_decode(body, &info) != OK)
		return;
	for (uint32_t i = 0; i < info.addr_count && i < OTHER_ADDRESSES_MAX; i++)
		invite_add_address(invite, info.addrs[i]);
}

static void describe(const struct invite_request *request, uint8_t roles)
{
	char uses[16] = "unlimited";

	if (request->uses)
		snprintf(uses, sizeof(uses), "%u", request->uses);
	fprintf(stderr,
		"Invite %s: role %s, uses %s, ttl %s%s%s. On the new machine, run `sudo witan join "
		"-` "
		"and paste:\n",
		invite_id_of(&request->hash).s, invite_roles_name(roles), uses,
		request->ttl_s ? text_duration(request->ttl_s * SECOND_US).s : "unlimited",
		request->labels[0] ? ", certifies " : "", request->labels);
}

static int register_invite(struct command_context *ctx, struct invite_request *request,
			   struct invite *invite)
{
	randombytes_buf(invite->secret, sizeof(invite->secret));
	request->hash = invite_hash_of(invite->secret);
	invite->roles = request->roles = request->roles ? request->roles : ROLE_WORKER;
	if (request->labels[0] || request->login_users.len > 0)
		request->roles |= INVITE_HAS_LABELS;
	const int code = access_call_encoded(ctx, RPC_INVITE_CREATE,
					     ARGUMENTS(invite_request_encode, request));

	if (code != EXIT_OK)
		return code;
	add_other_schedulers(ctx->client, invite);
	if (isatty(STDOUT_FILENO))
		describe(request, invite->roles);
	return EXIT_OK;
}

static int run_create(struct command_context *ctx)
{
	const char *uses = option_value(ctx->line, "--uses");
	const char *ttl = option_value(ctx->line, "--ttl");
	struct invite_request request = {0};
	struct invite invite = {0};
	char text[INVITE_TEXT_MAX];
	const char *login_users = option_value(ctx->line, "--login-users");
	AUTO_BUFFER users = {0};
	int code = accounts_parse(ctx, login_users ? login_users : "", &users);

	request.login_users = buffer_bytes(&users);
	if (code == EXIT_OK)
		code = parse_limits(uses, ttl, &request);
	if (code == EXIT_OK)
		code = options_apply(ctx->line, &request);
	if (code == EXIT_OK)
		code = take_role_flag(ctx, &request.roles);
	if (code == EXIT_OK)
		code = load_cluster(ctx->config, &invite);
	if (code == EXIT_OK)
		code = install_add_own_address(ctx->config, &invite);
	if (code == EXIT_OK && invite.is_secure)
		code = register_invite(ctx, &request, &invite);
	else if (code == EXIT_OK && request.labels[0])
		code = fail(EXIT_USAGE,
			    "--certify-label needs secure mode, because with a shared key any node "
			    "can act as an admin; `witan secure` converts the cluster");
	else if (code == EXIT_OK && login_users)
		code = fail(EXIT_USAGE, "--login-users needs secure mode; with a shared key, every "
					"node already acts for all its users");
	else if (code == EXIT_OK && (uses || ttl))
		code = fail_shared_key();
	else if (code == EXIT_OK && request.roles)
		fputs("warning: in shared-key mode an invite grants every role\n", stderr);
	if (code == EXIT_OK) {
		must_ok(invite_format(&invite, text));
		puts(text);
	}
	sodium_memzero(&invite, sizeof(invite));
	sodium_memzero(text, sizeof(text));
	return code;
}

/* --- list and revoke --- */

static int run_list(struct command_context *ctx)
{
	const int code = require_secure(ctx->config);

	return code == EXIT_OK ? command_show_listing(ctx, RPC_INVITES, RPC_NO_ARGUMENTS) : code;
}

static int run_revoke(struct command_context *ctx)
{
	const char *name = ctx->line->arguments[0];
	const int code = require_secure(ctx->config);
	struct invite_request request = {0};
	char error[CONFIG_ERROR_MAX];
	struct invite invite;

	if (code != EXIT_OK)
		return code;
	if (strlen(name) <= INVITE_ID_LEN) {
		snprintf(request.id.s, sizeof(request.id.s), "%s", name);
	} else if (invite_text_parse(bytes_str(name), &invite, error) == EXIT_OK &&
		   invite.is_secure) {
		request.hash = invite_hash_of(invite.secret);
		request.id = invite_id_of(&request.hash);
	} else {
		return fail(EXIT_USAGE,
			    "expected an id from `witan invite list`, or a wi2- invite");
	}
	return access_call_encoded(ctx, RPC_INVITE_REVOKE,
				   ARGUMENTS(invite_request_encode, &request));
}

static const struct command_option create_options[] = {
	{.name = "--role",
	 .value = "ROLE",
	 .help = "Role of the invited machine (default: worker)",
	 .choices = (const char *const[]){"worker", "scheduler", "member", NULL}},
	{.name = "--uses",
	 .global = true,
	 .value = "N",
	 .help = "Admit this many machines, or unlimited (default: 1)"},
	{.name = "--ttl",
	 .global = true,
	 .value = "DURATION",
	 .help = "Expire after this time, or unlimited (default: 1h)"},
	{.name = "--certify-label",
	 .global = true,
	 .value = "KEY=VALUE",
	 .help = "Give each machine this label, for --on certified:KEY:VALUE",
	 .max_count = UNLIMITED,
	 .set = add_label},
	{.name = "--login-users",
	 .global = true,
	 .value = "USERS",
	 .help = "Let each machine act for these local users, separated by commas"},
	{0},
};

static const struct command_option wait_options[] = {NO_WAIT_OPTION, {0}};

static const struct command subcommands[] = {
	{
		.name = "create",
		.summary = "Create an invite and print it (the default)",
		.options = {create_options, wait_options},
		.examples = {"sudo witan invite create --role scheduler"},
		.run = run_create,
	},
	{
		.name = "list",
		.summary = "List the invites that have not expired or been revoked",
		.options = {output_options, wait_options},
		.examples = {"sudo witan invite list"},
		.run = run_list,
	},
	{
		.name = "revoke",
		.summary = "Revoke an invite",
		.description = "Nodes that have used it stay members; see `witan node revoke`.",
		.arguments = {{.name = "ID", .help = "Id from the list, or the invite itself"}},
		.options = {wait_options},
		.examples = {"sudo witan invite revoke 3f9a1c07b2e4"},
		.run = run_revoke,
	},
	{0},
};

const struct command invite_command = {
	.name = "invite",
	.summary = "Print an invite for adding another machine",
	.description =
		"Keep the invite secret: anyone who has it can join. In a secure cluster, run this "
		"on a scheduler; the invite is limited to a role, a number of uses and a lifetime. "
		"In shared-key mode it contains the cluster key, and has no limits.",
	.options = {create_options, wait_options},
	.examples = {"sudo witan invite",
		     "sudo witan invite --role worker --uses unlimited --ttl 90d",
		     "sudo witan invite --certify-label tier=payments"},
	.settings = SETTINGS_NODE,
	.scope = SCOPE_LOCAL,
	.subcommands = subcommands,
	.run = run_create,
};
