/* Encoding and validation of group records, and the codecs for the group RPCs. */
#include "sched/api/groups.h"

#include <ctype.h>
#include <string.h>

#include "core/base/must.h"
#include "core/base/pack.h"
#include "core/base/text.h"
#include "core/config/config.h"
#include "sched/job/fields.h"
#include "sched/job/spec.h"

enum { RECORD_FIELDS = 4, REQUEST_FIELDS = 1, SET_FIELDS_MIN = 2, SET_FIELDS = 3 };

static const char *const policy_names[POLICY_COUNT] = {
	[POLICY_ROUND_ROBIN] = "round-robin",
	[POLICY_FIXED_PRIORITY] = "fixed-priority",
	[POLICY_LEAST_LOADED] = "least-loaded",
	[POLICY_AFFINITY] = "affinity",
};

const char *group_policy_name(enum group_policy policy)
{
	must(policy < POLICY_COUNT);
	return policy_names[policy];
}

bool group_policy_parse(const char *name, enum group_policy *out)
{
	for (enum group_policy policy = 0; policy < POLICY_COUNT; policy++)
		if (strcmp(policy_names[policy], name) == 0) {
			*out = policy;
			return true;
		}
	return false;
}

enum err group_record_encode(const struct group_record *record, struct buffer *out)
{
	struct pack p;

	must(record->policy < POLICY_COUNT);
	pack_init(&p, out);
	pack_array(&p, RECORD_FIELDS);
	pack_u64(&p, record->policy);
	pack_u64(&p, record->max_active);
	field_encode_array(&p, record->constraints);
	field_encode_array(&p, record->members);
	return pack_end(&p);
}

static struct bytes decode_members(struct unpack *u)
{
	struct bytes start = u->remaining;
	uint32_t n = unpack_array(u, 0);

	if (n > 2 * GROUP_MEMBERS_MAX || n % 2 != 0)
		unpack_fail(u, ERR_MALFORMED);
	for (uint32_t i = 0; i < n && unpack_err(u) == OK; i += 2) {
		if (unpack_text(u, NAME_MAX_LEN).len == 0)
			unpack_fail(u, ERR_MALFORMED);
		(void)unpack_u32(u);
	}
	if (unpack_err(u) != OK)
		return (struct bytes){0};
	start.len -= u->remaining.len;
	return start;
}

enum err group_record_decode(struct bytes encoded, struct group_record *out)
{
	struct group_record record = {0};
	struct unpack u;
	uint32_t n, policy;

	unpack_init(&u, encoded);
	n = unpack_array(&u, RECORD_FIELDS);
	policy = unpack_u32(&u);
	if (policy >= POLICY_COUNT)
		unpack_fail(&u, ERR_MALFORMED);
	record.max_active = unpack_u32(&u);
	record.constraints = string_array_decode(&u, 0);
	record.members = decode_members(&u);
	if (unpack_end(&u, n - RECORD_FIELDS) != OK)
		return unpack_err(&u);
	record.policy = (enum group_policy)policy;
	*out = record;
	return OK;
}

/* Encode `name` or `name:priority`. `priority` supplies the default and receives the value used. */
static enum err encode_member(struct pack *p, struct bytes item, uint32_t *priority)
{
	struct bytes number, name = bytes_split(item, ':', &number);
	char text[16];

	if (name.len == 0 || name.len > NAME_MAX_LEN || number.len >= sizeof(text))
		return ERR_MALFORMED;
	if (name.len < item.len) {
		memcpy(text, number.data, number.len);
		text[number.len] = '\0';
		if (text_to_u32(text, priority) != OK)
			return ERR_MALFORMED;
	}
	pack_text(p, name);
	pack_u64(p, *priority);
	return OK;
}

enum err group_members_encode(const char *text, enum group_policy policy, struct buffer *out)
{
	bool descending = policy == POLICY_FIXED_PRIORITY;
	uint32_t count = 0, priority;
	const char *cursor = text;
	struct bytes item;
	struct pack p;

	while (config_next_item(&cursor, &item))
		count++;
	if (count > GROUP_MEMBERS_MAX)
		return ERR_TOO_BIG;
	priority = descending ? count : 0;
	pack_init(&p, out);
	pack_array(&p, 2 * count);
	for (cursor = text; config_next_item(&cursor, &item);) {
		if (encode_member(&p, item, &priority) != OK)
			return ERR_MALFORMED;
		priority = descending && priority > 0 ? priority - 1 : 0;
	}
	return pack_end(&p);
}

const char *group_name_validate(const char *name)
{
	size_t len = strlen(name);

	if (len == 0 || len > NAME_MAX_LEN)
		return "a group name must have 1 to 64 characters";
	for (const char *c = name; *c; c++)
		if (!isalnum((unsigned char)*c) && !strchr("-_.", *c))
			return "a group name may contain only letters, digits, `-`, `_` and `.`";
	return NULL;
}

const char *group_record_validate(const char *name, const struct group_record *record)
{
	bool selects_workers = record->members.len > 1 || record->constraints.len > 1;

	if (strcmp(name, GROUP_ALL) == 0 && selects_workers)
		return "all workers are in the group `all`: only its policy and limit can be set";
	if (record->members.len > 1 && record->constraints.len > 1)
		return "a group can have a member list or `on` constraints, but not both";
	return group_name_validate(name);
}

enum err group_request_encode(const struct group_request *request, struct buffer *out)
{
	struct pack p;

	pack_init(&p, out);
	pack_array(&p, REQUEST_FIELDS);
	pack_str(&p, request->name);
	return pack_end(&p);
}

enum err group_request_decode(struct bytes body, struct group_request *out)
{
	struct group_request request = {0};
	struct unpack u;
	uint32_t n;

	unpack_init(&u, body);
	n = unpack_array(&u, REQUEST_FIELDS);
	unpack_str(&u, request.name, sizeof(request.name));
	unpack_skip(&u, n - REQUEST_FIELDS);
	if (unpack_err(&u) != OK)
		return unpack_err(&u);
	*out = request;
	return OK;
}

enum err group_set_request_encode(const struct group_set_request *request, struct buffer *out)
{
	struct pack p;

	pack_init(&p, out);
	pack_array(&p, SET_FIELDS);
	pack_str(&p, request->name);
	pack_bin(&p, request->record);
	pack_u64(&p, request->fields);
	return pack_end(&p);
}

enum err group_set_request_decode(struct bytes body, struct group_set_request *out)
{
	struct group_set_request request = {.fields = GROUP_FIELDS_ALL};
	struct unpack u;
	uint32_t n;

	unpack_init(&u, body);
	n = unpack_array(&u, SET_FIELDS_MIN);
	unpack_str(&u, request.name, sizeof(request.name));
	request.record = unpack_bin(&u, JOB_TEXT_MAX);
	if (n >= SET_FIELDS) {
		request.fields = unpack_u32(&u);
		unpack_skip(&u, n - SET_FIELDS);
	}
	if (unpack_err(&u) != OK)
		return unpack_err(&u);
	*out = request;
	return OK;
}
