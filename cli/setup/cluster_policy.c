/* Reads the policy from the local node, and changes it through the director. */
#include "cli/setup/cluster_policy.h"

#include <limits.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>

#include "cli/base/agent_dir.h"
#include "cli/base/clock.h"
#include "cli/base/fail.h"
#include "cli/base/files.h"
#include "cli/client/arguments.h"
#include "cli/setup/config_change.h"
#include "cli/setup/install.h"
#include "core/base/must.h"
#include "core/config/policy_file.h"
#include "core/proto/node_info.h"
#include "sched/shared/api/jobs.h"
#include "sched/shared/api/policy.h"

#define CALL_TIMEOUT_MS 5000
/* Long enough for a failover, and for a new cluster to raise its level. */
#define CHANGE_WAIT_MS 15000
#define EDITS_WAIT_MS  5000
#define POLL_MS        50

struct known_policy {
	struct policy settings, edits;
	char refusal[RPC_ERROR_MAX];
	bool may_be_outdated;
	bool is_unsupported; /* by the node's release */
};

static int connect_once(struct client *client, const struct config *config)
{
	return client->fd >= 0 ? EXIT_OK : client_connect(client, config);
}

static int ask_node(struct client *client, const struct config *config, struct known_policy *out)
{
	struct policy_status status;
	struct bytes body;
	int code = connect_once(client, config);

	*out = (struct known_policy){0};
	if (code != EXIT_OK)
		return code;
	code = client_try(client, RPC_POLICY, id_none, RPC_NO_ARGUMENTS, CALL_TIMEOUT_MS, &body);
	/* UPGRADE_FROM(0.6.0): its node does not know the request, and has no policy. */
	out->is_unsupported = code == EXIT_USAGE;
	if (out->is_unsupported)
		return EXIT_OK;
	if (code != EXIT_OK)
		return code;
	if (policy_status_decode(body, &status) != OK ||
	    policy_parse(status.settings, &out->settings) != OK ||
	    policy_parse(status.edits, &out->edits) != OK)
		return client_fail(client, EXIT_ERROR, BAD_RESPONSE_MESSAGE);
	memcpy(out->refusal, status.refusal, sizeof(out->refusal));
	out->may_be_outdated = status.may_be_outdated;
	return EXIT_OK;
}

bool cluster_policy_passes_on_edits(const struct config *config)
{
	struct install install = {0};

	config_data_dir(config, install.data_dir);
	return (config->role & ROLE_SCHEDULER) || install_is_called_up(&install);
}

/* What the node would say after a start with `config`. Empty if its file cannot be read. */
static struct known_policy read_saved(const struct config *config)
{
	const struct policy own = policy_of_config(config, ORIGIN_FILE);
	char data_dir[PATH_MAX];
	char path[PATH_MAX + sizeof(POLICY_FILE) + 1];
	AUTO_BUFFER text = BUFFER_INIT(POLICY_FILE_MAX);
	struct known_policy known = {0};
	struct policy_file file;

	config_data_dir(config, data_dir);
	snprintf(path, sizeof(path), "%s/" POLICY_FILE, data_dir);
	if (file_read(path, &text) != OK || policy_file_parse(buffer_bytes(&text), &file) != OK)
		return known;
	const struct policy settled =
		policy_file_settled(&file, &own, cluster_policy_passes_on_edits(config));

	known.settings = file.cluster;
	known.edits = policy_subtract(&own, &settled);
	return known;
}

static struct known_policy find_known(struct client *client, const struct config *config)
{
	struct known_policy known;

	return ask_node(client, config, &known) == EXIT_OK ? known : read_saved(config);
}

int cluster_policy_overlay(struct client *client, struct config *config)
{
	struct known_policy known;
	const int code = ask_node(client, config, &known);
	/* `witan agent` does not have the default port that `config` has. */
	const bool has_own_port = config->public_port != 0 && !agent_dir_is_selected(config) &&
				  config->public_port == known.settings.public_port;

	for (enum setting_id id = 0; code == EXIT_OK && id < SETTING_COUNT; id++) {
		if (config->origin[id] == ORIGIN_FLAG ||
		    (id == SETTING_public_port && has_own_port))
			continue;
		if (policy_has(&known.settings, id))
			policy_copy_to_config(&known.settings, id, config);
	}
	if (known.may_be_outdated && !policy_is_empty(&known.settings))
		print_warning("this node reaches no director, so this is the last policy "
			      "that it has seen; the cluster's may have changed since");
	return code;
}

int cluster_policy_prepare(struct client *client, struct config *config,
			   const struct policy *changes)
{
	const bool sets_lease = policy_has(changes, SETTING_lease_s);
	const enum setting_id other = sets_lease ? SETTING_kill_after_s : SETTING_lease_s;
	char error[CONFIG_ERROR_MAX];

	if (sets_lease == policy_has(changes, SETTING_kill_after_s))
		return EXIT_OK;
	const struct known_policy known = find_known(client, config);
	const struct policy own = policy_of_config(config, ORIGIN_FILE);
	const struct policy result = policy_merge(&known.settings, changes);

	if (!policy_has(&known.settings, other) || policy_has(&known.edits, other))
		return EXIT_OK;
	if (policy_check(&result, error) != OK)
		return fail(EXIT_CONFIG, "cannot change the cluster's policy: %s", error);
	if (policy_check(&own, error) == OK)
		return EXIT_OK;
	policy_copy_to_config(&known.settings, other, config);
	config->origin[other] = ORIGIN_FLAG;
	return EXIT_OK;
}

