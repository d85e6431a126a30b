/* Operations on worker groups. */
#include "sched/shared/api/groups.h"

#include "net/http/api/job_request.h"
#include "net/http/api/jobs.h"
#include "net/http/api/operations.h"
#include "net/http/api/page.h"
#include "net/http/api/value.h"
#include "sched/shared/api/worker_columns.h"

static json_t *zip_members(json_t *row)
{
	const json_t *names = json_object_get(row, "member_names");
	const json_t *priorities = json_object_get(row, "member_priorities");
	json_t *members = json_array();

	for (size_t i = 0; i < json_array_size(names); i++)
		json_array_append_new(members,
				      json_pack("{s:O,s:O?}", "name", json_array_get(names, i),
						"priority", json_array_get(priorities, i)));
	return members;
}

static const struct api_field member_fields[] = {
	FIELD("name", STRING, "A worker's name or id", .required = true, .min = 1,
	      .max = NAME_MAX_LEN),
	FIELD("priority", INTEGER,
	      "Higher is preferred. The default is 0, or with fixed-priority, one below the "
	      "previous member's.",
	      .max = UINT32_MAX),
	{0},
};
static const struct api_schema member_schema = {"GroupMember", member_fields, NULL};
static const struct api_schema member_request_schema = {"GroupMemberRequest", member_fields, NULL};

static API_LISTING_SCHEMA(group_schema, "Group", NULL, GROUP_COLUMNS, &group_view);

const struct api_operation api_group_list = {
	.id = "listGroups",
	.summary = "List the worker groups",
	.handler = page_list,
	.rpc = RPC_GROUPS,
	.query = &page_schema,
	.response = &group_schema,
	.is_list = true,
};

static void get_group(struct api_call *call)
{
	struct listing_query query = {0};

	memcpy(query.name, call->name, sizeof(query.name));
	page_request(call, OK, query, page_respond_single);
}

const struct api_operation api_group_get = {
	.id = "getGroup",
	.summary = "Show a worker group",
	.handler = get_group,
	.rpc = RPC_GROUPS,
	.response = &group_schema,
};

static enum err encode_name(struct api_call *call)
{
	struct group_request request;

	memcpy(request.name, call->name, sizeof(request.name));
	return group_request_encode(&request, api_arguments(call));
}

static void list_workers(struct api_call *call)
{
	jobs_explain_placement(call, encode_name(call));
}

const struct api_operation api_group_workers = {
	.id = "listGroupWorkers",
	.summary = "Show which workers would take a job of the group",
	.handler = list_workers,
	.rpc = RPC_GROUP,
	.query = &page_schema,
	.response = &placement_schema,
};

static void remove_group(struct api_call *call)
{
	api_forward(call, encode_name(call));
}

const struct api_operation api_group_remove = {
	.id = "removeGroup",
	.summary = "Remove a worker group",
	.handler = remove_group,
	.rpc = RPC_GROUP_REMOVE,
};

/* --- put and patch --- */

static API_SCHEMA(set_schema, "GroupRequest", NULL,
		  FIELD("policy", STRING, "How a worker is chosen (default: pack-gpus)",
			.choices = group_policy_names),
		  FIELD("packs_gpus", BOOL,
			"If true with round-robin, as `all` is listed, the policy is the default"),
		  FIELD_CONSTRAINTS("Select the workers by their labels"),
		  FIELD("members", OBJECT, "List the workers instead", .list = true,
			.schema = &member_request_schema, .max_items = GROUP_MEMBERS_MAX),
		  FIELD("max_active", INTEGER, "The limit on running jobs; 0 for none",
			.max = UINT32_MAX));

/* As group_members_encode(), whose text form cannot hold every name. */
static enum err encode_members(const json_t *members, enum group_policy policy, struct buffer *out)
{
	const uint32_t count = (uint32_t)json_array_size(members);
	uint32_t next = count;
	struct pack p = pack_message(out, 2 * count);

	for (uint32_t i = 0; i < count; i++) {
		const json_t *member = json_array_get(members, i);
		uint32_t priority =
			value_u32(member, "priority", policy == POLICY_FIXED_PRIORITY ? next : 0);

		pack_str(&p, value_string(member, "name"));
		pack_u64(&p, priority);
		next = priority > 0 ? priority - 1 : 0;
	}
	return pack_end(&p);
}

static enum err encode_record(const json_t *input, struct buffer *out)
{
	struct group_record record = {.max_active = value_u32(input, "max_active", 0)};
	AUTO_BUFFER constraints = BUFFER_INIT(JOB_TEXT_MAX);
	AUTO_BUFFER members = BUFFER_INIT(JOB_TEXT_MAX);

	(void)group_policy_parse(value_string(input, "policy"), &record.policy);
	enum err err = value_encode_strings(json_object_get(input, "constraints"), &constraints);

	if (err == OK)
		err = encode_members(json_object_get(input, "members"), record.policy, &members);
	record.constraints = buffer_bytes(&constraints);
	record.members = buffer_bytes(&members);
	if (err == OK)
		err = group_record_encode(&record, out);
	return err;
}

/* Until it is changed, `all` is listed as round-robin with `packs_gpus`. */
static bool chooses_policy(const json_t *input)
{
	enum group_policy policy;

	return group_policy_parse(value_string(input, "policy"), &policy) &&
	       !(policy == POLICY_ROUND_ROBIN && value_bool(input, "packs_gpus"));
}

/* The operation's action is the mask of fields that it sets even if they are absent. */
static void set_group(struct api_call *call)
{
	struct group_set_request request = {.fields = (uint32_t)call->operation->action};
	AUTO_BUFFER record = BUFFER_INIT(JOB_TEXT_MAX);

	if (value_has(call->input, "policy"))
		request.fields |= GROUP_FIELD_POLICY;
	if ((request.fields & GROUP_FIELD_POLICY) && !chooses_policy(call->input))
		request.fields |= GROUP_FIELD_DEFAULT_POLICY;
	if (value_has(call->input, "members") || value_has(call->input, "constraints"))
		request.fields |= GROUP_FIELD_MEMBERS;
	if (value_has(call->input, "max_active"))
		request.fields |= GROUP_FIELD_MAX_ACTIVE;
	memcpy(request.name, call->name, sizeof(request.name));
	enum err err = encode_record(call->input, &record);

	request.record = buffer_bytes(&record);
	api_forward(call,
		    err == OK ? group_set_request_encode(&request, api_arguments(call)) : err);
}

const struct api_operation api_group_put = {
	.id = "putGroup",
	.summary = "Create or replace a worker group",
	.handler = set_group,
	.rpc = RPC_GROUP_SET,
	.action = GROUP_FIELDS_ALL,
	.repeatable = true,
	.body = &set_schema,
};

const struct api_operation api_group_patch = {
	.id = "updateGroup",
	.summary = "Create a worker group, or change only the given fields",
	.handler = set_group,
	.rpc = RPC_GROUP_SET,
	.repeatable = true,
	.body = &set_schema,
};
