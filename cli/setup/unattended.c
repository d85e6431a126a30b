/* Retries enrolment before the event loop exists. */
#include "cli/setup/unattended.h"

#include <limits.h>
#include <signal.h>
#include <sodium.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "cli/base/fail.h"
#include "cli/base/files.h"
#include "cli/base/retry.h"
#include "cli/client/local.h"
#include "cli/setup/address_wait.h"
#include "cli/setup/enrol.h"
#include "cli/setup/invite_text.h"
#include "cli/setup/key_files.h"

static void exit_on_signal(int signum)
{
	(void)signum;
	_exit(EXIT_OK);
}

static void keyring_path(const char *data_dir, char out[PATH_MAX])
{
	snprintf(out, PATH_MAX, "%s/keyring", data_dir);
}

static int load_invite(const struct config *config, struct invite *invite,
		       char error[CONFIG_ERROR_MAX])
{
	const int code = invite_text_load(config->invite_file, invite, error);

	if (code != EXIT_OK)
		return code;
	if (config->cluster_id[0] && strcmp(config->cluster_id, invite->ring.cluster) != 0)
		return fail_into(error, EXIT_CONFIG,
				 "cluster_id is %s, but the invite is for cluster %s",
				 config->cluster_id, invite->ring.cluster);
	if (!invite->is_secure)
		return EXIT_OK;
	const char *wrong_role = invite_check_role(invite->roles, (uint8_t)config->role);

	return wrong_role ? fail_into(error, EXIT_DENIED, "%s", wrong_role) : EXIT_OK;
}

/* A shared-key invite is the key, so no contact is needed. A keyring that exists is never replaced. */
static int adopt_shared_key(const struct config *config, const char *data_dir,
			    const struct keyring *ring, char error[CONFIG_ERROR_MAX])
{
	struct credentials existing;
	char path[PATH_MAX];
	const char *fix;
	int code = key_files_load_credentials(config, data_dir, &existing, error, &fix);

	keyring_path(data_dir, path);
	if (code != EXIT_OK && !file_exists(path)) {
		code = key_files_write_private_keyring(path, ring);
		snprintf(error, CONFIG_ERROR_MAX, "cannot save the cluster key");
	} else if (code == EXIT_OK && (strcmp(existing.keyring.cluster, ring->cluster) != 0 ||
				       !keyring_find(&existing.keyring, ring->keys[0].id))) {
		code = fail_into(
			error, EXIT_CONFIG,
			"this machine has a keyring for cluster \"%s\", but invite_file %s "
			"has another key; remove the one that is out of date",
			existing.keyring.cluster, config->invite_file);
	}
	credentials_wipe(&existing);
	return code;
}

static int enrol_with_scheduler(struct contact_search *search, const char *data_dir,
				const struct identity *identity)
{
	struct enrol e = {.search = search};
	struct credentials credentials;

	if (!enrol_find_scheduler(&e, CONTACT_DISCOVERY_MS))
		return EXIT_UNAVAILABLE;
	int code = enrol_request(&e, identity, (uint8_t)search->config->role, &credentials);

	if (code == EXIT_OK) {
		code = key_files_write_credentials(data_dir, &credentials);
		contact_set_error(search, "cannot save the credentials");
	}
	credentials_wipe(&credentials);
	return code;
}

/* Reads the file each time, because it may have been replaced. */
static int attempt(struct contact_search *search, const char *data_dir,
		   const struct identity *identity)
{
	char path[PATH_MAX];
	struct invite invite;
	int code = load_invite(search->config, &invite, search->error);

	keyring_path(data_dir, path);
	search->invite = &invite;
	if (code == EXIT_UNAVAILABLE && file_exists(path))
		code = EXIT_OK; /* the node has used a shared-key invite, and needs it no longer */
	else if (code == EXIT_OK && invite.is_secure)
		code = enrol_with_scheduler(search, data_dir, identity);
	else if (code == EXIT_OK)
		code = adopt_shared_key(search->config, data_dir, &invite.ring, search->error);
	search->invite = NULL;
	sodium_memzero(&invite, sizeof(invite));
	return code;
}

int unattended_enrol(const struct config *config, const char *data_dir,
		     const struct identity *identity, struct addr local_addr, struct log_queue *log)
{
	struct contact_search search = {.config = config, .fixed_addr = local_addr};
	char reported[WAIT_STATUS_MAX] = "";
	struct retry retry = retry_forever(RETRY_COSTLY);
	int code;

	(void)signal(SIGTERM, exit_on_signal);
	(void)signal(SIGINT, exit_on_signal);
	while (client_is_retryable(code = attempt(&search, data_dir, identity))) {
		wait_report(log, "to enrol", search.error, reported);
		(void)retry_wait(&retry);
	}
	(void)signal(SIGTERM, SIG_DFL);
	(void)signal(SIGINT, SIG_DFL);
	return code == EXIT_OK ? code : fail(code, "cannot enrol: %s", search.error);
}

void unattended_default_seeds(struct config *config)
{
	char error[CONFIG_ERROR_MAX];
	struct invite invite;

	if (config->invite_file[0] && config->origin[SETTING_discovery] == ORIGIN_DEFAULT &&
	    config_discovery(config) == config->discovery &&
	    invite_text_load(config->invite_file, &invite, error) == EXIT_OK)
		(void)!config_set(config, "seeds", invite.address, ORIGIN_FILE, error);
	sodium_memzero(&invite, sizeof(invite));
}
