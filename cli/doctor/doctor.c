/* Runs doctor's checks in order, from this machine outwards. */
#include "cli/doctor/doctor.h"

#include <stdio.h>
#include <unistd.h>

#include "cli/base/fail.h"
#include "cli/doctor/internal.h"
#include "cli/doctor/node_settings.h"
#include "core/proto/node_info.h"

static void check_machine(struct doctor *d)
{
	doctor_check_security(d);
	doctor_check_local(d);
	doctor_check_store_files(d);
	doctor_check_https(d);
	doctor_check_database(d);
	if (d->has_ring && !addr_is_none(d->local_addr)) {
		doctor_check_discovery(d);
		doctor_check_peers(d);
		doctor_report_discovery_errors(d);
	} else {
		finding_skipped(&d->findings, "other nodes",
				"needs a cluster key and a private address");
	}
}

static void run_checks(struct doctor *d)
{
	buffer_init(&d->director_status, FRAME_MAX);
	buffer_init(&d->reported, FRAME_MAX);
	if (!doctor_check_named_node(d))
		check_machine(d);
	if (d->node_responds && d->client.release.refusal[0]) {
		finding_skipped(&d->findings, "director", "the running node is too old to ask");
	} else {
		if (d->node_responds && d->has_director)
			doctor_check_accounts(d);
		doctor_check_cluster(d);
	}
	if (d->node_responds)
		client_close(&d->client);
	buffer_fini(&d->director_status);
	buffer_fini(&d->reported);
	keyring_wipe(&d->ring);
	keyring_wipe(&d->scheduler_ring);
	keyring_wipe(&d->contact_ring);
}

static void adopt_node_settings(struct doctor *d)
{
	struct config *config = d->config;
	char error[CONFIG_ERROR_MAX];
	const char *secret = NULL;
	/* The default data directory may then be another node's. */
	const bool names_only_socket = config->origin[SETTING_socket] > ORIGIN_FILE &&
				       config->origin[SETTING_data_dir] == ORIGIN_DEFAULT;
	const enum err err = names_only_socket ? ERR_NOT_FOUND
					       : node_settings_adopt(config, d->install.data_dir,
								     &secret, error);
	const char *without_file =
		err == OK ? "no file, the running node's flags" : "no file, defaults";
	/* A service has its own user, and its settings are in the file. */
	const bool is_service = err == ERR_DENIED && d->starter == STARTER_UNIT;

	finding_ok(&d->findings, "configuration", "%s",
		   config->path[0] ? config->path : without_file);
	if (err != OK && err != ERR_NOT_FOUND && !is_service)
		finding_warning(&d->findings, "node's settings",
				"not used: %s; give doctor the same flags as the node", error);
	if (err == OK && secret)
		finding_warning(&d->findings, "node's settings",
				"its %s is from a flag or variable; give doctor the same", secret);
}

int doctor_run(struct config *config, int load_code, char error[CONFIG_ERROR_MAX],
	       enum output_format output_format, const struct screen *screen)
{
	static struct doctor d; /* too large for the stack */
	int code = load_code;

	d = (struct doctor){.config = config, .client = {.fd = -1}};
	if (code == EXIT_OK && config_check(config, error) != OK)
		code = EXIT_CONFIG;
	findings_init(&d.findings, output_format);
	if (screen)
		findings_use_view(&d.findings, screen);
	if (code != EXIT_OK) {
		const char *fix = code == EXIT_DENIED
					  ? finding_split_fix(error, fix_permission_denied())
					  : "list the valid settings: witan config default";
		finding_failed(&d.findings, "configuration", fix, "%s", error);
		return findings_finish(&d.findings);
	}
	code = install_locate(&d.install, config, NULL);
	if (code != EXIT_OK)
		return code;
	d.starter = node_starter_find(config);
	d.install.has_systemd &= d.starter == STARTER_UNIT;
	adopt_node_settings(&d);
	d.is_scheduler = config->role & ROLE_SCHEDULER;
	d.unit = node_role_name(config->role);
	run_checks(&d);
	code = findings_finish(&d.findings);
	fflush(stdout);
	if (d.has_stuck_thread)
		_exit(code);
	return code;
}
