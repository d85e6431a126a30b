/* Operations on the director role: its status, switch-over and the failover drill. */
#include "core/proto/node_columns.h"
#include "net/http/api/operations.h"
#include "net/http/api/render.h"
#include "net/http/api/value.h"
#include "sched/shared/api/role.h"

#define DETAILS_TIMEOUT_MS 1000u
#define DRILL_TIMEOUT_MS   30000u /* far longer than a failover should take */

static const struct api_field director_fields[] = {DIRECTOR_COLUMNS(COLUMN_FIELD)};
static const struct api_schema member_schema = {
	"StoreMember", API_COLUMNS(director_fields, &director_view, .parent = "members"), NULL};
static const struct api_schema role_schema = {NULL, API_COLUMNS(director_fields, &director_view),
					      NULL};

static API_SCHEMA(director_schema, "Director", &role_schema,
		  FIELD("members", OBJECT, "The store's members", .list = true,
			.schema = &member_schema));

/* Collect the member of each row in the first. */
static json_t *read_director(struct bytes body)
{
	json_t *rows = api_listing_sources(body, &director_schema), *members = json_array();
	json_t *director = json_incref(json_array_get(rows, 0));

	for (size_t i = 0; i < json_array_size(rows); i++)
		json_array_append(members, json_object_get(json_array_get(rows, i), "members"));
	json_object_set_new(director, "members", members);
	json_decref(rows);
	return director;
}

static void respond_with_local_view(struct exchange *x)
{
	struct api_call *call = x->state;

	api_respond(call, json_incref(call->result));
}

static void on_details(struct exchange *x, uint32_t tag, const struct rpc_response *response)
{
	(void)tag;
	if (response->code == EXIT_OK)
		api_respond(x->state, read_director(response->body));
	else
		respond_with_local_view(x);
}

/* Only the director knows the replication lag, but the answer must not depend on it. */
static void on_local_view(struct api_call *call, struct bytes body)
{
	call->result = read_director(body);
	const struct id director = value_id(call->result, "id");

	if (id_is_none(director)) {
		respond_with_local_view(call->x);
		return;
	}
	exchange_rpc(call->x, RPC_DIRECTOR_STATUS, director, RPC_NO_ARGUMENTS, 0, on_details);
	exchange_after(call->x, DETAILS_TIMEOUT_MS, respond_with_local_view);
}

const struct api_operation api_director = {
	.id = "getDirector",
	.summary = "Show the director, the standbys and the voters",
	.respond = on_local_view,
	.rpc = RPC_DIRECTOR_STATUS,
	.response = &director_schema,
};

/* --- moving the role. These requests are not retried: the next director would move it again. --- */

static API_SCHEMA(change_schema, "RoleChange", NULL,
		  FIELD("from", STRING, "The previous director", .required = true),
		  FIELD("to", STRING, "The new director", .required = true),
		  FIELD("took_ms", INTEGER, "How long the change took", .required = true));

static void on_change(struct api_call *call, struct bytes body)
{
	struct role_change change;
	enum err err = call->method == RPC_DRILL ? drill_result_response_decode(body, &change)
						 : switchover_response_decode(body, &change);

	if (err != OK)
		api_fail_bad_response(call);
	else
		api_respond(call, json_pack("{s:o,s:o,s:o}", "from", json_from_string(change.from),
					    "to", json_from_string(change.to), "took_ms",
					    value_from_u64(change.took_ms)));
}

static API_SCHEMA(switch_schema, "SwitchOverRequest", NULL,
		  FIELD("to", STRING, "A name or id prefix (default: an up-to-date standby)",
			.max = NAME_MAX_LEN),
		  FIELD("wait", BOOL,
			"First wait for the jobs on the director's own worker to end"),
		  FIELD("force", BOOL, "Switch even while such jobs are running"));

/* With `wait`, a timeout means that the director is still waiting for jobs. */
static bool keep_waiting(struct api_call *call, const struct rpc_response *response)
{
	if (response->code != EXIT_TIMEOUT || !value_bool(call->input, "wait"))
		return false;
	api_rpc(call, RPC_SWITCH_OVER, OK, on_change);
	return true;
}

static void switch_over(struct api_call *call)
{
	struct switchover_request request = {.wait = value_bool(call->input, "wait"),
					     .force = value_bool(call->input, "force")};

	if (request.wait && request.force) {
		api_fail(call, 400, "force", "`wait` and `force` cannot be combined");
		return;
	}
	value_copy(call->input, "to", request.to, sizeof(request.to));
	call->retry_window_ms = 0;
	call->failed = keep_waiting;
	api_rpc(call, RPC_SWITCH_OVER, switchover_request_encode(&request, api_arguments(call)),
		on_change);
}

const struct api_operation api_switch_over = {
	.id = "switchOver",
	.summary = "Transfer the director role to a standby",
	.handler = switch_over,
	.rpc = RPC_SWITCH_OVER,
	.body = &switch_schema,
	.response = &change_schema,
};

static void on_drill_started(struct api_call *call, struct bytes body)
{
	struct drill_request request = {.start = false};

	if (drill_start_response_decode(body, &request.epoch) != OK) {
		api_fail_bad_response(call);
		return;
	}
	call->repeatable = true;
	call->retry_window_ms = DRILL_TIMEOUT_MS;
	api_rpc(call, RPC_DRILL, drill_request_encode(&request, api_arguments(call)), on_change);
}

static void start_drill(struct api_call *call)
{
	const struct drill_request request = {.start = true};

	call->retry_window_ms = 0;
	api_rpc(call, RPC_DRILL, drill_request_encode(&request, api_arguments(call)),
		on_drill_started);
}

const struct api_operation api_drill = {
	.id = "runDrill",
	.summary = "Test failover by making the director hang",
	.handler = start_drill,
	.rpc = RPC_DRILL,
	.response = &change_schema,
};
