/* Runs doctor's checks in order, from this machine outwards, and checks the cluster's health. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "cli/base/command.h"
#include "cli/doctor/doctor.h"
#include "cli/format/row.h"
#include "core/proto/node_info.h"

#define FAILOVER_MIN_MEMBERS 3u /* a cluster of this size could survive the loss of a node */

/* The remedy for a cluster state that needs an operator, or NULL. */
static const char *fix_for_state(const char *state)
{
	static const struct {
		const char *state, *fix;
	} list[] = {
		{"empty", "start the machine where `witan init` ran"},
		{"held", "start the stopped director again, or witan director switch-over"},
		{"no-director", "start a scheduler"},
		{"no-quorum", "bring the voters back: witan director"},
		{"loss-unconfirmed",
		 "bring the voters back; gone for good: witan director confirm-loss"},
		{"fault", "the disk of that scheduler: journalctl -u scheduler"},
	};

	for (size_t i = 0; i < sizeof(list) / sizeof(*list); i++)
		if (!strcmp(list[i].state, state))
			return list[i].fix;
	return NULL;
}

static void check_cluster(struct doctor *d)
{
	char state[32], name[NAME_MAX_LEN + 1], epoch[48], survives[128];
	struct findings *f = &d->findings;
	struct bytes listing = buffer_bytes(&d->director_status);

	if (d->node_responds && doctor_request(d, RPC_DIRECTOR_STATUS, &listing) != EXIT_OK) {
		finding_failed(f, "director", "start a scheduler", "%s", d->client.error);
		return;
	}
	if (listing.len == 0) {
		finding_skipped(f, "director", "nobody to ask");
		return;
	}
	(void)row_text(listing, 0, "STATE", state, sizeof(state));
	(void)row_text(listing, 0, "DIRECTOR NAME", name, sizeof(name));
	(void)row_text(listing, 0, "EPOCH", epoch, sizeof(epoch));
	(void)row_text(listing, 0, "SURVIVES", survives, sizeof(survives));
	const char *fix = fix_for_state(state);
	if (fix)
		finding_failed(f, "director", fix, "%s", state);
	else
		finding_ok(f, "director", "%s, epoch %s, %s", name, epoch, state);
	if (d->member_count >= FAILOVER_MIN_MEMBERS && strncmp(survives, "tolerates", 9) != 0)
		finding_failed(f, "fail-over",
			       strncmp(survives, "one voter", 9) == 0
				       ? "start a second scheduler: witan scheduler"
				       : "which voter is missing: witan director",
			       "%s", survives);
	else
		finding_ok(f, "fail-over", "%s", survives);
}

static void run_checks(struct doctor *d)
{
	buffer_init(&d->director_status, FRAME_MAX);
	buffer_init(&d->failed_targets, FRAME_MAX);
	doctor_check_local(d);
	if (d->has_ring && !addr_is_none(d->local_addr)) {
		doctor_check_discovery(d);
		doctor_check_peers(d);
	} else {
		finding_skipped(&d->findings, "other nodes",
				"it takes a cluster key and a private address");
	}
	doctor_check_workers(d);
	check_cluster(d);
	if (d->node_responds)
		client_close(&d->client);
	buffer_fini(&d->director_status);
	buffer_fini(&d->failed_targets);
	keyring_wipe(&d->ring);
}

static int reject_arguments(int count, char **rest)
{
	char error[CONFIG_ERROR_MAX];

	if (count == 0)
		return EXIT_OK;
	if (rest[0][0] != '-')
		return fail(EXIT_USAGE, "`witan doctor` takes the flags of a node and -o, not `%s`",
			    rest[0]);
	config_error_unknown_flag(rest[0], error);
	return fail(EXIT_USAGE, "%s", error);
}

int doctor_command(int argc, char **argv)
{
	static struct config c; /* too large for the stack */
	static struct doctor d = {.config = &c, .client = {.fd = -1}};
	char error[CONFIG_ERROR_MAX];
	enum output_format output_format;
	char **rest = NULL;
	int count = 0;
	int code = show_flag(&argc, argv, &output_format);

	if (code != EXIT_OK)
		return code;
	code = settings_load_quiet(&c, argc, argv, &rest, &count, error);
	int usage = code == EXIT_OK ? reject_arguments(count, rest) : EXIT_OK;
	free(rest);
	if (usage != EXIT_OK)
		return usage;
	if (code == EXIT_OK && config_check(&c, error) != OK)
		code = EXIT_CONFIG;
	findings_init(&d.findings, output_format);
	if (code != EXIT_OK) {
		const char *fix = code == EXIT_DENIED
					  ? finding_split_fix(error)
					  : "all settings, with their help: witan config default";
		finding_failed(&d.findings, "configuration", fix, "%s", error);
		return findings_finish(&d.findings);
	}
	finding_ok(&d.findings, "configuration", "%s", c.path[0] ? c.path : "no file, defaults");
	d.is_scheduler = c.role & ROLE_SCHEDULER;
	d.unit = d.is_scheduler ? "scheduler" : "worker";
	code = install_locate(&d.install, &c, NULL);
	if (code != EXIT_OK)
		return code;
	run_checks(&d);
	code = findings_finish(&d.findings);
	fflush(stdout);
	if (d.has_stuck_thread)
		_exit(code);
	return code;
}
