/* Doctor's discovery checks. Each configured mechanism is run on its own, with the node's code
 * (net/uv/discovery_check.h), whether or not a node is running. */
#include <stdio.h>
#include <string.h>

#include "cli/doctor/internal.h"
#include "cli/format/listing_reader.h"
#include "core/base/bytes_ops.h"
#include "core/proto/node_columns.h"
#include "core/proto/status_values.h"
#include "net/transport/connect_hint.h"
#include "net/uv/discovery_check.h"

#define LIST_TIMEOUT_MS 1000 /* pending DNS lookups extend it */
/* members respond within a second, lone nodes a little later */
#define MULTICAST_TIMEOUT_MS 3000
/* covers a token request and pages fetched two seconds apart */
#define API_TIMEOUT_MS 20000

/* True for mechanisms that list addresses, which doctor_check_peers() then tests one by one. */
static bool is_list(enum config_discovery mechanism)
{
	return mechanism == DISCOVER_STATIC || mechanism == DISCOVER_DNS ||
	       mechanism == DISCOVER_FILE;
}

static void restrict_to_mechanism(struct config *c, enum config_discovery mechanism)
{
	c->discovery = mechanism;
	/* These settings would enable their mechanisms implicitly. */
	if (mechanism != DISCOVER_STATIC)
		c->seeds[0] = '\0';
	if (mechanism != DISCOVER_DNS)
		c->dns_names[0] = '\0';
	if (mechanism != DISCOVER_FILE)
		c->discovery_file[0] = '\0';
}

/* The first node of a cluster has no peers to find. */
static bool is_only_member(const struct doctor *d)
{
	return d->node_responds && d->has_director && d->member_count == 1;
}

static void report_no_beacons(struct doctor *d, const struct discovery_check_result *result)
{
	struct addr group[MULTICAST_GROUPS_MAX] = {0};
	char fix[256];

	if (is_only_member(d)) {
		finding_ok(&d->findings, "multicast", "no other nodes yet");
		return;
	}
	if (result->rejected_err != OK) {
		finding_failed(&d->findings, "multicast", doctor_wrong_key_remedy(d),
			       "no beacons from this cluster, only from %s, which %s",
			       addr_ip_text(result->rejected_addr).s,
			       result->rejected_err == ERR_WRONG_KEY
				       ? "has this cluster's id but a different key"
				       : "belongs to another cluster");
		return;
	}
	(void)config_multicast_groups(d->config, d->local_addr, group);
	snprintf(fix, sizeof(fix),
		 "if other nodes are running, use --seeds=ADDRESS; or on every node: %s",
		 hint_open_port(group[0].port, "udp").s);
	finding_failed(&d->findings, "multicast", fix,
		       "no beacons received on %s: the network or a firewall may block multicast",
		       addr_text(group[0]).s);
}

static void report_target(struct doctor *d, const struct discovery_check_result *result,
			  enum config_discovery mechanism, const char *check, const char *state)
{
	if (!strcmp(state, DISCOVERY_TEXT_SELF))
		finding_ok(&d->findings, check, "this node itself");
	else if (is_list(mechanism))
		finding_ok(&d->findings, check, "checked below");
	else if (result->candidate_count > 0)
		finding_ok(&d->findings, check, "found other nodes");
	else if (is_only_member(d))
		finding_ok(&d->findings, check, "no other nodes yet");
	else
		finding_failed(&d->findings, check,
			       "check that the other machines match the discovery settings",
			       "the lookup succeeded but found no other machine");
}

/* Report one row of the discovery listing. Returns false after the last. */
static bool report_row(struct doctor *d, const struct discovery_check_result *result,
		       enum config_discovery mechanism, uint32_t row)
{
	char name[64], target[256], state[32], error[FINDING_MAX], check[384];
	struct bytes listing = buffer_bytes(&result->listing);
	const char *fix = is_list(mechanism) ? "correct this entry, or use --seeds=ADDRESS" : "";

