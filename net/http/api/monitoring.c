/* The problem list and the Prometheus endpoints. None needs a director, so all work during an outage. */
#include "net/http/api/operations.h"
#include "net/http/api/page.h"
#include "net/http/api/render.h"
#include "net/http/api/value.h"
#include "sched/shared/api/problem_listing.h"

#define HOST_HEADER_MAX 260u /* a DNS name and a port */

/* --- problems --- */

static API_LISTING_SCHEMA(problem_schema, "Problem", NULL, PROBLEM_COLUMNS, &problem_view);

static void list_problems(struct api_call *call)
{
	api_forward(call, buffer_append(api_arguments(call), PROBLEMS_OF_ALL_KINDS));
}

const struct api_operation api_problem_list = {
	.id = "listProblems",
	.summary = "List whatever has stopped work, or soon will",
	.handler = list_problems,
	.rpc = RPC_PROBLEMS,
	.response = &problem_schema,
	.is_list = true,
};

/* --- metrics --- */

static API_SCHEMA(metrics_query_schema, NULL, NULL,
		  FIELD("node", STRING, "The id of any member (default: this scheduler)",
			.max = ID_TEXT_LEN));

static void on_metrics(struct api_call *call, struct bytes body)
{
	exchange_respond(call->x, 200, "text/plain; version=0.0.4; charset=utf-8", body);
}

static void get_metrics(struct api_call *call)
{
	if (value_has(call->input, "node") &&
	    id_parse(value_string(call->input, "node"), &call->node) != OK) {
		api_fail(call, 400, "node", "`node` must be a full node id; see /v1/members");
		return;
	}
	/* A failed scrape is how Prometheus learns that a node is down. */
	call->retry_window_ms = 0;
	api_rpc(call, RPC_METRICS, OK, on_metrics);
}

const struct api_operation api_metrics = {
	.id = "getMetrics",
	.summary = "Show a node's metrics in the Prometheus text format",
	.handler = get_metrics,
	.rpc = RPC_METRICS,
	.query = &metrics_query_schema,
	.response_type = "text/plain",
};

/* --- service discovery --- */

static const char *const roles[] = {"scheduler", "worker", "member", NULL};
static API_SCHEMA(target_query_schema, NULL, NULL,
		  FIELD("role", STRING, "Only the nodes with this as their highest role",
			.choices = roles));

static API_SCHEMA(target_schema, "PrometheusTarget", NULL,
		  FIELD("targets", STRING, "The Host header of this request", .list = true),
		  FIELD("labels", MAP, "instance, node_id, role, zone and the scrape parameters"));

static void add_target(struct api_call *call, const json_t *member)
{
	const json_t *first_role = json_array_get(json_object_get(member, "roles"), 0);
	const char *role = json_is_string(first_role) ? json_string_value(first_role) : "";
	const char *wanted = value_string(call->input, "role");
	const char *id = value_string(member, "id");

	if (strcmp(value_string(member, "state"), "left") == 0 ||
	    (wanted[0] && strcmp(wanted, role) != 0))
		return;
	json_t *labels =
		json_pack("{s:s,s:s,s:s,s:s,s:s,s:s}", "__scheme__", "https", "__param_node", id,
			  "node_id", id, "role", role, "instance", value_string(member, "name"),
			  "zone", value_string(member, "zone"));
	json_t *host = json_from_string(exchange_header(call->x, "Host"));

	json_array_append_new(call->result,
			      json_pack("{s:[o],s:o}", "targets", host, "labels", labels));
}

/* Prometheus does not page, so the response holds all pages. */
static void on_members(struct api_call *call, struct bytes body)
{
	json_auto_t *members = api_listing_sources(body, api_member_list.response);
	json_auto_t *cursor = api_listing_cursor(body);

	for (size_t i = 0; i < json_array_size(members); i++)
		add_target(call, json_array_get(members, i));
	if (!members)
		api_fail_bad_response(call);
	else if (cursor)
		page_request_members(call, json_string_value(cursor), on_members);
	else
		exchange_respond_json(call->x, 200, json_incref(call->result));
}

static void list_targets(struct api_call *call)
{
	const char *host = exchange_header(call->x, "Host");

	if (!host || !host[0] || strlen(host) > HOST_HEADER_MAX) {
		api_fail(call, 400, "Host", "the Host header must be the address to scrape");
		return;
	}
	call->result = json_array();
	page_request_members(call, "", on_members);
}

const struct api_operation api_prometheus_targets = {
	.id = "listPrometheusTargets",
	.summary = "List the nodes for Prometheus HTTP service discovery",
	.description =
		"A failed node stays listed while gossip remembers it. A stopped one does not.",
	.handler = list_targets,
	.rpc = RPC_MEMBERS,
	.query = &target_query_schema,
	.response = &target_schema,
	.is_array = true,
};
