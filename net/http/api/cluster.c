/* Operations that describe the cluster: status, health, statistics, members and the audit log. */
#include "core/base/text.h"
#include "core/proto/node_rpc.h"
#include "net/http/api/operations.h"
#include "net/http/api/page.h"
#include "net/http/api/render.h"
#include "net/http/api/value.h"
#include "sched/api/audit.h"
#include "sched/api/health.h"

/* --- status and health --- */

static json_t *uptime_ms(json_t *row)
{
	return value_from_u64(value_u64(row, "uptime_s", 0) * 1000);
}

static json_t *node_time(json_t *row)
{
	return json_string(text_time(value_u64(row, "clock_ms", 0) * 1000).s);
}

static const struct api_field status_fields[] = {
	FIELD("name", STRING, "The scheduler that answered", .required = true),
	FIELD("id", STRING, "Its node id", .required = true),
	FIELD("address", STRING, "Its private address", .required = true),
	FIELD("version", STRING, "Its version", .required = true),
	FIELD("uptime_ms", INTEGER, "Its uptime", .required = true, .compute = uptime_ms),
	FIELD("time", TIME, "Its clock", .required = true, .compute = node_time),
	FIELD("ready", BOOL, "It knows a director", .required = true),
	FIELD("cluster", STRING, "The cluster's name", .required = true),
	FIELD("members", INTEGER, "Live nodes", .required = true),
	FIELD("schedulers", INTEGER, "Live schedulers", .required = true),
	FIELD("director", STRING, "The director's name"),
	FIELD("generation", INTEGER, "Increases with each confirmed loss", .required = true),
	FIELD("term", INTEGER, "Increases with each election", .required = true, .column = "epoch"),
	FIELD("schema_version", INTEGER, "Of the replicated state", .column = "level"),
	FIELD("state", STRING, "Of the director role, such as coupled", .required = true),
	FIELD("held", STRING, "Describes a hold for a stopped director"),
	FIELD("health", STRING, "ok, degraded or unavailable", .required = true),
	FIELD("problem", STRING, "Why the health is not ok"),
	{0},
};
static const struct api_schema status_schema = {"Status", status_fields, NULL};

const struct api_operation api_status = {
	.id = "getStatus",
	.summary = "Show the status of this scheduler and its cluster",
	.rpc = RPC_STATUS,
	.response = &status_schema,
};

static const struct api_field health_fields[] = {
	FIELD("health", STRING, "ok, degraded or unavailable", .required = true),
	FIELD("condition", STRING, "The most serious one, such as no-quorum", .required = true),
	FIELD("problem", STRING, "The condition in words"),
	FIELD("fix", STRING, "What to do about it"),
	{0},
};
static const struct api_schema health_schema = {"Health", health_fields, NULL};

static void on_health(struct api_call *call, struct bytes body)
{
	enum health_condition condition = CONDITION_NO_DIRECTOR;
	json_t *row = api_listing_first(body);

	(void)health_condition_parse(value_string(row, "condition"), &condition);
	json_decref(row);
	const struct health_description *health = health_describe(condition);

	api_respond(call, json_pack("{s:s,s:s,s:s,s:s}", "health", health_level_name(health->level),
				    "condition", health->name, "problem", health->problem, "fix",
				    health->fix));
}

static void get_health(struct api_call *call)
{
	api_rpc(call, RPC_DIRECTOR_STATUS, OK, on_health);
}

const struct api_operation api_health = {
	.id = "getHealth",
	.summary = "Show the cluster's health, and how to repair it",
	.handler = get_health,
	.rpc = RPC_DIRECTOR_STATUS,
	.response = &health_schema,
};

/* --- statistics --- */

static const struct api_field depth_fields[] = {
	FIELD("waiting", INTEGER, "Jobs that neither run nor have ended", .required = true),
	FIELD("queued", INTEGER, "Those of them that wait only for a slot", .required = true),
	FIELD("running", INTEGER, "Jobs that are assigned to a worker", .required = true),
	{0},
};
static const struct api_schema depth_schema = {NULL, depth_fields, NULL};

static const struct api_field sample_fields[] = {
	FIELD("time", TIME, "Of the interval", .required = true),
	FIELD("submitted", INTEGER, "Jobs submitted in it", .required = true),
	FIELD("succeeded", INTEGER, "Jobs that succeeded in it", .required = true),
	FIELD("failed", INTEGER, "Jobs that failed in it", .required = true),
	{0},
};
static const struct api_schema sample_schema = {"StatsSample", sample_fields, &depth_schema};

