/* `witan init`: create the cluster id and key, mark this data directory as the one that bootstraps
 * the store, and start a scheduler. */
#include <sodium.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "cli/base/files.h"
#include "cli/cmd/commands.h"
#include "cli/cmd/common.h"
#include "cli/format/listing_reader.h"
#include "cli/setup/address.h"
#include "cli/setup/database_setup.h"
#include "cli/setup/install.h"
#include "cli/setup/key_files.h"
#include "cli/setup/launcher_trust.h"
#include "core/base/limits.h"
#include "core/base/must.h"
#include "core/os/clock.h"
#include "core/proto/invite.h"
#include "core/proto/node_columns.h"
#include "core/proto/rpc.h"

#define DIRECTOR_WAIT_MS 20000

static int check_database(const struct command_context *ctx, const struct keyring *keyring)
{
	if (option_is_set(ctx->line, "--no-start"))
		return EXIT_OK;
	return database_setup_prepare(ctx->config, keyring, DATABASE_SETUP_CREATE);
}

/* New credentials would take precedence over the keyring of the node that uses the directory, also
 * if that keyring is beside another configuration file. */
static int check_data_dir_unused(const struct install *install)
{
	static const char *const signs_of_use[] = {"keyring", "node/boot"};
	char path[PATH_MAX + NAME_MAX];

	for (size_t i = 0; i < sizeof(signs_of_use) / sizeof(*signs_of_use); i++) {
		snprintf(path, sizeof(path), "%s/%s", install->data_dir, signs_of_use[i]);
		if (file_exists(path))
			return fail(
				EXIT_CONFIG,
				"%s belongs to a node of an existing cluster; to create a new "
				"cluster, choose another --data_dir, or stop that node and move "
				"the directory away",
				install->data_dir);
	}
	return EXIT_OK;
}

static int install_new_credentials(const struct install *install, const struct keyring *keyring,
				   struct credentials *out)
{
	struct identity identity = {0};
	int code = install_create_identity(install, &identity);

	if (code == EXIT_OK) {
		must_ok(credentials_create(out, keyring->cluster, keyring->keys[0].secret,
					   identity.public_key, clock_wall_us() / 1000000));
		code = install_save_credentials(install, out, true);
	}
	identity_wipe(&identity);
	return code;
}

/* Writes nothing until the database has been checked. */
static int create_cluster(const struct command_context *ctx, const struct install *install,
			  struct credentials *out)
{
	struct keyring keyring;

	key_files_generate_keyring(option_value(ctx->line, "--cluster"), &keyring);
	int code = check_database(ctx, &keyring);

	if (code == EXIT_OK && option_is_set(ctx->line, "--shared-key")) {
		credentials_from_keyring(out, &keyring);
		code = install_create_files(install, &keyring, true);
	} else if (code == EXIT_OK) {
		code = install_new_credentials(install, &keyring, out);
	}
	keyring_wipe(&keyring);
	return code;
}

static int check_existing(const struct command_context *ctx, const struct install *install,
			  const struct credentials *existing)
{
	const char *cluster = option_value(ctx->line, "--cluster");
	const char *name = existing->keyring.cluster;
	const bool is_secure = trust_has_ca(&existing->trust);

	if (!file_exists(install->founder_path))
		return fail(EXIT_CONFIG,
			    "this machine already belongs to cluster \"%s\", which was created on "
			    "another machine or with another data_dir",
			    name);
	if (cluster && strcmp(cluster, name) != 0)
		return fail(EXIT_CONFIG, "this machine has already created cluster \"%s\"", name);
	if (!is_secure && option_is_set(ctx->line, "--secure"))
		return fail(EXIT_CONFIG,
			    "this machine has already created cluster \"%s\" in shared-key mode; "
			    "`witan secure` converts it",
			    name);
	if (is_secure && option_is_set(ctx->line, "--shared-key"))
		return fail(EXIT_CONFIG,
			    "this machine's cluster \"%s\" is in secure mode, which is permanent; "
			    "leave out --shared-key",
			    name);
	return EXIT_OK;
}

/* Running the command again keeps the cluster and its mode, if it is the one asked for. */
static int keep_cluster(const struct command_context *ctx, const struct install *install,
			const char *data_dir, struct credentials *out)
{
	int code = key_files_load_credentials_or_report(ctx->config, data_dir, out);

	if (code == EXIT_OK)
		code = check_existing(ctx, install, out);
	if (code == EXIT_OK)
		code = check_database(ctx, &out->keyring);
	if (code == EXIT_OK && !trust_has_ca(&out->trust))
		code = install_create_files(install, &out->keyring, true);
	return code;
}

/* Stores the director's name in `context`. */
static bool has_director(void *context, struct bytes status)
{
	char *name = context;

	return row_text(status, 0, status_columns[STATUS_DIRECTOR].name, name, NAME_MAX_LEN + 1) &&
	       name[0];
}

static int print_cluster(const struct config *config, const char *cluster, bool started,
			 bool is_new)
{
	char name[NAME_MAX_LEN + 1] = "";
	struct addr addr;

	if (!started) {
		printf("cluster \"%s\" %s. ", cluster, is_new ? "created" : "already exists");
		return EXIT_OK;
	}
	int code = install_wait_for_status(config, has_director, name, DIRECTOR_WAIT_MS);

	if (code == EXIT_TIMEOUT)
		fail(code,
		     "cluster \"%s\" is up, but has no director yet; see `journalctl -u scheduler`",
		     cluster);
	if (code == EXIT_OK)
		code = address_select_or_report(config, &addr);
	if (code == EXIT_OK)
		printf("cluster \"%s\" is up, director %s (%s). ", cluster, name,
		       addr_ip_text(addr).s);
	return code;
}

