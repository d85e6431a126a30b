/* The replicated record of an invite (core/proto/invite.h). It holds only a hash of the secret.
 *
 *     invite/ID   [hash, roles, uses, used, created_us, expires_us, revoked, creator, nodes,
 *                labels, login_users, schedulers] */
#pragma once

#include "core/proto/invite.h"
#include "sched/shared/job/records/state_key.h"
#include "sched/shared/job/spec/certified_label.h"

struct invite_record {
	struct invite_hash hash;
	uint8_t roles;
	uint32_t uses; /* 0 for unlimited */
	uint64_t used;
	uint64_t created_us;
	uint64_t expires_us; /* 0 for never */
	bool revoked;
	char creator[NAME_MAX_LEN + 1];
	struct bytes nodes; /* the ids of nodes that have used it, oldest first; borrowed */
	char labels[CERTIFIED_LABELS_MAX_LEN + 1]; /* certified for those nodes */
	struct bytes login_users; /* likewise (sched/shared/auth/login_users.h); borrowed */
	/* With INVITE_ANY_ROLE: the ids of the nodes that have got a scheduler's keys; borrowed. */
	struct bytes schedulers;
};

enum invite_status { INVITE_USABLE, INVITE_REVOKED, INVITE_EXPIRED, INVITE_USED_UP };

/* Start with a zeroed cursor. */
struct invite_cursor {
	struct state_key key;
	struct invite_record invite;
};

MUST_USE enum err invite_record_encode(const struct invite_record *invite, struct buffer *out);
MUST_USE enum err invite_record_decode(struct bytes value, struct invite_record *out);
struct state_key invite_record_key(const struct invite_record *invite);
/* The records borrow from `map`. */
bool invite_record_read(const struct kv *map, struct invite_id id, struct invite_record *out);
bool invite_cursor_next(const struct kv *map, struct invite_cursor *cursor);

enum invite_status invite_record_status(const struct invite_record *invite, uint64_t wall_us);
bool invite_record_has_node(const struct invite_record *invite, struct id node);
bool invite_record_has_scheduler(const struct invite_record *invite, struct id node);
