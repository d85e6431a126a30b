/* The table of limits, their record, and changes to it. */
#include "sched/shared/auth/owner_limits.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "core/base/limits.h"
#include "sched/shared/job/records/state_key.h"
#include "sched/shared/proto/resources.h"

#define COUNT_MAX          1000000000u
#define BYTES_MAX          (UINT64_C(1) << 60)
#define DURATION_MAX_MS    (UINT64_C(3650) * 24 * 3600 * 1000)
#define DEFAULT_MEMORY_MIN (UINT64_C(1) << 20)
/* Every record has the values before this one. */
#define FIRST_OPTIONAL_KIND LIMIT_DEFAULT_MEMORY

const struct limit_info limit_infos[LIMIT_KIND_COUNT] = {
	[LIMIT_RUNNING] = {"running", "running", LIMIT_UNIT_COUNT, .max = COUNT_MAX},
	[LIMIT_QUEUED] = {"queued", "queued", LIMIT_UNIT_COUNT, .max = COUNT_MAX},
	[LIMIT_CPU] = {"cpu", "cpu_percent", LIMIT_UNIT_CPU_PERCENT, .max = COUNT_MAX},
	[LIMIT_MEMORY] = {"memory", "memory_bytes", LIMIT_UNIT_BYTES, .max = BYTES_MAX},
	[LIMIT_PRIORITY] = {"priority", "priority", LIMIT_UNIT_COUNT, .max = JOB_PRIORITY_MAX},
	[LIMIT_STORED_FILES] = {"stored-files", "stored_files_bytes", LIMIT_UNIT_BYTES,
				.max = BYTES_MAX},
	[LIMIT_DEFAULT_TIMEOUT] = {"default-timeout", "default_timeout_ms", LIMIT_UNIT_MS, .min = 1,
				   .max = DURATION_MAX_MS},
	[LIMIT_MAX_TIMEOUT] = {"max-timeout", "max_timeout_ms", LIMIT_UNIT_MS, .min = 1,
			       .max = DURATION_MAX_MS},
	[LIMIT_WEIGHT] = {"weight", "weight", LIMIT_UNIT_COUNT, .min = 1, .max = 1000000,
			  .is_setting = true},
	[LIMIT_FAIR_SHARE] = {"fair-share", "fair_share", LIMIT_UNIT_BOOL, .max = 1,
			      .is_setting = true, .default_only = true},
	[LIMIT_HALF_LIFE] = {"half-life", "half_life_ms", LIMIT_UNIT_MS, .min = 1000,
			     .max = DURATION_MAX_MS, .is_setting = true, .default_only = true},
	[LIMIT_DEFAULT_MEMORY] = {"default-memory", "default_memory_bytes", LIMIT_UNIT_BYTES,
				  .min = DEFAULT_MEMORY_MIN, .max = BYTES_MAX},
};

struct owner_limits owner_limits_empty(void)
{
	struct owner_limits limits = {0};

	for (int kind = 0; kind < LIMIT_KIND_COUNT; kind++)
		limits.values[kind] = LIMIT_UNSET;
	return limits;
}

bool owner_limits_is_empty(const struct owner_limits *limits)
{
	for (int kind = 0; kind < LIMIT_KIND_COUNT; kind++)
		if (limits->values[kind] != LIMIT_UNSET)
			return false;
	return limits->resource_count == 0;
}

bool owner_limits_equal(const struct owner_limits *a, const struct owner_limits *b)
{
	bool equal = a->resource_count == b->resource_count &&
		     memcmp(a->values, b->values, sizeof(a->values)) == 0;

	for (uint32_t i = 0; equal && i < a->resource_count; i++)
		equal = strcmp(a->resources[i].name, b->resources[i].name) == 0 &&
			a->resources[i].value == b->resources[i].value;
	return equal;
}

enum limit_kind limit_kind_find(const char *name)
{
	enum limit_kind kind = LIMIT_RUNNING;