static void make_invite(const struct credentials *credentials, struct invite *out)
{
	struct identity ca;

	*out = (struct invite){.ring = credentials->keyring};
	if (!trust_has_ca(&credentials->trust))
		return;
	invite_init_secure(out, credentials->keyring.cluster, credentials->trust.ca_key,
			   INVITE_ANY_ROLE);
	identity_from_seed(&ca, credentials->ca_secret);
	invite_first_secret(&ca, out->secret);
	identity_wipe(&ca);
}

static void print_invite(const struct invite *invite)
{
	char text[INVITE_TEXT_MAX];

	must_ok(invite_format(invite, text));
	printf("On more machines, %srun `sudo witan join -` and paste:\n%s\n",
	       invite->is_secure ? "within an hour, " : "", text);
	if (isatty(STDOUT_FILENO))
		fputs("The invite is a secret: anyone who has it can join.\n", stderr);
	sodium_memzero(text, sizeof(text));
}

static int print_result(const struct config *config, const struct credentials *credentials,
			bool started, bool is_new)
{
	struct invite invite;

	make_invite(credentials, &invite);
	int code = install_add_own_address(config, &invite);

	if (code == EXIT_OK)
		code = print_cluster(config, credentials->keyring.cluster, started, is_new);
	if (code == EXIT_OK && invite.is_secure && !is_new) /* the first invite may have expired */
		puts("To add a machine, run `sudo witan invite`, or `sudo witan invite --role "
		     "scheduler`.");
	else if (code == EXIT_OK)
		print_invite(&invite);
	sodium_memzero(&invite, sizeof(invite));
	return code;
}

/* A later step reports the lack of an address. */
static int check_port(const struct install *install, const struct config *config, bool start)
{
	char unused[PRIVATE_ADDRESS_TEXT_MAX];
	struct addr addr;

	return address_select(config, &addr, unused) == OK
		       ? install_check_port(install, addr, start)
		       : EXIT_OK;
}

static int run_init(struct command_context *ctx)
{
	const struct config *config = ctx->config;
	const char *role = ctx->line->root->role;
	const char *cluster = option_value(ctx->line, "--cluster");
	const bool start = !option_is_set(ctx->line, "--no-start");
	const bool shared_key = option_is_set(ctx->line, "--shared-key");
	struct credentials credentials = {0};
	struct install install;
	bool changed = false, trust_changed = false;

	if (shared_key && option_is_set(ctx->line, "--secure"))
		return fail(EXIT_USAGE, "give either --secure or --shared-key");
	if (key_files_check_cluster_name(cluster) != EXIT_OK)
		return EXIT_USAGE;
	int code = install_locate(&install, config, role);
	if (code != EXIT_OK)
		return code;
	const char *existing_dir = install_find_membership(&install, config);

	key_files_forbid_core_dumps();
	code = launcher_trust_check_mode(config, existing_dir || !shared_key);
	if (code == EXIT_OK && !existing_dir)
		code = check_data_dir_unused(&install);
	if (code == EXIT_OK && !existing_dir)
		code = check_port(&install, config, start);
	if (code == EXIT_OK)
		code = existing_dir ? keep_cluster(ctx, &install, existing_dir, &credentials)
				    : create_cluster(ctx, &install, &credentials);
	if (code == EXIT_OK)
		code = launcher_trust_install(&install, config,
					      existing_dir ? NULL : credentials.trust.ca_key,
					      &trust_changed);
	if (code == EXIT_OK)
		code = install_configure(&install, config, role, &changed);
	if (code == EXIT_OK)
		code = install_disable_former_role(&install, role);
	if (code == EXIT_OK && start)
		code = install_start(&install, config, role, changed || trust_changed);
	if (code == EXIT_OK)
		code = print_result(config, &credentials, start && install.has_systemd,
				    !existing_dir);
	credentials_wipe(&credentials);
	return code;
}

static const struct command_option options[] = {
	{.name = "--cluster",
	 .value = "NAME",
	 .help = "Name of the cluster (default: the host name and a random suffix)"},
	{.name = "--no-start",
	 .help = "Write the keys and configuration, but do not start the node"},
	{.name = "--secure", .help = "Use node certificates and limited invites (the default)"},
	{.name = "--shared-key", .help = "Give all nodes one permanent key that grants every role"},
	{0},
};

const struct command init_command = {
	.name = "init",
	.summary = "Create a cluster with this machine as its first scheduler",
	.description =
		"Creates a secure cluster, starts scheduler.service and prints the invite for "
		"`witan join` as its last line. The invite is a secret. Settings given as flags "
		"are saved in the configuration file. Running it again keeps the existing cluster "
		"and its mode.\n"
		"To try a cluster without root or a service, use `witan agent`.\n"
		"With an external store, first checks the database and creates a missing DynamoDB "
		"table, unless --no-start is given.",
	.options = {options},
	.examples = {"sudo witan init --cluster production"},
	.settings = SETTINGS_SETUP,
	.role = "scheduler",
	.run = run_init,
};
