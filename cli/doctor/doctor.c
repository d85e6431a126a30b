/* Runs doctor's checks in order, from this machine outwards, and checks the cluster's health. */
#include "cli/doctor/doctor.h"

#include <stdio.h>
#include <unistd.h>

#include "cli/base/agent_dir.h"
#include "cli/base/fail.h"
#include "cli/doctor/internal.h"
#include "cli/format/director_row.h"
#include "cli/format/listing_reader.h"
#include "core/config/database_config.h"
#include "core/proto/node_columns.h"
#include "core/proto/node_info.h"

/* `witan agent` has no command that starts a scheduler: a new machine becomes one if one is missing. */
static const char *remedy_for(const struct doctor *d, enum health_condition condition)
{
	if (d->is_agent && condition == CONDITION_NO_DIRECTOR)
		return "start `witan agent` on the cluster's other machines";
	if (d->is_agent &&
	    (condition == CONDITION_VOTER_DOWN || condition == CONDITION_NO_STANDBY ||
	     condition == CONDITION_NO_REDUNDANCY))
		return "start the missing scheduler again, or add one: run `witan agent --key-file "
		       "FILE` on a new machine; if the old one is gone: witan node remove NAME";
	return health_describe(condition)->fix;
}

static void check_cluster(struct doctor *d)
{
	char state[32], name[NAME_MAX_LEN + 1], epoch[48], survives[128];
	struct findings *f = &d->findings;
	struct bytes listing = buffer_bytes(&d->director_status);

	if (d->node_responds && doctor_request(d, RPC_DIRECTOR_STATUS, &listing) != EXIT_OK) {
		finding_failed(f, "director", remedy_for(d, CONDITION_NO_DIRECTOR), "%s",
			       d->client.error);
		return;
	}
	if (listing.len == 0) {
		finding_skipped(f, "director", "no node is reachable");
		return;
	}
	(void)row_text(listing, 0, director_columns[DIRECTOR_STATE].name, state, sizeof(state));
	(void)row_text(listing, 0, director_columns[DIRECTOR_NAME].name, name, sizeof(name));
	(void)row_text(listing, 0, director_columns[DIRECTOR_EPOCH].name, epoch, sizeof(epoch));
	(void)row_text(listing, 0, director_columns[DIRECTOR_FAULT_TOLERANCE].name, survives,
		       sizeof(survives));
	const enum health_condition condition = director_row_condition(listing, d->member_count);
	const struct problem_description *health = health_describe(condition);
	if (condition == CONDITION_DATABASE_FAULT && !config_uses_database(d->config))
		finding_skipped(f, "database",
				"give doctor the same store settings as the scheduler");
	if (health->level == HEALTH_UNAVAILABLE) {
		finding_failed(f, "director", remedy_for(d, condition), "%s: %s", health->name,
			       health->problem);
		finding_skipped(f, "fail-over", "needs an active director");
		return;
	}
	finding_ok(f, "director", "%s, epoch %s, %s", name, epoch, state);
	if (health->level == HEALTH_DEGRADED)
		finding_failed(f, "fail-over", remedy_for(d, condition), "%s; %s", health->problem,
			       survives);
	else
		finding_ok(f, "fail-over", "%s", survives);
}

static void run_checks(struct doctor *d)
{
	struct bytes workers;

	buffer_init(&d->director_status, FRAME_MAX);
	buffer_init(&d->failed_targets, FRAME_MAX);
	doctor_check_security(d);
	doctor_check_local(d);
	doctor_check_store_files(d);
	doctor_check_https(d);
	doctor_check_database(d);
	if (d->has_ring && !addr_is_none(d->local_addr)) {
		doctor_check_discovery(d);
		doctor_check_peers(d);
	} else {
		finding_skipped(&d->findings, "other nodes",
				"needs a cluster key and a private address");
	}
	if (d->node_responds && d->has_director &&
	    doctor_request(d, RPC_WORKERS, &workers) == EXIT_OK) {
		doctor_check_workers(d, workers);
		doctor_check_accounts(d);
	}
	check_cluster(d);
	if (d->node_responds)
		client_close(&d->client);
	buffer_fini(&d->director_status);
	buffer_fini(&d->failed_targets);
	keyring_wipe(&d->ring);
	keyring_wipe(&d->scheduler_ring);
	keyring_wipe(&d->contact_ring);
}

int doctor_run(struct config *config, int load_code, char error[CONFIG_ERROR_MAX],
	       enum output_format output_format)
{
	static struct doctor d; /* too large for the stack */
	int code = load_code;

	d = (struct doctor){.config = config, .client = {.fd = -1}};
	if (code == EXIT_OK && config_check(config, error) != OK)
		code = EXIT_CONFIG;
	findings_init(&d.findings, output_format);
	if (code != EXIT_OK) {
		const char *fix = code == EXIT_DENIED
					  ? finding_split_fix(error, fix_permission_denied())
					  : "list the valid settings: witan config default";
		finding_failed(&d.findings, "configuration", fix, "%s", error);
		return findings_finish(&d.findings);
	}
	finding_ok(&d.findings, "configuration", "%s",
		   config->path[0] ? config->path : "no file, defaults");
	d.is_scheduler = config->role & ROLE_SCHEDULER;
	d.unit = node_role_name(config->role);
	code = install_locate(&d.install, config, NULL);
	if (code != EXIT_OK)
		return code;
	d.is_agent = agent_dir_is_selected(config);
	d.install.has_systemd &= !d.is_agent;
	run_checks(&d);
	code = findings_finish(&d.findings);
	fflush(stdout);
	if (d.has_stuck_thread)
		_exit(code);
	return code;
}
