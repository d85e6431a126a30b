/* `witan init`: create the cluster id and key, mark this data directory as the one that bootstraps
 * the store, and start a scheduler. */
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "cli/base/command.h"
#include "cli/base/files.h"
#include "cli/format/listing_reader.h"
#include "cli/setup/address.h"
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

/* `--cluster NAME`, `--no-start`; the rest is settings. */
static int read_words(int count, char **rest, const char **cluster, bool *start)
{
	for (int i = 0; i < count; i++) {
		if (!strncmp(rest[i], "--cluster=", 10))
			*cluster = rest[i] + 10;
		else if (!strcmp(rest[i], "--cluster") && i + 1 < count)
			*cluster = rest[++i];
		else if (!strcmp(rest[i], "--no-start"))
			*start = false;
		else
			return fail(EXIT_USAGE,
				    "`witan init` takes --cluster NAME and --no-start, not `%s`",
				    rest[i]);
	}
	if (*cluster && !keyring_is_valid_cluster_id(*cluster))
		return fail(EXIT_USAGE,
			    "a cluster's name has 1 to %u bytes, no `/`, and no `.` in front",
			    CLUSTER_ID_MAX_LEN);
	return EXIT_OK;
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
static int create_cluster(const struct config *config, const struct install *install,
			  const char *cluster, struct keyring *keyring)
{
	if (!file_exists(install->keyring_path)) {
		generate_keyring(cluster, keyring);
		return install_create_files(install, keyring, true);
	}
	int code = key_files_load_keyring_or_report(config, install->data_dir, keyring);
	if (code != EXIT_OK)
		return code;
	if (!file_exists(install->founder_path))
		return fail(EXIT_CONFIG,
			    "this machine belongs to cluster \"%s\" already, which was made "
			    "elsewhere",
			    keyring->cluster);
	if (cluster && strcmp(cluster, keyring->cluster) != 0)
		return fail(EXIT_CONFIG, "this machine has made cluster \"%s\" already",
			    keyring->cluster);
	return install_create_files(install, keyring, true);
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
			     "cluster \"%s\" is up, but has no director yet: journalctl -u "
			     "scheduler",
			     keyring->cluster);
		if (code == EXIT_OK &&
		    row_text(buffer_bytes(&status), 0, "director", name, sizeof(name)) &&
		    (code = address_select_or_report(config, &addr)) == EXIT_OK)
			printf("cluster \"%s\" is up, director %s (%s). More machines:  sudo witan "
			       "join %s\n",
			       keyring->cluster, name, addr_ip_text(addr).s, invite);
	} else if (code == EXIT_OK) {
		printf("cluster \"%s\" is made. More machines:  sudo witan join %s\n",
		       keyring->cluster, invite);
	}
	if (code == EXIT_OK && isatty(STDOUT_FILENO))
		fputs("The invite is a secret: who has it can join.\n", stderr);
	buffer_fini(&status);
	sodium_memzero(invite, sizeof(invite));
	return code;
}

int init_command(int argc, char **argv)
{
	static struct config config;
	struct install install;
	struct keyring keyring = {0};
	const char *cluster = NULL;
	char **rest = NULL;
	int count = 0;
	bool start = true, changed = false;
	int code = settings_to_write(&config, "scheduler", argc, argv, &rest, &count);

	if (code == EXIT_OK)
		code = read_words(count, rest, &cluster, &start);
	if (code == EXIT_OK)
		code = install_locate(&install, &config, "scheduler");
	if (code == EXIT_OK)
		code = create_cluster(&config, &install, cluster, &keyring);
	if (code == EXIT_OK)
		code = install_configure(&install, &config, "scheduler", NULL, &changed);
	if (code == EXIT_OK && start)
		code = install_start(&install, &config, "scheduler", changed);
	if (code == EXIT_OK)
		code = print_result(&config, &install, &keyring, start);
	keyring_wipe(&keyring);
	free(rest);
	return code;
}

int invite_command(int argc, char **argv)
{
	static struct config config;
	struct install install;
	struct keyring keyring = {0};
	char invite[INVITE_TEXT_MAX];
	char **rest = NULL;
	int count = 0;
	int code = settings_load(&config, NULL, argc, argv, &rest, &count);

	if (code == EXIT_OK && count > 0)
		code = fail(EXIT_USAGE, "`witan invite` takes no `%s`", rest[0]);
	if (code == EXIT_OK)
		code = install_locate(&install, &config, NULL);
	if (code == EXIT_OK)
		code = key_files_load_keyring_or_report(&config, install.data_dir, &keyring);
	if (code == EXIT_OK)
		code = install_format_invite(&config, &keyring, invite);
	if (code == EXIT_OK)
		puts(invite);
	keyring_wipe(&keyring);
	free(rest);
	return code;
}