	if (!row_text(listing, row, discovery_columns[DISCOVERY_MECHANISM].name, name,
		      sizeof(name)))
		return false;
	(void)row_text(listing, row, discovery_columns[DISCOVERY_TARGET].name, target,
		       sizeof(target));
	(void)row_text(listing, row, discovery_columns[DISCOVERY_STATE].name, state, sizeof(state));
	(void)row_text(listing, row, discovery_columns[DISCOVERY_ERROR].name, error, sizeof(error));
	snprintf(check, sizeof(check), "%s %s", name, target);
	/* An API that has returned addresses may still be fetching its next page. */
	if (!error[0] &&
	    (!strcmp(state, DISCOVERY_TEXT_RESOLVING) || !strcmp(state, DISCOVERY_TEXT_READING) ||
	     (!strcmp(state, DISCOVERY_TEXT_ASKING) && result->candidate_count == 0)))
		snprintf(error, sizeof(error), "timed out");
	if (!error[0]) {
		report_target(d, result, mechanism, check, state);
		return true;
	}
	finding_failed(&d->findings, check, fix, "%s%s",
		       is_list(mechanism) && !strcmp(state, DISCOVERY_TEXT_TRYING)
			       ? "the name does not resolve: "
			       : "",
		       error);
	buffer_must_append(&d->reported, bytes_str(check));
	buffer_must_append(&d->reported, BYTES("\n"));
	return true;
}

/* One finding covers all groups: a beacon on any of them is enough. */
static void report_multicast(struct doctor *d, const struct discovery_check_result *result)
{
	if (result->candidate_count > 0)
		finding_ok(&d->findings, "multicast", "others=%u", result->candidate_count);
	else if (result->warning[0])
		finding_failed(&d->findings, "multicast", "ip link; or --multicast_interfaces=NAME",
			       "%s", result->warning);
	else
		report_no_beacons(d, result);
}

static void check_mechanism(struct doctor *d, const char *name, enum config_discovery mechanism)
{
	static struct config c; /* too large for the stack */
	struct discovery_check_options options = {
		.config = &c,
		.keyring = mechanism == DISCOVER_STORE ? &d->contact_ring : &d->ring,
		.addr = d->local_addr};
	struct discovery_check_result result;

	c = *d->config;
	restrict_to_mechanism(&c, mechanism);
	options.wait_ms = mechanism == DISCOVER_MULTICAST ? MULTICAST_TIMEOUT_MS
			  : is_list(mechanism)            ? LIST_TIMEOUT_MS
							  : API_TIMEOUT_MS;
	enum err err = discovery_check_run(&options, &result);
	if (err != OK)
		finding_failed(&d->findings, name, "", "%s", result.warning);
	else if (mechanism == DISCOVER_MULTICAST)
		report_multicast(d, &result);
	else
		for (uint32_t row = 0; report_row(d, &result, mechanism, row);)
			row++;
	for (uint32_t i = 0; i < result.candidate_count; i++)
		doctor_add_candidate(d, result.candidates[i]);
	d->has_stuck_thread = d->has_stuck_thread || result.thread_stuck;
	buffer_fini(&result.listing);
}

static bool is_reported(const struct doctor *d, const char *line)
{
	return d->reported.len > 0 && memmem(d->reported.data, d->reported.len, line, strlen(line));
}

void doctor_report_discovery_errors(struct doctor *d)
{
	char name[64], target[256], error[FINDING_MAX], check[384], fix[64];
	struct bytes listing;

	if (!d->node_responds || doctor_request(d, RPC_DISCOVERY, &listing) != EXIT_OK)
		return;
	snprintf(fix, sizeof(fix), "%s", doctor_log_command(d).s);
	for (uint32_t row = 0; row_text(listing, row, discovery_columns[DISCOVERY_MECHANISM].name,
					name, sizeof(name));
	     row++) {
		if (!row_text(listing, row, discovery_columns[DISCOVERY_ERROR].name, error,
			      sizeof(error)) ||
		    !error[0])
			continue;
		(void)row_text(listing, row, discovery_columns[DISCOVERY_TARGET].name, target,
			       sizeof(target));
		snprintf(check, sizeof(check), "%s %s\n", name, target);
		if (is_reported(d, check) || is_reported(d, error))
			continue;
		snprintf(check, sizeof(check), "%s %s", name, target);
		finding_failed(&d->findings, check, fix, "the node reports: %s", error);
	}
}

void doctor_check_discovery(struct doctor *d)
{
	const char *const *names = config_setting(SETTING_discovery)->choices;
	uint32_t enabled = config_discovery(d->config) & ~(uint32_t)DISCOVER_NONE;

	for (uint32_t i = 0; names[i]; i++)
		if (enabled & 1u << i)
			check_mechanism(d, names[i], (enum config_discovery)(1u << i));
}
