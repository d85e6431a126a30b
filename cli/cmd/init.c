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
#include "core/base/limits.h"
#include "core/base/must.h"
#include "core/proto/invite.h"
#include "core/proto/rpc.h"

#define DIRECTOR_WAIT_MS 20000

static void generate_cluster_name(char out[CLUSTER_ID_MAX_LEN + 1])
{
	char host[NAME_MAX_LEN + 1] = "";

	if (gethostname(host, sizeof(host) - 1) != 0 || !host[0])
		strcpy(host, "witan");
	host[strcspn(host, ".")] = '\0';
	snprintf(out, CLUSTER_ID_MAX_LEN + 1, "%.48s-%04x", host, randombytes_uniform(0x10000));
}

static void generate_keyring(const char *cluster, struct keyring *keyring)
{
	char generated[CLUSTER_ID_MAX_LEN + 1];
	uint8_t secret[32];

	generate_cluster_name(generated);
	randombytes_buf(secret, sizeof(secret));
	enum err err = keyring_init(keyring, cluster ? cluster : generated, secret);
	must(err == OK);
	sodium_memzero(secret, sizeof(secret));
}

/* Idempotent: an existing keyring is kept. */
static int choose_keyring(const struct config *config, const struct install *install,
			  const char *cluster, struct keyring *keyring)
{
	if (!file_exists(install->keyring_path)) {
		generate_keyring(cluster, keyring);
		return EXIT_OK;
	}
	int code = key_files_load_keyring_or_report(config, install->data_dir, keyring);
	if (code != EXIT_OK)
		return code;
	if (!file_exists(install->founder_path))
		return fail(EXIT_CONFIG,
			    "this machine already belongs to cluster \"%s\", which was created on "
			    "another machine",
			    keyring->cluster);
	if (cluster && strcmp(cluster, keyring->cluster) != 0)
		return fail(EXIT_CONFIG, "this machine has already created cluster \"%s\"",
			    keyring->cluster);
	return EXIT_OK;
}

static bool has_director(void *context, struct bytes status)
{
	char name[NAME_MAX_LEN + 1];

	(void)context;
	return row_text(status, 0, "director", name, sizeof(name)) && name[0];
}

static int print_result(const struct config *config, const struct install *install,
			const struct keyring *keyring, bool started)
{
	char invite[INVITE_TEXT_MAX], name[NAME_MAX_LEN + 1] = "";
	struct buffer status;
	struct addr addr;
	int code = install_format_invite(config, keyring, invite);

	buffer_init(&status, FRAME_MAX);
	if (code == EXIT_OK && started && install->has_systemd) {
		code = install_wait_for_status(config, has_director, NULL, DIRECTOR_WAIT_MS,
					       &status);
		if (code == EXIT_TIMEOUT)
			fail(code,
			     "cluster \"%s\" is up, but has no director yet; see `journalctl -u "
			     "scheduler`",
			     keyring->cluster);
		if (code == EXIT_OK &&
		    row_text(buffer_bytes(&status), 0, "director", name, sizeof(name)) &&
		    (code = address_select_or_report(config, &addr)) == EXIT_OK)
			printf("cluster \"%s\" is up, director %s (%s). More machines:  sudo witan "
			       "join %s\n",
			       keyring->cluster, name, addr_ip_text(addr).s, invite);
	} else if (code == EXIT_OK) {
		printf("cluster \"%s\" created. More machines:  sudo witan join %s\n",
		       keyring->cluster, invite);
	}
	if (code == EXIT_OK && isatty(STDOUT_FILENO))
		fputs("The invite is a secret: anyone who has it can join.\n", stderr);
	buffer_fini(&status);
	sodium_memzero(invite, sizeof(invite));
	return code;
}

static int run_init(struct command_context *ctx)
{
	const struct config *config = ctx->config;
	const char *role = ctx->line->root->role;
	const char *cluster = option_value(ctx->line, "--cluster");
	const bool start = !option_is_set(ctx->line, "--no-start");
	struct keyring keyring = {0};
	struct install install;
	bool changed = false;

	if (cluster && !keyring_is_valid_cluster_id(cluster))
		return fail(EXIT_USAGE,
			    "--cluster must be 1 to %u bytes long, without `/` or a leading `.`",
			    CLUSTER_ID_MAX_LEN);
	int code = install_locate(&install, config, role);
	if (code == EXIT_OK)
		code = choose_keyring(config, &install, cluster, &keyring);
	if (code == EXIT_OK && start)
		code = database_setup_prepare(config, &keyring, DATABASE_SETUP_CREATE);
	if (code == EXIT_OK)
		code = install_create_files(&install, &keyring, true);
	if (code == EXIT_OK)
		code = install_configure(&install, config, role, NULL, &changed);
	if (code == EXIT_OK && start)
		code = install_start(&install, config, role, changed);
	if (code == EXIT_OK)
		code = print_result(config, &install, &keyring, start);
	keyring_wipe(&keyring);
	return code;
}

static const struct command_option options[] = {
	{.name = "--cluster",
	 .value = "NAME",
	 .help = "Name of the cluster (default: the host name and a random suffix)"},
	{.name = "--no-start",
	 .help = "Write the keys and configuration, but do not start the node"},
	{0},
};

const struct command init_command = {
	.name = "init",
	.summary = "Create a cluster with this machine as its first scheduler",
	.description =
		"Generates the cluster key, starts scheduler.service and prints the invite for "
		"`witan join`. The invite is a secret. Settings given as flags are saved in the "
		"configuration file. Running it again keeps the existing cluster.\n"
		"With an external store, first checks the database and creates a missing DynamoDB "
		"table, unless --no-start is given.",
	.options = {options},
	.examples = {"sudo witan init --cluster production"},
	.settings = SETTINGS_SETUP,
	.role = "scheduler",
	.run = run_init,
};
