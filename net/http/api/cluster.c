/* Operations that describe the cluster: status, health, statistics, members and the audit log. */
#include "core/proto/node_columns.h"
#include "core/proto/node_rpc.h"
#include "net/http/api/job_request.h"
#include "net/http/api/operations.h"
#include "net/http/api/page.h"
#include "net/http/api/render.h"
#include "net/http/api/value.h"
#include "sched/shared/api/audit.h"
#include "sched/shared/api/health.h"
#include "sched/shared/api/member_filter.h"
#include "sched/shared/api/record_columns.h"
#include "sched/shared/api/worker_columns.h"
#include "sched/shared/job/spec/certified_label.h"

/* --- status and health --- */

static API_LISTING_SCHEMA(status_schema, "Status", NULL, STATUS_COLUMNS, &status_view);

const struct api_operation api_status = {
	.id = "getStatus",
	.summary = "Show the status of this scheduler and its cluster",
	.rpc = RPC_STATUS,
	.response = &status_schema,
};

static API_SCHEMA(health_schema, "Health", NULL,
		  FIELD("health", STRING, "ok, degraded or unavailable", .required = true),
		  FIELD("condition", STRING, "The most serious one, such as no-quorum",
			.required = true),
		  FIELD("problem", STRING, "The condition in words"),
		  FIELD("fix", STRING, "What to do about it"));

static void on_health(struct api_call *call, struct bytes body)
{
	enum health_condition condition = CONDITION_NO_DIRECTOR;
	json_auto_t *row = api_listing_source(body, api_director.response);

	(void)health_condition_parse(value_string(row, "condition"), &condition);
	const struct problem_description *health = health_describe(condition);

	api_respond(call, json_pack("{s:s,s:s,s:s,s:s}", "health", health_level_name(health->level),
				    "condition", health->name, "problem", health->problem, "fix",
				    health->fix));
}

const struct api_operation api_health = {
	.id = "getHealth",
	.summary = "Show the cluster's health, and how to repair it",
	.respond = on_health,
	.rpc = RPC_DIRECTOR_STATUS,
	.response = &health_schema,
};

/* --- statistics --- */

static const struct api_field stats_fields[] = {STATS_COLUMNS(COLUMN_FIELD)};
static const struct api_schema depth_schema = {
	NULL, API_COLUMNS(stats_fields, &stats_view, .parts = PART_QUEUE_DEPTH), NULL};
static const struct api_schema sample_schema = {
	"StatsSample", API_COLUMNS(stats_fields, &stats_view, .parts = PART_SAMPLE), &depth_schema};
static const struct api_schema totals_schema = {NULL, API_COLUMNS(stats_fields, &stats_view),
						&depth_schema};

static API_SCHEMA(stats_schema, "Stats", &totals_schema,
		  FIELD("history", OBJECT, "Oldest first; the last interval is in progress",
			.list = true, .schema = &sample_schema));

static void on_stats(struct api_call *call, struct bytes body)
{
	json_t *rows = api_listing_sources(body, &stats_schema);
	json_t *current = json_copy(json_array_get(rows, json_array_size(rows) - 1));

	json_object_set_new(current, "history", rows);
	api_respond(call, current);
}

const struct api_operation api_stats = {
	.id = "getStats",
	.summary = "Show queue depth and throughput, with their recent history",
	.respond = on_stats,
	.rpc = RPC_JOB_STATS,
	.response = &stats_schema,
};

/* --- members --- */

static API_LISTING_SCHEMA(member_schema, "Member", NULL, MEMBER_COLUMNS, &member_view);

static const char *const views[] = {"all", "schedulers", NULL};
static API_SCHEMA(member_query_schema, NULL, &page_schema,
		  FIELD("view", STRING, "The membership view (default: all)", .choices = views),
		  FIELD_CONSTRAINTS("Only members with all of these labels"),
		  FIELD("state", STRING, "Only members in one of these states", .list = true,
			.choices = member_filter_states),
		  FIELD("role", STRING, "Only members with one of these roles", .list = true,
			.choices = member_filter_roles));

static uint8_t read_bits(const json_t *values, const char *const *names)
{
	uint8_t bits = 0;

	for (size_t i = 0; i < json_array_size(values); i++)
		bits |= member_filter_bit(names,
					  bytes_str(json_string_value(json_array_get(values, i))));
	return bits;
}

/* The filter borrows from `input`. */
static void read_member_filter(const json_t *input, struct member_filter *out)
{
	const json_t *constraints = json_object_get(input, "constraints");

	out->states = read_bits(json_object_get(input, "state"), member_filter_states);
	out->roles = read_bits(json_object_get(input, "role"), member_filter_roles);
	out->selector_count = (uint32_t)json_array_size(constraints);
	for (uint32_t i = 0; i < out->selector_count; i++)
		out->selectors[i] = json_string_value(json_array_get(constraints, i));
}

/* The node's pages are not filtered, and only their ends have a cursor. So a page with too many
 * matches is requested again, ending at the last match that fits. */
static void on_members(struct api_call *call, struct bytes body)
{
	const uint32_t limit = value_u32(call->input, "limit", API_PAGE_MAX);
	struct member_filter filter;
	AUTO_TABLE members = {0};
	uint32_t row = 0;

	if (table_decode(body, &members) != OK) {
		api_fail_bad_response(call);
		return;
	}
	json_auto_t *items = json_array();
	read_member_filter(call->input, &filter);
	for (; row < members.row_count && json_array_size(items) < limit; row++)
		if (member_filter_matches(&filter, &members, row))
			json_array_append_new(
				items, api_render(&member_schema,
						  api_row_source(&members, row, &member_schema)));
	if (row < members.row_count)
		page_request_again(call, NULL, row);
	else if (json_array_size(items) == 0 && members.next.len > 0)
		page_request_again(call, &members.next, API_PAGE_MAX);
	else
		api_respond_list(call, json_incref(items), api_listing_cursor(body));
}

static void list_members(struct api_call *call)
{
	const bool schedulers = strcmp(value_string(call->input, "view"), "schedulers") == 0;
	const struct members_request request = {.view = schedulers ? VIEW_SCHEDULERS : VIEW_ALL};
	struct listing_query query = page_query(call, API_PAGE_MAX);
	struct member_filter filter;

	read_member_filter(call->input, &filter);
	for (uint32_t i = 0; i < filter.selector_count; i++) {
		if (is_certified_constraint(bytes_str(filter.selectors[i]))) {
			api_fail(call, 400, "constraints",
				 "certified labels apply only to jobs and groups");
			return;
		}
	}
	if (filter.selector_count || filter.states || filter.roles)
		query.limit = API_PAGE_MAX;
	page_request(call, members_request_encode(&request, api_arguments(call)), query,
		     on_members);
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

static API_LISTING_SCHEMA(audit_schema, "AuditRecord", NULL, AUDIT_COLUMNS, &audit_view);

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