int cluster_policy_check_edits(const struct config *config)
{
	const struct known_policy known = read_saved(config);
	const struct policy result = policy_merge(&known.settings, &known.edits);
	char error[CONFIG_ERROR_MAX];

	if (policy_is_empty(&known.settings) || policy_check(&result, error) == OK)
		return EXIT_OK;
	return fail(EXIT_CONFIG, "the cluster's policy would not take %s: %s",
		    policy_format(&known.edits).s, error);
}

static bool should_stop_waiting(int64_t deadline_ms)
{
	return monotonic_ms() >= deadline_ms || config_change_is_interrupted();
}

/* Any request will do that goes to the director and changes nothing. */
bool cluster_policy_await_director(struct client *client, const struct config *config)
{
	const int64_t deadline_ms = monotonic_ms() + CHANGE_WAIT_MS;
	const struct job_list_request request = {.limit = 1};
	bool has_told = false;

	while (connect_once(client, config) == EXIT_OK) {
		const int code = client_try(client, RPC_JOBS, id_none,
					    ARGUMENTS(job_list_request_encode, &request),
					    CALL_TIMEOUT_MS, NULL);

		if (!client_is_retryable(code))
			break;
		if (should_stop_waiting(deadline_ms))
			return false;
		if (!has_told)
			print_notice("waiting for a director; nothing is changed yet");
		has_told = true;
		(void)poll(NULL, 0, POLL_MS);
	}
	return true;
}

int cluster_policy_change(struct client *client, const struct config *config,
			  const struct policy *changes, bool may_wait)
{
	const int64_t deadline_ms = monotonic_ms() + (may_wait ? CHANGE_WAIT_MS : 0);
	const struct policy_text text = policy_format(changes);
	AUTO_BUFFER arguments = BUFFER_INIT(2 * POLICY_TEXT_MAX);

	must_ok(policy_change_encode(&(struct policy_change){.settings = bytes_str(text.s)},
				     &arguments));
	for (;;) {
		if (connect_once(client, config) != EXIT_OK)
			return EXIT_UNAVAILABLE;
		const int code = client_try(client, RPC_POLICY_CHANGE, id_none,
					    buffer_bytes(&arguments), CALL_TIMEOUT_MS, NULL);

		if (!client_is_retryable(code) || should_stop_waiting(deadline_ms))
			return code;
		(void)poll(NULL, 0, POLL_MS);
	}
}

struct policy cluster_policy_find_unkept(const struct config *config, const struct policy *changes)
{
	const struct known_policy known = read_saved(config);

	return policy_is_empty(&known.settings) ? (struct policy){0}
						: policy_subtract(changes, &known.edits);
}

bool cluster_policy_is_unsupported(struct client *client, const struct config *config)
{
	return find_known(client, config).is_unsupported;
}

/* A node with a port of its own keeps it. */
static bool shows(const struct known_policy *known, struct policy changes)
{
	if (changes.public_port != 0 && known->settings.public_port != 0)
		changes.public_port = known->settings.public_port;
	changes = policy_subtract(&changes, &known->settings);
	return policy_is_empty(&changes);
}

bool cluster_policy_lacks(struct client *client, const struct config *config,
			  const struct policy *changes)
{
	const struct known_policy known = find_known(client, config);

	return !policy_is_empty(&known.settings) && !shows(&known, *changes);
}

static void warn_about_edits(const struct known_policy *known)
{
	if (policy_is_empty(&known->edits))
		return;
	if (policy_is_empty(&known->settings))
		print_warning("the cluster's policy takes %s once the state level has risen; until "
			      "then it applies to this node only",
			      policy_format(&known->edits).s);
	else
		print_warning(
			"the cluster's policy takes %s once this node reaches a director, "
			"except for a setting that has been changed elsewhere since it last did; "
			"check "
			"then with `witan config show`",
			policy_format(&known->edits).s);
}

/* The director has accepted `changes`, so the refusal concerns the file's other edits. */
static int report_refusal(const struct known_policy *known, const struct policy *changes)
{
	const struct policy in_force = policy_merge(&known->settings, changes);
	const struct policy refused = policy_subtract(&known->edits, &in_force);

	if (policy_is_empty(changes))
		return fail(EXIT_CONFIG,
			    "the cluster's policy does not take %s: %s; see `witan config show`",
			    policy_format(&refused).s, known->refusal);
	if (policy_is_empty(&refused))
		return EXIT_OK;
	print_warning("the file also has %s, which the cluster's policy does not take: %s",
		      policy_format(&refused).s, known->refusal);
	return EXIT_OK;
}

int cluster_policy_await(struct client *client, const struct config *config,
			 const struct policy *changes)
{
	const int64_t deadline_ms = monotonic_ms() + EDITS_WAIT_MS;
	struct known_policy known;

	for (;;) {
		if (ask_node(client, config, &known) != EXIT_OK) {
			if (!policy_is_empty(changes))
				return EXIT_OK; /* the director has them */
			known = read_saved(config);
			break;
		}
		if (known.refusal[0])
			return report_refusal(&known, changes);
		const bool has_no_policy =
			policy_is_empty(&known.settings) && policy_is_empty(changes);
		const bool is_done = policy_is_empty(&known.edits) && shows(&known, *changes);

		if (has_no_policy || is_done || should_stop_waiting(deadline_ms))
			break;
		(void)poll(NULL, 0, POLL_MS);
	}
	warn_about_edits(&known);
	return EXIT_OK;
}
