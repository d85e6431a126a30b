/* `witan doctor`: a node does not join, or something is odd. It looks from here to there, in the order in which things can
 * go wrong, and says with each what mends it. It joins nobody and changes nothing. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "cli/base/command.h"
#include "cli/doctor/doctor.h"
#include "cli/format/row.h"
#include "core/proto/node_info.h"

#define VOTERS_MANY 3u /* machines that could survive the loss of one */

/* --- the cluster --- */

/* Of its states those that want somebody to act, as README.md has them. */
static const char *mend_state(const char *state)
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

static void look_at_cluster(struct doctor *d)
{
	char state[32], name[NAME_MAX_LEN + 1], epoch[48], survives[128];
	struct findings *f = &d->findings;
	struct bytes sheet = buffer_bytes(&d->cluster);

	if (d->answers && doctor_ask(d, CALL_DIRECTOR, &sheet) != EXIT_GOOD) {
		finding_bad(f, "director", "start a scheduler", "%s", d->client.why);
		return;
	}
	if (sheet.len == 0) {
		finding_unknown(f, "director", "nobody to ask");
		return;
	}
	(void)row_text(sheet, 0, "STATE", state, sizeof(state));
	(void)row_text(sheet, 0, "DIRECTOR NAME", name, sizeof(name));
	(void)row_text(sheet, 0, "EPOCH", epoch, sizeof(epoch));
	(void)row_text(sheet, 0, "SURVIVES", survives, sizeof(survives));
	const char *fix = mend_state(state);
	if (fix)
		finding_bad(f, "director", fix, "%s", state);
	else
		finding_good(f, "director", "%s, epoch %s, %s", name, epoch, state);
	if (d->members >= VOTERS_MANY && strncmp(survives, "tolerates", 9) != 0)
		finding_bad(f, "fail-over",
			    strncmp(survives, "one voter", 9) == 0
				    ? "start a second scheduler: witan scheduler"
				    : "which voter is missing: witan director",
			    "%s", survives);
	else
		finding_good(f, "fail-over", "%s", survives);
}

/* --- all of it --- */

static void examine(struct doctor *d)
{
	buffer_init(&d->cluster, FRAME_MAX);
	buffer_init(&d->wrong, FRAME_MAX);
	doctor_here(d);
	if (d->has_ring && !addr_is_none(d->ours)) {
		doctor_discovery(d);
		doctor_others(d);
	} else {
		finding_unknown(&d->findings, "other nodes",
				"it takes a cluster key and a private address");
	}
	doctor_workers(d);
	look_at_cluster(d);
	if (d->answers)
		client_close(&d->client);
	buffer_fini(&d->cluster);
	buffer_fini(&d->wrong);
	keyring_wipe(&d->ring);
}

static int read_words(int count, char **rest)
{
	char why[CONFIG_WHY_MAX];

	if (count == 0)
		return EXIT_GOOD;
	if (rest[0][0] != '-')
		return fail(EXIT_USAGE, "`witan doctor` takes the flags of a node and -o, not `%s`",
			    rest[0]);
	config_unknown(rest[0], why);
	return fail(EXIT_USAGE, "%s", why);
}

int doctor_command(int argc, char **argv)
{
	static struct config c; /* tens of KiB: not for the stack */
	static struct doctor d = {.config = &c, .client = {.fd = -1}};
	char why[CONFIG_WHY_MAX];
	enum show_form form;
	char **rest = NULL;
	int count = 0;
	int code = show_flag(&argc, argv, &form);

	if (code != EXIT_GOOD)
		return code;
	code = settings_look(&c, argc, argv, &rest, &count, why);
	int usage = code == EXIT_GOOD ? read_words(count, rest) : EXIT_GOOD;
	free(rest);
	if (usage != EXIT_GOOD)
		return usage;
	if (code == EXIT_GOOD && config_check(&c, why) != OK)
		code = EXIT_CONFIG;
	findings_init(&d.findings, form);
	if (code != EXIT_GOOD) {
		const char *fix = code == EXIT_DENIED
					  ? finding_cut(why)
					  : "all settings, with their help: witan config default";
		finding_bad(&d.findings, "configuration", fix, "%s", why);
		return findings_end(&d.findings);
	}
	finding_good(&d.findings, "configuration", "%s", c.path[0] ? c.path : "no file, defaults");
	d.scheduler = c.role & ROLE_SCHEDULER;
	d.unit = d.scheduler ? "scheduler" : "worker";
	code = place_find(&d.place, &c, NULL);
	if (code != EXIT_GOOD)
		return code;
	examine(&d);
	code = findings_end(&d.findings);
	fflush(stdout);
	if (d.hangs)
		_exit(code);
	return code;
}
