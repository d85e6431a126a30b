/* Director API for worker groups: the group record, which clients build and the director stores,
 * and the RPCs that manage it. */
#pragma once

#include <stdint.h>

#include "core/base/bytes.h"
#include "core/base/err.h"
#include "core/base/limits.h"

/* The built-in group of all workers. Jobs that name no group run in it, and its limit applies to
 * all jobs together. */
#define GROUP_ALL "all"

/* How placement chooses among the available members with the highest priority. */
enum group_policy {
	/* The position is replicated, so a new director continues the rotation. */
	POLICY_ROUND_ROBIN,
	/* Round-robin, but members get descending priorities in the order they are listed. */
	POLICY_FIXED_PRIORITY,
	/* The lowest utilization of the worker's scarcest resource: slots, CPU or memory. */
	POLICY_LEAST_LOADED,
	/* Jobs with the same affinity key, or else name, go to one worker while it is available. */
	POLICY_AFFINITY,
	/* The default: best fit for what the job reserves, and otherwise round-robin. */
	POLICY_PACK_GPUS,
	POLICY_COUNT,
};

extern const char *const group_policy_names[POLICY_COUNT + 1]; /* ends with NULL */
bool group_policy_parse(const char *name, enum group_policy *out);

/* Stored under `group/NAME` as [policy, max_active, [constraint, …], [member, priority, …]]. */
struct group_record {
	enum group_policy policy;
	uint32_t max_active;      /* 0 for no limit */
	struct bytes constraints; /* encoded array of `name=value` strings */
	struct bytes members;     /* from group_members_encode */
};

MUST_USE enum err group_record_encode(const struct group_record *record, struct buffer *out);
/* `out` borrows from `encoded`. */
MUST_USE enum err group_record_decode(struct bytes encoded, struct group_record *out);
/* Encode a list of worker names or ids such as `a,b:10,c:5`. The default priority is 0, or with
 * POLICY_FIXED_PRIORITY one less than the previous member's. Fails with ERR_MALFORMED or
 * ERR_TOO_BIG. */
MUST_USE enum err group_members_encode(const char *text, enum group_policy policy,
				       struct buffer *out);

/* Returns NULL if the group is valid, otherwise an error message. */
const char *group_record_validate(const char *name, const struct group_record *record);

/* --- RPC_GROUP: [name] -> listing; RPC_GROUP_REMOVE: [name] -> empty --- */

struct group_request {
	char name[NAME_MAX_LEN + 1];
};

MUST_USE enum err group_request_encode(const struct group_request *request, struct buffer *out);
MUST_USE enum err group_request_decode(struct bytes body, struct group_request *out);

/* --- RPC_GROUP_SET: [name, record, fields] -> empty --- */

/* Update mask. An existing group keeps the fields that are not in it. */
enum group_fields {
	GROUP_FIELD_POLICY = 1,
	GROUP_FIELD_MEMBERS = 2, /* members and constraints */
	GROUP_FIELD_MAX_ACTIVE = 4,
	GROUP_FIELDS_ALL = 7,
	/* With GROUP_FIELD_POLICY: the default. */
	GROUP_FIELD_DEFAULT_POLICY = 8,
};

struct group_set_request {
	char name[NAME_MAX_LEN + 1];
	struct bytes record; /* an encoded group_record; borrowed, and not checked by the decoder */
	uint32_t fields;     /* enum group_fields */
};

MUST_USE enum err group_set_request_encode(const struct group_set_request *request,
					   struct buffer *out);
MUST_USE enum err group_set_request_decode(struct bytes body, struct group_set_request *out);