static const struct api_field stats_fields[] = {
	FIELD("ended", INTEGER, "Jobs in the history", .required = true),
	FIELD("workers", INTEGER, "Registered workers", .required = true),
	FIELD("workers_connected", INTEGER, "Connected workers", .required = true),
	FIELD("slots_used", INTEGER, "Slots in use", .required = true),
	FIELD("slots_total", INTEGER, "Slots offered", .required = true),
	FIELD("interval_ms", INTEGER, "The time between samples", .required = true),
	FIELD("history", OBJECT, "Oldest first; the last interval is in progress", .list = true,
	      .schema = &sample_schema),
	{0},
};
static const struct api_schema stats_schema = {"Stats", stats_fields, &depth_schema};

static void on_stats(struct api_call *call, struct bytes body)
{
	json_t *rows = api_listing_rows(body, NULL);
	json_t *current = json_copy(json_array_get(rows, json_array_size(rows) - 1));

	json_object_set_new(current, "history", rows);
	api_respond(call, current);
}

static void get_stats(struct api_call *call)
{
	api_rpc(call, RPC_JOB_STATS, OK, on_stats);
}

const struct api_operation api_stats = {
	.id = "getStats",
	.summary = "Show queue depth and throughput, with their recent history",
	.handler = get_stats,
	.rpc = RPC_JOB_STATS,
	.response = &stats_schema,
};

/* --- members --- */

static json_t *state_age_ms(json_t *row)
{
	return value_from_u64(value_u64(row, "since_s", 0) * 1000);
}

static const struct api_field member_fields[] = {
	FIELD("id", STRING, "The node id", .required = true),
	FIELD("name", STRING, "The node's name", .required = true),
	FIELD("address", STRING, "Its gossip address in this view", .required = true),
	FIELD("roles", STRING, "scheduler, worker or both", .list = true, .column = "role_list"),
	FIELD("zone", STRING, "Its failure zone"),
	FIELD("state", STRING, "alive, suspect, dead or left", .required = true),
	FIELD("state_age_ms", INTEGER, "Time in that state", .required = true,
	      .compute = state_age_ms),
	FIELD("labels", MAP, "Its labels", .column = "label_list"),
	FIELD("version", STRING, "Its version"),
	FIELD("incarnation", INTEGER, "Its SWIM incarnation number", .required = true),
	{0},
};
static const struct api_schema member_schema = {"Member", member_fields, NULL};

static const char *const views[] = {"all", "schedulers", NULL};
static const struct api_field member_query_fields[] = {
	FIELD("view", STRING, "The membership view (default: all)", .choices = views),
	{0},
};
static const struct api_schema member_query_schema = {NULL, member_query_fields, &page_schema};

static void list_members(struct api_call *call)
{
	const bool schedulers = strcmp(value_string(call->input, "view"), "schedulers") == 0;
	const struct members_request request = {.view = schedulers ? VIEW_SCHEDULERS : VIEW_ALL};

	page_request(call, members_request_encode(&request, api_arguments(call)),
		     page_query(call, API_PAGE_MAX), api_respond_result);
}

const struct api_operation api_member_list = {
	.id = "listMembers",
	.summary = "List the members that this scheduler knows by gossip",
	.handler = list_members,
	.rpc = RPC_MEMBERS,
	.query = &member_query_schema,
	.response = &member_schema,
	.is_list = true,
};

/* --- audit --- */

static const struct api_field audit_fields[] = {
	FIELD("time", TIME, "When it was recorded", .required = true, .column = "when"),
	FIELD("user", STRING, "The user or token; null for a local user", .column = "principal"),
	FIELD("uid", INTEGER, "Identifies a local user"),
	FIELD("node", STRING, "The node that received the request"),
	FIELD("action", STRING, "Such as drain", .required = true, .column = "what"),
	FIELD("detail", STRING, "What it applied to", .column = "text"),
	{0},
};
static const struct api_schema audit_schema = {"AuditRecord", audit_fields, NULL};

static void list_audit(struct api_call *call)
{
	page_request(call, audit_request_encode(&(struct audit_request){0}, api_arguments(call)),
		     page_query(call, API_PAGE_DEFAULT), api_respond_result);
}

const struct api_operation api_audit_list = {
	.id = "listAudit",
	.summary = "List the audit log, newest first",
	.handler = list_audit,
	.rpc = RPC_AUDIT,
	.query = &page_history_schema,
	.response = &audit_schema,
	.is_list = true,
};