	while (kind < LIMIT_KIND_COUNT && strcmp(limit_infos[kind].name, name) != 0)
		kind++;
	return kind;
}

struct text_short limit_text(enum limit_unit unit, uint64_t value)
{
	struct text_short out;

	if (!limit_is_number(value))
		snprintf(out.s, sizeof(out.s), value == LIMIT_UNLIMITED ? "unlimited" : "unset");
	else if (unit == LIMIT_UNIT_CPU_PERCENT)
		out = resources_cpu_text(value);
	else if (unit == LIMIT_UNIT_BYTES)
		out = resources_memory_text(value);
	else if (unit == LIMIT_UNIT_MS)
		out = text_duration(value <= UINT64_MAX / 1000 ? value * 1000 : UINT64_MAX);
	else if (unit == LIMIT_UNIT_BOOL)
		snprintf(out.s, sizeof(out.s), value ? "on" : "off");
	else
		snprintf(out.s, sizeof(out.s), "%" PRIu64, value);
	return out;
}

uint64_t owner_limits_value(const struct owner_limits *own, const struct owner_limits *defaults,
			    enum limit_kind kind)
{
	if (own && own->values[kind] != LIMIT_UNSET)
		return own->values[kind];
	return defaults && defaults->values[kind] != LIMIT_UNSET ? defaults->values[kind]
								 : LIMIT_UNLIMITED;
}

const struct resource_limit *owner_limits_find_resource(const struct owner_limits *limits,
							const char *name)
{
	for (uint32_t i = 0; limits && i < limits->resource_count; i++)
		if (strcmp(limits->resources[i].name, name) == 0)
			return &limits->resources[i];
	return NULL;
}

/* --- Changes --- */

const char *owner_limits_set_resource(struct owner_limits *limits, const char *name, uint64_t value)
{
	char request[RESOURCE_REQUEST_SIZE] = "";
	const char *error = resource_request_add(request, name, 1);

	if (error)
		return error;
	if (value == LIMIT_UNSET || (limit_is_number(value) && value > RESOURCE_COUNT_MAX))
		return "a resource limit is at most 1000000000";
	request[strcspn(request, "=")] = '\0'; /* leaves the name as jobs spell it */
	const struct resource_limit *found = owner_limits_find_resource(limits, request);
	const uint32_t i = found ? (uint32_t)(found - limits->resources) : limits->resource_count;

	if (i == LIMIT_RESOURCES_MAX)
		return "an owner can have limits on at most 16 named resources";
	limits->resource_count += !found;
	memcpy(limits->resources[i].name, request, sizeof(limits->resources[i].name));
	limits->resources[i].value = value;
	return NULL;
}

const char *owner_limits_apply_change(struct owner_limits *limits,
				      const struct owner_limits *change)
{
	const char *error = NULL;

	for (int kind = 0; kind < LIMIT_KIND_COUNT; kind++)
		if (change->values[kind] != LIMIT_UNSET)
			limits->values[kind] = change->values[kind] == LIMIT_REMOVE
						       ? LIMIT_UNSET
						       : change->values[kind];
	for (uint32_t i = 0; !error && i < change->resource_count; i++) {
		const struct resource_limit *item = &change->resources[i];
		const struct resource_limit *old = owner_limits_find_resource(limits, item->name);

		if (item->value != LIMIT_REMOVE)
			error = owner_limits_set_resource(limits, item->name, item->value);
		else if (old)
			limits->resources[old - limits->resources] =
				limits->resources[--limits->resource_count];
		else
			error = "no limit of that name is set: see `witan limit show`";
	}
	return error;
}

static void append_value(char *out, size_t size, const char *name, struct text_short value)
{
	text_append(out, size, "%s%s=%s", out[0] ? " " : "", name, value.s);
}

