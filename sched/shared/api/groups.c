/* Encoding and validation of group records, and the codecs for the group RPCs. */
#include "sched/shared/api/groups.h"

#include <ctype.h>
#include <string.h>

#include "core/base/bytes_ops.h"
#include "core/base/codec.h"
#include "core/base/text.h"
#include "core/config/config.h"
#include "sched/shared/job/spec/certified_label.h"
#include "sched/shared/proto/protocol_fields.h"

const char *const group_policy_names[POLICY_COUNT + 1] = {
	[POLICY_ROUND_ROBIN] = "round-robin",   [POLICY_FIXED_PRIORITY] = "fixed-priority",
	[POLICY_LEAST_LOADED] = "least-loaded", [POLICY_AFFINITY] = "affinity",
	[POLICY_PACK_GPUS] = "pack-gpus",
};

bool group_policy_parse(const char *name, enum group_policy *out)
{
	for (enum group_policy policy = 0; policy < POLICY_COUNT; policy++)
		if (strcmp(group_policy_names[policy], name) == 0) {
			*out = policy;
			return true;
		}
	return false;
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
	return unpack_since(u, start);
}

CODEC_VALUE_TYPE(group_members, struct bytes, field_encode_array, decode_members);

/* UPGRADE_FROM(0.6.0): it writes this flag too. Stop writing it; stored records keep it. */
#define POLICY_FLAG_CERTIFIED 0x40u

static void pack_policy(struct pack *p, const struct group_record *record)
{
	const bool is_certified = certified_constraints_exist(record->constraints);

	pack_u64(p, record->policy | (is_certified ? POLICY_FLAG_CERTIFIED : 0));
}

static void unpack_policy(struct unpack *u, struct group_record *record)
{
	const uint32_t policy = unpack_u32(u) & ~POLICY_FLAG_CERTIFIED;

	if (policy < POLICY_COUNT)
		record->policy = (enum group_policy)policy;
	else
		unpack_fail(u, ERR_MALFORMED);
}

CODEC_TYPE(flagged_policy, struct group_record, pack_policy, unpack_policy);

CODEC(group_record,
      FIELD_OF_MESSAGE(flagged_policy),
      FIELD_U32(max_active),
      FIELD_CUSTOM(constraints, string_array),
      FIELD_CUSTOM(members, group_members));

/* Encode `name` or `name:priority`. `priority` supplies the default and receives the value used. */
static enum err encode_member(struct pack *p, struct bytes item, uint32_t *priority)
{
	struct bytes number, name = bytes_split(item, ':', &number);
	char text[16];

	if (name.len == 0 || name.len > NAME_MAX_LEN ||
	    !bytes_to_string(number, text, sizeof(text)))
		return ERR_MALFORMED;
	if (name.len < item.len && text_to_u32(text, priority) != OK)
		return ERR_MALFORMED;
	pack_text(p, name);
	pack_u64(p, *priority);
	return OK;
}

enum err group_members_encode(const char *text, enum group_policy policy, struct buffer *out)
{
	bool descending = policy == POLICY_FIXED_PRIORITY;
	const uint32_t count = config_item_count(text);
	uint32_t priority = descending ? count : 0;
	struct bytes item;

	if (count > GROUP_MEMBERS_MAX)
		return ERR_TOO_BIG;
	struct pack p = pack_message(out, 2 * count);
	while (config_next_item(&text, &item)) {
		if (encode_member(&p, item, &priority) != OK)
			return ERR_MALFORMED;
		priority = descending && priority > 0 ? priority - 1 : 0;
	}
	return pack_end(&p);
}

static const char *group_name_validate(const char *name)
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
	const char *error = certified_constraints_validate(record->constraints);

	return error ? error : group_name_validate(name);
}

CODEC(group_request, FIELD_STR(name), ALLOW_TRAILING_BYTES);

CODEC(group_set_request,
      FIELD_STR(name),
      FIELD_BIN(record, JOB_TEXT_MAX),
      FIELDS_OPTIONAL(FIELD_U32_DEFAULT(fields, GROUP_FIELDS_ALL)),
      ALLOW_TRAILING_BYTES);
