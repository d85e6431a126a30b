/* How others are found: each mechanism of the configuration by itself, tried as a node would live through it (net/uv/discovery_check.h),
 * whether one runs here or not. */
#include <stdio.h>
#include <string.h>

#include "cli/doctor/doctor.h"
#include "cli/doctor/hints.h"
#include "cli/format/row.h"
#include "core/base/must.h"
#include "net/uv/discovery_check.h"

#define LIST_MS      1000 /* what is at hand; names are waited for */
#define MULTICAST_MS 3000 /* who is settled answers within a second, who is alone a little later */
#define API_MS       20000 /* a token, pages two seconds apart, each question with its own patience */

/* What is no API: its targets are asked one by one, below. */
static bool is_list(enum config_discovery which)
{
	return which == DISCOVER_STATIC || which == DISCOVER_DNS || which == DISCOVER_FILE;
}

/* The configuration with that mechanism alone. */
static void only(struct config *c, enum config_discovery which)
{
	c->discovery = which;
	/* These imply theirs. */
	if (which != DISCOVER_STATIC)
		c->seeds[0] = '\0';
	if (which != DISCOVER_DNS)
		c->dns_names[0] = '\0';
	if (which != DISCOVER_FILE)
		c->discovery_file[0] = '\0';
}

/* The first of a cluster has nobody to find. */
static bool is_first(const struct doctor *d)
{
	return d->answers && d->directed && d->members == 1;
}

/* What a group says that nobody is heard on. */
static void nobody_heard(struct doctor *d, const struct look *look)
{
	struct addr group[MULTICAST_GROUPS] = {0};
	char fix[256];

	if (is_first(d)) {
		finding_good(&d->findings, "multicast", "nobody else yet");
		return;
	}
	if (look->stranger != OK) {
		finding_bad(&d->findings, "multicast", "There: sudo witan join INVITE",
			    "nobody of our cluster is heard, but %s, which %s",
			    addr_ip_text(look->stranger_addr).s,
			    look->stranger == ERR_KEY ? "is of ours with another key"
						      : "belongs to another cluster");
		return;
	}
	(void)config_groups(d->config, d->ours, group);
	snprintf(fix, sizeof(fix), "if others run: --seeds=ADDRESS of any; or here and there: %s",
		 firewall_open(group[0].port, "udp").s);
	finding_bad(&d->findings, "multicast", fix,
		    "nobody is heard on %s: the network does not carry it, or a firewall drops it",
		    addr_text(group[0]).s);
}

static void note_wrong(struct doctor *d, const char *check)
{
	enum err err = buffer_add(&d->wrong, bytes_str(check));

	if (!err)
		err = buffer_add(&d->wrong, BYTES("\n"));
	must(err == OK);
}

static void say_target(struct doctor *d, const struct look *look, enum config_discovery which,
		       const char *check, const char *state)
{
	if (!strcmp(state, "self"))
		finding_good(&d->findings, check, "this node itself");
	else if (is_list(which))
		finding_good(&d->findings, check, "asked below");
	else if (look->count > 0)
		finding_good(&d->findings, check, "it names others");
	else if (is_first(d))
		finding_good(&d->findings, check, "nobody else yet");
	else
		finding_bad(&d->findings, check, "do the others bear what is looked for?",
			    "it answered, and names no other machine");
}

/* False after the last row. */
static bool say_row(struct doctor *d, const struct look *look, enum config_discovery which,
		    uint32_t row)
{
	char name[64], target[256], state[32], error[FINDING_MAX], check[384];
	struct bytes sheet = buffer_bytes(&look->sheet);
	const char *fix = is_list(which) ? "mend it there, or name a node: --seeds=ADDRESS" : "";

	if (!row_text(sheet, row, "mechanism", name, sizeof(name)))
		return false;
	(void)row_text(sheet, row, "target", target, sizeof(target));
	(void)row_text(sheet, row, "state", state, sizeof(state));
	(void)row_text(sheet, row, "error", error, sizeof(error));
	snprintf(check, sizeof(check), "%s %s", name, target);
	/* An API that has named somebody may be asked for the next page. */
	if (!error[0] && (!strcmp(state, "resolving") || !strcmp(state, "reading") ||
			  (!strcmp(state, "asking") && look->count == 0)))
		snprintf(error, sizeof(error), "no answer in time");
	if (!error[0]) {
		say_target(d, look, which, check, state);
		return true;
	}
	finding_bad(&d->findings, check, fix, "%s%s",
		    is_list(which) && !strcmp(state, "trying") ? "the name does not resolve: " : "",
		    error);
	note_wrong(d, check);
	return true;
}

/* All its groups together: who hears one hears enough. */
static void say_multicast(struct doctor *d, const struct look *look)
{
	if (look->count > 0)
		finding_good(&d->findings, "multicast", "others=%u", look->count);
	else if (look->said[0])
		finding_bad(&d->findings, "multicast", "ip link; or --multicast_interfaces=NAME",
			    "%s", look->said);
	else
		nobody_heard(d, look);
}

static void try_mechanism(struct doctor *d, const char *name, enum config_discovery which)
{
	static struct config c; /* tens of KiB: not for the stack */
	struct look_start start = {.config = &c, .keyring = &d->ring, .addr = d->ours};
	struct look look;

	c = *d->config;
	only(&c, which);
	start.wait_ms = which == DISCOVER_MULTICAST ? MULTICAST_MS
			: is_list(which)            ? LIST_MS
						    : API_MS;
	enum err err = look_around(&start, &look);
	if (err != OK)
		finding_bad(&d->findings, name, "", "%s", look.said);
	else if (which == DISCOVER_MULTICAST)
		say_multicast(d, &look);
	else
		for (uint32_t row = 0; say_row(d, &look, which, row);)
			row++;
	for (uint32_t i = 0; i < look.count; i++)
		doctor_found(d, look.found[i]);
	d->hangs = d->hangs || look.hangs;
	buffer_fini(&look.sheet);
}

/* What the node complains of and we did not meet: its environment, or its user, is another than ours. */
static void ask_node(struct doctor *d)
{
	char name[64], target[256], error[FINDING_MAX], check[384], fix[64];
	struct bytes sheet;

	if (!d->answers || doctor_ask(d, CALL_DISCOVERY, &sheet) != EXIT_GOOD)
		return;
	snprintf(fix, sizeof(fix), "journalctl -u %s", d->unit);
	for (uint32_t row = 0; row_text(sheet, row, "mechanism", name, sizeof(name)); row++) {
		if (!row_text(sheet, row, "error", error, sizeof(error)) || !error[0])
			continue;
		(void)row_text(sheet, row, "target", target, sizeof(target));
		snprintf(check, sizeof(check), "%s %s\n", name, target);
		if (d->wrong.len > 0 && memmem(d->wrong.at, d->wrong.len, check, strlen(check)))
			continue;
		snprintf(check, sizeof(check), "%s %s", name, target);
		finding_bad(&d->findings, check, fix, "the node says: %s", error);
	}
}

void doctor_discovery(struct doctor *d)
{
	const char *const *words = config_setting(SETTING_discovery)->words;
	uint32_t how = config_discovery(d->config) & ~(uint32_t)DISCOVER_NONE;

	for (uint32_t i = 0; words[i]; i++)
		if (how & 1u << i)
			try_mechanism(d, words[i], (enum config_discovery)(1u << i));
	ask_node(d);
}
