/* Retries enrolment before the event loop exists. */
#include "cli/setup/unattended.h"

#include <poll.h>
#include <signal.h>
#include <sodium.h>
#include <string.h>
#include <unistd.h>

#include "cli/base/fail.h"
#include "cli/client/local.h"
#include "cli/setup/address_wait.h"
#include "cli/setup/enrol.h"
#include "cli/setup/invite_text.h"
#include "cli/setup/key_files.h"
#include "core/base/backoff.h"

#define RETRY_MIN_MS 200u
#define RETRY_MAX_MS 5000u

static void exit_on_signal(int signum)
{
	(void)signum;
	_exit(EXIT_OK);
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
	const char *wrong_role = invite_check_role(invite->roles, (uint8_t)config->role);

	return wrong_role ? fail_into(error, EXIT_DENIED, "%s", wrong_role) : EXIT_OK;
}

/* Reads the file each time, because it may have been replaced. */
static int attempt(struct enrol *e, const struct identity *identity, struct credentials *out)
{
	struct invite invite;
	int code = load_invite(e->config, &invite, e->error);

	e->invite = &invite;
	if (code == EXIT_OK)
		code = enrol_find_scheduler(e);
	if (code == EXIT_OK)
		code = enrol_request(e, identity, (uint8_t)e->config->role, out);
	e->invite = NULL;
	sodium_memzero(&invite, sizeof(invite));
	return code;
}

int unattended_enrol(const struct config *config, const char *data_dir,
		     const struct identity *identity, struct addr local_addr, struct log_queue *log)
{
	struct enrol e = {.config = config, .local_addr = local_addr};
	struct credentials credentials;
	char reported[WAIT_STATUS_MAX] = "";
	uint32_t pause_ms = RETRY_MIN_MS;
	int code;

	(void)signal(SIGTERM, exit_on_signal);
	(void)signal(SIGINT, exit_on_signal);
	while (client_is_retryable(code = attempt(&e, identity, &credentials))) {
		wait_report(log, "to enrol", e.error, reported);
		(void)poll(NULL, 0, (int)(pause_ms / 2 + randombytes_uniform(pause_ms / 2)));
		pause_ms = backoff_next(pause_ms, RETRY_MIN_MS, RETRY_MAX_MS);
	}
	(void)signal(SIGTERM, SIG_DFL);
	(void)signal(SIGINT, SIG_DFL);
	code = code == EXIT_OK ? key_files_write_credentials(data_dir, &credentials)
			       : fail(code, "cannot enrol: %s", e.error);
	credentials_wipe(&credentials);
	return code;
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
