/* Installs the launcher's trust file. */
#include "cli/setup/launcher_trust.h"

#include <stdio.h>
#include <unistd.h>

#include "cli/base/fail.h"
#include "cli/base/files.h"
#include "cli/setup/key_files.h"
#include "core/os/fd.h"
#include "core/proto/rpc.h"
#include "sched/shared/proto/messages/launcher_protocol.h"

/* The setting that needs the launcher, or NULL. */
static const char *launcher_setting(const struct config *c)
{
	if (c->job_account == JOB_ACCOUNT_SUBMITTER)
		return "job_account = submitter";
	if (c->hook_root)
		return "hook_root = yes";
	if (c->reboot_command[0] != '\0')
		return "reboot_command";
	return c->job_root ? "job_root = yes" : NULL;
}

int launcher_trust_check_mode(const struct config *c, bool is_secure)
{
	if (launcher_setting(c) == NULL || is_secure)
		return EXIT_OK;
	return fail(EXIT_CONFIG,
		    "%s needs secure mode: convert the cluster with `witan secure`, or create one "
		    "without --shared-key",
		    launcher_setting(c));
}

static int read_from_credentials(const struct install *install, const struct config *c,
				 struct launcher_trust *out)
{
	struct credentials credentials = {0};
	int code = key_files_load_credentials_or_report(c, install->data_dir, &credentials);

	if (code == EXIT_OK)
		code = launcher_trust_check_mode(c, trust_is_secure(&credentials.trust));
	memcpy(out->ca_key, credentials.trust.ca_key, sizeof(out->ca_key));
	out->node = id_from_key(credentials.trust.certificate.key);
	credentials_wipe(&credentials);
	return code;
}

int launcher_trust_install(const struct install *install, const struct config *c,
			   const uint8_t *ca_key, bool *changed)
{
	const char *slash = strrchr(install->config_path, '/');
	struct launcher_trust_text old;
	struct launcher_trust trust;
	char path[PATH_MAX + sizeof(LAUNCHER_TRUST_FILE)];

	snprintf(path, sizeof(path), "%.*s" LAUNCHER_TRUST_FILE,
		 slash ? (int)(slash - install->config_path + 1) : 0, install->config_path);
	if (launcher_setting(c) == NULL || (ca_key == NULL && file_exists(path)))
		return EXIT_OK;
	if (geteuid() != 0)
		return fail(EXIT_DENIED, "%s needs root; use sudo", launcher_setting(c));
	const int code = read_from_credentials(install, c, &trust);

	if (code != EXIT_OK)
		return code;
	if (ca_key != NULL)
		memcpy(trust.ca_key, ca_key, sizeof(trust.ca_key));
	const struct launcher_trust_text text = launcher_trust_text(&trust);

	if (read_file_string(path, old.s, sizeof(old.s)) && strcmp(old.s, text.s) == 0)
		return EXIT_OK;
	const enum err err = file_write(path, bytes_str(text.s), 0644, 0);

	if (err != OK)
		return fail_file(path, err);
	if (ca_key == NULL)
		fprintf(stderr,
			"The launcher now trusts the cluster key %.16s. It must be the same on "
			"every "
			"node.\n",
			text.s);
	*changed = true;
	return EXIT_OK;
}
