/* Operations on the store: the status of its replicas, and recovery. */
#include <inttypes.h>
#include <stdio.h>

#include "core/base/text.h"
#include "core/proto/node_columns.h"
#include "core/proto/node_rpc.h"
#include "core/proto/status_values.h"
#include "net/http/api/operations.h"
#include "net/http/api/render.h"
#include "net/http/api/value.h"

#define STATUS_TIMEOUT_MS 6000u /* long enough to detect a dead node */

static API_SCHEMA(node_schema, NULL, NULL,
		  FIELD("node", STRING, "The scheduler's name", .required = true),
		  FIELD("error", STRING, "Why it gave no status; the other fields are then null"));
static API_LISTING_SCHEMA(replica_schema, "Replica", &node_schema, REPLICA_COLUMNS, &replica_view);

static void respond_with_replicas(struct exchange *x)
{
	struct api_call *call = x->state;

	api_respond_list(call, json_incref(call->result), NULL);
}

static void on_replica(struct exchange *x, uint32_t index, const struct rpc_response *response)
{
	struct api_call *call = x->state;
	uint32_t *pending = call->state;

	if (response->code == EXIT_OK)
		json_array_set_new(call->result, index,
				   api_render(&replica_schema,
					      api_listing_source(response->body, &replica_schema)));
	else
		json_object_set_new(json_array_get(call->result, index), "error",
				    json_from_bytes(response->error));
	if (--*pending == 0)
		respond_with_replicas(x);
}

/* Ask in parallel, so that an unresponsive scheduler does not delay the others. */
static void on_schedulers(struct api_call *call, struct bytes body)
{
	uint32_t *pending = api_state_new(call, sizeof(*pending), NULL);
	json_auto_t *members = api_listing_sources(body, api_member_list.response);

	call->result = json_array();
	for (size_t i = 0; i < json_array_size(members); i++) {
		const json_t *member = json_array_get(members, i);

		if (!member_text_is_live(value_string(member, "state")) ||
		    id_is_none(value_id(member, "id")))
			continue;
		json_array_append_new(
			call->result,
			api_render(&replica_schema,
				   json_pack("{s:s,s:s}", "node", value_string(member, "name"),
					     "error", "no response")));
		exchange_rpc(call->x, RPC_STORE_STATUS, value_id(member, "id"), RPC_NO_ARGUMENTS,
			     (*pending)++, on_replica);
	}
	exchange_after(call->x, STATUS_TIMEOUT_MS, respond_with_replicas);
}

static void list_replicas(struct api_call *call)
{
	const struct members_request request = {.view = VIEW_SCHEDULERS};

	api_rpc(call, RPC_MEMBERS, members_request_encode(&request, api_arguments(call)),
		on_schedulers);
}

const struct api_operation api_store_status = {
	.id = "listReplicas",
	.summary = "Show each scheduler's replica",
	.handler = list_replicas,
	.rpc = RPC_STORE_STATUS,
	.response = &replica_schema,
	.is_list = true,
};

/* --- recovery --- */

static API_SCHEMA(confirm_schema, NULL, NULL,
		  FIELD("confirm", STRING,
			"Omit it for a preview. To execute, send the preview's value to the same "
			"scheduler."));

static API_SCHEMA(loss_schema, "ConfirmLossRequest", &confirm_schema,
		  FIELD("nodes", STRING, "Every voter that is lost", .required = true, .list = true,
			.min = 1, .max = NAME_MAX_LEN, .min_items = 1,
			.max_items = STORE_REPLICAS_MAX),
		  FIELD("force", BOOL,
			"Continue even if that drops jobs which a running node has"));

static API_SCHEMA(retire_schema, "RetireRequest", &confirm_schema,
		  FIELD("side", STRING, "The side to retire, from /v1/store", .required = true,
			.min = 1, .max = NAME_MAX_LEN));

static API_SCHEMA(recovery_schema, "Recovery", NULL,
		  FIELD("executed", BOOL, "False for a preview", .required = true),
		  FIELD("confirm", STRING,
			"Of a preview; valid while the situation stays the same"),
		  FIELD("description", STRING, "What would happen, or has happened",
			.required = true));

static void on_recovery(struct api_call *call, struct bytes body)
{
	const bool executed = value_has(call->input, "confirm");
	struct recovery_response response;

	if (recovery_response_decode(body, &response) != OK)
		api_fail_bad_response(call);
	else
		api_respond(call,
			    json_pack("{s:b,s:o*,s:o}", "executed", executed, "confirm",
				      executed ? NULL : json_sprintf("%" PRIu64, response.digest),
				      "description", json_from_bytes(response.text)));
}

static void recover(struct api_call *call)
{
	const json_t *nodes = json_object_get(call->input, "nodes");
	struct recovery_request request = {.execute = value_has(call->input, "confirm"),
					   .name_count =
						   nodes ? (uint32_t)json_array_size(nodes) : 1,
					   .force = value_bool(call->input, "force")};

	if (request.execute &&
	    text_to_u64(value_string(call->input, "confirm"), &request.digest) != OK) {
		api_fail(call, 400, "confirm", "`confirm` must be the value from a preview");
		return;
	}
	value_copy(call->input, "side", request.names[0], sizeof(request.names[0]));
	for (size_t i = 0; i < json_array_size(nodes); i++)
		snprintf(request.names[i], sizeof(request.names[i]), "%s",
			 json_string_value(json_array_get(nodes, i)));
	call->retry_window_ms = 0;
	api_rpc(call, call->operation->rpc, recovery_request_encode(&request, api_arguments(call)),
		on_recovery);
}

const struct api_operation api_confirm_loss = {
	.id = "confirmLoss",
	.summary = "Recover after permanently losing a majority of the voters",
	.description =
		"If they are in fact running in another partition, the jobs that they accept there "
		"are dropped.",
	.handler = recover,
	.rpc = RPC_CONFIRM_LOSS,
	.body = &loss_schema,
	.response = &recovery_schema,
};

const struct api_operation api_store_retire = {
	.id = "retireSide",
	.summary = "Resolve a split brain by retiring one side",
	.description = "Send this to a scheduler of the side to keep.",
	.handler = recover,
	.rpc = RPC_RETIRE,
	.body = &retire_schema,
	.response = &recovery_schema,
};
