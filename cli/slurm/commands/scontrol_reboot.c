/* Maps Slurm's reboots onto those of `witan node reboot`. */
#include "cli/slurm/commands/scontrol_reboot.h"

#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "cli/client/arguments.h"
#include "cli/slurm/cluster.h"
#include "cli/slurm/options/values.h"
#include "sched/shared/api/reboots.h"

/* `list` is NULL if the command names no nodes. */
static int send_request(struct reboot_request *request, const char *list)
{
	AUTO_BUFFER nodes = BUFFER_INIT(FRAME_MAX / 2);
	struct words names = {0};

	if (!list)
		return slurm_fail("Missing node list. Specify ALL|<NodeList>");
	if (strcasecmp(list, "ALL") != 0 && (!slurm_parse_hosts(list, &names) || names.count == 0))
		return slurm_fail("Invalid node name specified: %s", list);
	if (names.count > REBOOT_NODES_MAX ||
	    reboot_nodes_encode(names.items, names.count, &nodes) != OK)
		return slurm_fail("name at most %u nodes, or ALL", REBOOT_NODES_MAX);
	request->nodes = buffer_bytes(&nodes);
	const struct rpc_response response =
		slurm_try(RPC_REBOOT, ARGUMENTS(reboot_request_encode, request), SLURM_RETRY_MS);

	return response.code == EXIT_OK ? 0 : slurm_fail("%s", slurm_copy(response.error));
}

static int set_next_state(struct reboot_options *options, const char *state)
{
	if (!strcasecmp(state, "RESUME"))
		options->then = REBOOT_THEN_ENABLE;
	else if (!strcasecmp(state, "DOWN"))
		options->then = REBOOT_THEN_DISABLE;
	else
		return slurm_fail("Invalid state: %s; valid states: DOWN, RESUME", state);
	return 0;
}

static int set_reason(struct reboot_options *options, const char *reason)
{
	if (strlen(reason) > REBOOT_REASON_MAX)
		return slurm_fail("the reason is longer than %u bytes", REBOOT_REASON_MAX);
	snprintf(options->reason, sizeof(options->reason), "%s", reason);
	return 0;
}

/* As in Slurm, only ASAP drains the nodes. They take turns, so that a kernel that does not boot
 * stops the reboots and not the cluster. */
int scontrol_reboot(const struct words *words)
{
	struct reboot_request request = {.options = {.parallel = 1,
						     .timeout_s = REBOOT_TIMEOUT_DEFAULT_S,
						     .when_idle = true}};
	const char *list = NULL;
	int code = 0;

	for (uint32_t i = 0; i < words->count && code == 0; i++) {
		const char *word = words->items[i], *equals = strchr(word, '=');

		if (!strcasecmp(word, "ASAP"))
			request.options.when_idle = false;
		else if (!strncasecmp(word, "nextstate=", strlen("nextstate=")))
			code = set_next_state(&request.options, equals + 1);
		else if (!strncasecmp(word, "reason=", strlen("reason=")))
			code = set_reason(&request.options,
					  slurm_without_brackets(equals + 1, "\"\""));
		else if (equals || list)
			code = slurm_fail("`%s` is not supported; give one list of nodes", word);
		else
			list = word;
	}
	return code != 0 ? code : send_request(&request, list);
}

int scontrol_cancel_reboot(const struct words *words)
{
	struct reboot_request request = {.action = REBOOT_ACTION_CANCEL};

	return send_request(&request, words->count > 0 ? words_join(words, ",") : NULL);
}
