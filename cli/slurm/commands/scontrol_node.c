/* scontrol update NodeName=...: drain nodes, and return them to service. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "cli/base/fail.h"
#include "cli/client/arguments.h"
#include "cli/slurm/cluster.h"
#include "cli/slurm/commands.h"
#include "cli/slurm/listings/nodes.h"
#include "cli/slurm/options/request.h"
#include "sched/shared/api/workers.h"

#define ABBREVIATION_MIN 3u

struct node_update {
	const char *nodes, *state, *reason; /* NULL if not given */
};

static bool abbreviates(const char *text, size_t len, const char *word)
{
	return len >= ABBREVIATION_MIN && strncasecmp(text, word, len) == 0;
}

/* The value of `setting`, or NULL if it has another key. */
static const char *value_of(const char *setting, const char *key)
{
	const char *equals = strchr(setting, '=');

	return equals && abbreviates(setting, (size_t)(equals - setting), key) ? equals + 1 : NULL;
}

bool scontrol_updates_nodes(const struct words *settings)
{
	for (uint32_t i = 0; i < settings->count; i++)
		if (value_of(settings->items[i], "NodeName"))
			return true;
	return false;
}

static struct node_update parse_settings(const struct words *settings)
{
	struct node_update update = {0};

	for (uint32_t i = 0; i < settings->count; i++) {
		const char *item = settings->items[i];

		if (value_of(item, "NodeName"))
			update.nodes = value_of(item, "NodeName");
		else if (value_of(item, "State"))
			update.state = value_of(item, "State");
		else if (value_of(item, "Reason"))
			update.reason = slurm_without_brackets(value_of(item, "Reason"), "\"\"");
		else
			exit(slurm_fail(
				"`%s` is not supported for a node; only State= and Reason= are",
				item));
	}
	return update;
}

/* WORKER_ACTION_QUERY if only the reason changes. */
static enum worker_action parse_action(const struct node_update *update)
{
	const bool has_reason = update->reason && update->reason[0] != '\0';

	if (has_reason && strlen(update->reason) > WORKER_ADMIN_REASON_MAX)
		exit(slurm_fail("Reason= takes at most %u bytes", WORKER_ADMIN_REASON_MAX));
	if (!update->state && !has_reason)
		exit(slurm_fail("No changes specified: give State= or Reason="));
	if (!update->state)
		return WORKER_ACTION_QUERY;
	const size_t len = strlen(update->state);

	if (abbreviates(update->state, len, "RESUME") ||
	    abbreviates(update->state, len, "UNDRAIN") || abbreviates(update->state, len, "IDLE"))
		return WORKER_ACTION_ENABLE;
	if (!abbreviates(update->state, len, "DRAIN"))
		exit(slurm_fail(
			"State=%s is not supported; only DRAIN and RESUME are. To end a node's "
			"jobs too, use `witan node drain --deadline`",
			update->state));
	if (!has_reason)
		exit(slurm_fail("State=DRAIN needs a Reason="));
	return WORKER_ACTION_DRAIN;
}

struct node_changes {
	enum worker_action action;
	const char *reason;
	const struct slurm_node_info **nodes;
	uint32_t count;
	int code;
};

static enum err encode_change(void *context, uint32_t item, struct buffer *out)
{
	const struct node_changes *changes = context;
	const struct slurm_node_info *node = changes->nodes[item];
	struct worker_admin_request request = {.action = changes->action};

	if (changes->action == WORKER_ACTION_QUERY)
		request.action =
			node->drain.is_disable ? WORKER_ACTION_DISABLE : WORKER_ACTION_DRAIN;
	snprintf(request.node, sizeof(request.node), "%s", node->name);
	if (changes->action != WORKER_ACTION_ENABLE)
		snprintf(request.reason, sizeof(request.reason), "%s", changes->reason);
	return worker_admin_request_encode(&request, out);
}

static bool handle_change(void *context, uint32_t item, const struct rpc_response *response)
{
	struct node_changes *changes = context;
	const char *name = changes->nodes[item]->name;
	struct worker_admin_response worker;

	if (response->code != EXIT_OK)
		changes->code =
			slurm_fail("cannot update node %s: %s", name, slurm_copy(response->error));
	else if (changes->action == WORKER_ACTION_ENABLE &&
		 worker_admin_response_decode(response->body, &worker) == OK && worker.is_rebooting)
		print_warning("%s takes no jobs until it has rebooted: see `scontrol "
			      "cancel_reboot`",
			      name);
	return true;
}

/* A node that is named twice is changed once. */
static void select_nodes(const struct slurm_nodes *nodes, const struct words *names,
			 struct node_changes *changes)
{
	bool *is_selected = slurm_allocate(nodes->count, sizeof(bool));

	changes->nodes = slurm_allocate(nodes->count, sizeof(struct slurm_node_info *));
	for (uint32_t i = 0; i < names->count; i++) {
		const struct slurm_node_info *node = slurm_nodes_find(nodes, names->items[i]);

		if (!node) {
			changes->code =
				slurm_fail("Invalid node name specified: %s", names->items[i]);
		} else if (changes->action == WORKER_ACTION_QUERY && !node->drain.exists) {
			print_warning("%s is not drained, so it keeps no reason", node->name);
		} else if (!is_selected[node - nodes->items]) {
			is_selected[node - nodes->items] = true;
			changes->nodes[changes->count++] = node;
		}
	}
}

int scontrol_update_nodes(const struct words *settings)
{
	const struct node_update update = parse_settings(settings);
	struct node_changes changes = {.action = parse_action(&update), .reason = update.reason};
	const struct slurm_nodes nodes = slurm_nodes_read_drains(true);
	struct words names = {0};

	if (strcasecmp(update.nodes, "ALL") == 0)
		names = slurm_nodes_names(&nodes);
	else if (!slurm_parse_hosts(update.nodes, &names) || names.count == 0)
		return slurm_fail("`%s` is not a list of nodes", update.nodes);
	select_nodes(&nodes, &names, &changes);
	const struct pipeline requests = {.method = RPC_WORKER_ADMIN,
					  .item_count = changes.count,
					  .outage_ms = SLURM_RETRY_MS,
					  .context = &changes,
					  .encode = encode_change,
					  .handle = handle_change};

	if (pipeline_run(&requests, slurm_client()) != EXIT_OK)
		return slurm_fail("cannot update all of the nodes: %s", slurm_client()->error);
	return changes.code;
}
