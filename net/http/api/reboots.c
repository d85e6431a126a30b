/* Operations on rolling reboots. */
#include "sched/shared/api/reboots.h"

#include <string.h>

#include "net/http/api/operations.h"
#include "net/http/api/page.h"
#include "net/http/api/value.h"

static API_LISTING_SCHEMA(reboot_schema, "Reboot", NULL, REBOOT_COLUMNS, &reboot_view);

const struct api_operation api_reboot_list = {
	.id = "listReboots",
	.summary = "List the latest reboot of each worker",
	.handler = page_list,
	.rpc = RPC_REBOOTS,
	.query = &page_schema,
	.response = &reboot_schema,
	.is_list = true,
};

#define SELECTION_FIELDS                                                                           \
	FIELD("workers", STRING, "Their names or ids", .list = true, .min = 1,                     \
	      .max = NAME_MAX_LEN, .max_items = REBOOT_NODES_MAX),                                 \
		FIELD("all", BOOL, "Select all workers instead")

static API_SCHEMA(selection_schema, "RebootSelection", NULL, SELECTION_FIELDS);

static API_SCHEMA(
	request_schema, "RebootRequest", NULL, SELECTION_FIELDS,
	FIELD("skip", BOOL, "Leave out the workers that cannot be rebooted, instead of failing"),
	FIELD("parallel", INTEGER, "Workers out of service at a time (default: 1)", .min = 1,
	      .max = UINT32_MAX),
	FIELD("timeout_s", INTEGER, "For a worker to be back and healthy (default: 900)", .min = 1,
	      .max = REBOOT_TIMEOUT_MAX_S),
	FIELD("when_idle", BOOL, "Drain no worker: wait until it happens to have no jobs"),
	FIELD("then", STRING, "What becomes of an admin's drain afterwards (default: keep)",
	      .choices = reboot_then_names),
	FIELD("reason", STRING, "Shown meanwhile", .max = REBOOT_REASON_MAX));

static struct reboot_options read_options(const json_t *input)
{
	struct reboot_options options = {
		.parallel = value_u32(input, "parallel", 1),
		.timeout_s = value_u32(input, "timeout_s", REBOOT_TIMEOUT_DEFAULT_S),
		.when_idle = value_bool(input, "when_idle")};

	for (enum reboot_then then = 0; then < REBOOT_THEN_COUNT; then++)
		if (strcmp(value_string(input, "then"), reboot_then_names[then]) == 0)
			options.then = then;
	value_copy(input, "reason", options.reason, sizeof(options.reason));
	return options;
}

static void change_reboots(struct api_call *call)
{
	struct reboot_request request = {.action = (enum reboot_action)call->operation->action,
					 .skips = value_bool(call->input, "skip"),
					 .options = read_options(call->input)};
	AUTO_BUFFER nodes = BUFFER_INIT(FRAME_MAX);

	if (value_bool(call->input, "all") == value_has_content(call->input, "workers")) {
		api_fail(call, 400, "workers", "give either `workers`, or `all`");
		return;
	}
	enum err err = value_encode_strings(json_object_get(call->input, "workers"), &nodes);

	request.nodes = buffer_bytes(&nodes);
	if (err == OK)
		err = reboot_request_encode(&request, api_arguments(call));
	api_forward(call, err);
}

#define ACTION(name) .handler = change_reboots, .rpc = RPC_REBOOT, .action = REBOOT_ACTION_##name

const struct api_operation api_reboot_start = {
	ACTION(START),
	.id = "rebootWorkers",
	.summary = "Reboot workers, a few at a time",
	.body = &request_schema,
};

const struct api_operation api_reboot_cancel = {
	ACTION(CANCEL),
	.id = "cancelReboots",
	.summary = "Return to service the workers that are not restarting",
	.body = &selection_schema,
};

const struct api_operation api_reboot_resume = {
	ACTION(RESUME),
	.id = "resumeReboots",
	.summary = "Go on with the workers that a failure has stopped",
	.body = &selection_schema,
};
