/* Operations on owners' limits. */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "net/http/api/operations.h"
#include "net/http/api/page.h"
#include "net/http/api/value.h"
#include "sched/shared/api/limits.h"

static API_LISTING_SCHEMA(quota_schema, "OwnerLimits", NULL, QUOTA_COLUMNS, &quota_view);

static void list_limits(struct api_call *call)
{
	const struct limits_request request = {0};

	page_request(call, limits_request_encode(&request, api_arguments(call)),
		     page_query(call, API_PAGE_MAX), api_respond_result);
}

const struct api_operation api_limit_list = {
	.id = "listLimits",
	.summary = "List the defaults, and the owners that have limits, jobs or recent use",
	.handler = list_limits,
	.rpc = RPC_LIMITS,
	.query = &page_schema,
	.response = &quota_schema,
	.is_list = true,
};

static void get_limits(struct api_call *call)
{
	struct limits_request request = {0};

	snprintf(request.owner, sizeof(request.owner), "%s", call->name);
	page_request(call, limits_request_encode(&request, api_arguments(call)),
		     (struct listing_query){0}, page_respond_single);
}

const struct api_operation api_limit_get = {
	.id = "getLimits",
	.summary = "Show the limits and usage of an owner, or of `default`",
	.handler = get_limits,
	.rpc = RPC_LIMITS,
	.response = &quota_schema,
};

/* --- put, patch and remove --- */

#define FIELD_NAMES(key, help)                                                                     \
	FIELD(key, STRING, help, .list = true, .min = 1, .max = NAME_MAX_LEN,                      \
	      .max_items = LIMIT_KIND_COUNT + LIMIT_RESOURCES_MAX)

static API_SCHEMA(set_schema, "OwnerLimitsRequest", NULL,
		  FIELD("running", INTEGER,
			"Jobs, array elements and parallel steps that run at a time"),
		  FIELD("queued", INTEGER, "Jobs that wait; an array is one"),
		  FIELD("cpu_percent", INTEGER, "CPU that the running jobs reserve; 100 per core"),
		  FIELD("memory_bytes", INTEGER, "Memory that the running jobs reserve"),
		  FIELD("resources", COUNT_MAP, "Units of each named resource, such as gpu"),
		  FIELD("priority", INTEGER, "The highest priority"),
		  FIELD("stored_files_bytes", INTEGER, "Files in the cluster's file store"),
		  FIELD("default_timeout_ms", INTEGER, "For jobs without a timeout"),
		  FIELD("default_memory_bytes", INTEGER, "For jobs without a memory limit"),
		  FIELD("max_timeout_ms", INTEGER, "The longest timeout"),
		  FIELD("weight", INTEGER, "In fair share (default: 1)"),
		  FIELD("fair_share", BOOL, "Only for `default`: order owners by their recent use"),
		  FIELD("half_life_ms", INTEGER, "Only for `default`: when past use counts half"),
		  FIELD_NAMES("unlimited",
			      "Fields or resources for which the default does not apply"),
		  FIELD_NAMES("unset", "Fields or resources for which the default applies again"));

static const char *set_by_name(struct owner_limits *change, const char *name, uint64_t value)
{
	for (int kind = 0; kind < LIMIT_KIND_COUNT; kind++) {
		if (strcmp(limit_infos[kind].api_name, name) != 0)
			continue;
		change->values[kind] = value;
		return value == LIMIT_UNLIMITED && limit_infos[kind].is_setting
			       ? "it cannot be unlimited"
			       : NULL;
	}
	return owner_limits_set_resource(change, name, value);
}

/* These return false after responding with an error. */

static bool read_names(struct api_call *call, const char *field, uint64_t value,
		       struct owner_limits *change)
{
	const json_t *names = json_object_get(call->input, field);

	for (size_t i = 0; i < json_array_size(names); i++) {
		const char *name = json_string_value(json_array_get(names, i));
		const char *error = set_by_name(change, name, value);

		if (error)
			return api_fail(call, 400, field, "`%s` has `%s`: %s", field, name, error);
	}
	return true;
}

static bool read_values(struct api_call *call, struct owner_limits *change)
{
	const char *name;
	json_t *count;

	for (int kind = 0; kind < LIMIT_KIND_COUNT; kind++) {
		const struct limit_info *info = &limit_infos[kind];

		if (!value_has(call->input, info->api_name))
			continue;
		const uint64_t value = info->unit == LIMIT_UNIT_BOOL
					       ? value_bool(call->input, info->api_name)
					       : value_u64(call->input, info->api_name, 0);
		if (value < info->min || value > info->max)
			return api_fail(call, 400, info->api_name,
					"`%s` must be from %" PRIu64 " to %" PRIu64, info->api_name,
					info->min, info->max);
		change->values[kind] = value;
	}
	json_object_foreach(json_object_get(call->input, "resources"), name, count)
	{
		const char *error = owner_limits_set_resource(change, name,
							      (uint64_t)json_integer_value(count));

		if (error)
			return api_fail(call, 400, "resources", "`resources`: %s", error);
	}
	return true;
}

/* The operation's action says whether the limits that the request omits are removed. */
static void set_limits(struct api_call *call)
{
	struct limit_set_request request = {.replace = call->operation->action != 0,
					    .change = owner_limits_empty()};

	snprintf(request.owner, sizeof(request.owner), "%s", call->name);
	if (read_names(call, "unset", LIMIT_REMOVE, &request.change) &&
	    read_names(call, "unlimited", LIMIT_UNLIMITED, &request.change) &&
	    read_values(call, &request.change))
		api_forward(call, limit_set_request_encode(&request, api_arguments(call)));
}

const struct api_operation api_limit_put = {
	.id = "putLimits",
	.summary = "Replace the limits of an owner, or of `default`",
	.handler = set_limits,
	.rpc = RPC_LIMIT_SET,
	.action = true,
	.repeatable = true,
	.body = &set_schema,
};

const struct api_operation api_limit_patch = {
	.id = "updateLimits",
	.summary = "Change only the given limits",
	.handler = set_limits,
	.rpc = RPC_LIMIT_SET,
	.body = &set_schema,
};

const struct api_operation api_limit_remove = {
	.id = "removeLimits",
	.summary = "Remove all of an owner's own limits, or the defaults",
	.handler = set_limits,
	.rpc = RPC_LIMIT_SET,
	.action = true,
	.repeatable = true,
};
