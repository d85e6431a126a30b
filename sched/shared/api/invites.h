/* The requests that manage invites. The client generates the secret, and sends only its hash. */
#pragma once

#include "core/proto/invite.h"
#include "sched/shared/auth/login_users.h"
#include "sched/shared/job/spec/certified_label.h"

/* An invite's record names each node that has used it. Larger fleets use an unlimited invite. */
#define INVITE_USES_MAX 1000u
/* Ten years; keeps the expiry time from overflowing. */
#define INVITE_TTL_MAX_S (3650u * 86400u)

/* Added to `roles` if there are labels or login users. */
#define INVITE_HAS_LABELS 0x80u

/* [id, hash, roles, uses, ttl_s, node, labels, login_users, or_spare] */
struct invite_request {
	struct invite_id id; /* RPC_INVITE_REVOKE reads only this */
	struct invite_hash hash;
	uint8_t roles;
	uint32_t uses;  /* 0 for unlimited */
	uint32_t ttl_s; /* 0 for no expiry */
	struct id node; /* RPC_INVITE_REDEEM: the node that wants `roles` */
	char labels[CERTIFIED_LABELS_MAX_LEN + 1]; /* to certify */
	struct bytes login_users;
	/* RPC_INVITE_REDEEM: refuse this scheduler if there are enough, and it will ask as a spare. */
	bool or_spare;
};

MUST_USE enum err invite_request_encode(const struct invite_request *request, struct buffer *out);
MUST_USE enum err invite_request_decode(struct bytes body, struct invite_request *out);