const char *owner_limits_text(const struct owner_limits *limits, char *out, size_t size)
{
	out[0] = '\0';
	for (int kind = 0; kind < LIMIT_KIND_COUNT; kind++)
		if (limits->values[kind] != LIMIT_UNSET)
			append_value(out, size, limit_infos[kind].name,
				     limit_text(limit_infos[kind].unit, limits->values[kind]));
	for (uint32_t i = 0; i < limits->resource_count; i++)
		append_value(out, size, limits->resources[i].name,
			     limit_text(LIMIT_UNIT_COUNT, limits->resources[i].value));
	return out;
}

/* --- The record: [[values…], [resource, value, …]] --- */

void owner_limits_pack(struct pack *p, const struct owner_limits *limits)
{
	uint32_t value_count = LIMIT_KIND_COUNT;

	while (value_count > FIRST_OPTIONAL_KIND && limits->values[value_count - 1] == LIMIT_UNSET)
		value_count--;
	pack_array(p, 2);
	pack_array(p, value_count);
	for (uint32_t kind = 0; kind < value_count; kind++)
		pack_u64(p, limits->values[kind]);
	pack_array(p, 2 * limits->resource_count);
	for (uint32_t i = 0; i < limits->resource_count; i++) {
		pack_str(p, limits->resources[i].name);
		pack_u64(p, limits->resources[i].value);
	}
}

static bool is_valid(enum limit_kind kind, uint64_t value)
{
	const struct limit_info *info = &limit_infos[kind];

	return limit_is_number(value) ? value >= info->min && value <= info->max
				      : value != LIMIT_UNLIMITED || !info->is_setting;
}

void owner_limits_unpack(struct unpack *u, struct owner_limits *out)
{
	const uint32_t field_count = unpack_array(u, 2);

	*out = owner_limits_empty();
	const uint32_t value_count = unpack_array(u, FIRST_OPTIONAL_KIND);
	for (uint32_t kind = 0; kind < value_count && unpack_err(u) == OK; kind++) {
		const uint64_t value = unpack_u64(u);

		if (kind < LIMIT_KIND_COUNT && is_valid(kind, value))
			out->values[kind] = value;
		else if (value != LIMIT_UNSET) /* ignoring a limit would exceed it */
			unpack_fail(u, kind < LIMIT_KIND_COUNT ? ERR_MALFORMED : ERR_VERSION);
	}
	const uint32_t item_count = unpack_array(u, 0);
	for (uint32_t i = 0; i < item_count && unpack_err(u) == OK; i += 2) {
		char name[RESOURCE_NAME_MAX_LEN + 1];

		unpack_str(u, name, sizeof(name));
		if (item_count % 2 != 0 || owner_limits_set_resource(out, name, unpack_u64(u)))
			unpack_fail(u, ERR_MALFORMED);
	}
	unpack_skip(u, field_count - 2);
}

enum err owner_limits_encode(const struct owner_limits *limits, struct buffer *out)
{
	struct pack p = pack_to(out);

	owner_limits_pack(&p, limits);
	return pack_end(&p);
}

enum err owner_limits_decode(struct bytes record, struct owner_limits *out)
{
	struct unpack u = unpack_of(record);

	owner_limits_unpack(&u, out);
	return unpack_end(&u, 0);
}

struct owner_limits owner_limits_read(const struct kv *map, const char *key)
{
	struct owner_limits limits;
	struct bytes record;

	if (state_find(map, state_key_named(STATE_LIMIT, key), &record) &&
	    owner_limits_decode(record, &limits) == OK)
		return limits;
	return owner_limits_empty();
}

uint64_t owner_limits_stored_files(const struct kv *map, const struct owner *owner)
{
	const struct owner_limits own = owner_limits_read(map, owner->key);
	const struct owner_limits defaults = owner_limits_read(map, LIMITS_DEFAULT_OWNER);
	const uint64_t bytes = owner_limits_value(&own, &defaults, LIMIT_STORED_FILES);

	return limit_is_number(bytes) ? bytes : UINT64_MAX;
}
