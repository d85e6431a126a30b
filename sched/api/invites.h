/* The requests that manage invites. The client generates the secret, and sends only its hash. */
#ifndef SCHED_API_INVITES_H
#define SCHED_API_INVITES_H

#include "core/proto/invite.h"

/* An invite's record names each node that has used it. Larger fleets use an unlimited invite. */
#define INVITE_USES_MAX 1000u
/* Ten years; keeps the expiry time from overflowing. */
#define INVITE_TTL_MAX_S (3650u * 86400u)

/* [id, hash, roles, uses, ttl_s, node] */
struct invite_request {
	struct invite_id id; /* RPC_INVITE_REVOKE reads only this */
	struct invite_hash hash;
	uint8_t roles;
	uint32_t uses;  /* 0 for unlimited */
	uint32_t ttl_s; /* 0 for no expiry */
	struct id node; /* RPC_INVITE_REDEEM: the node that wants `roles` */
};

MUST_USE enum err invite_request_encode(const struct invite_request *request, struct buffer *out);
MUST_USE enum err invite_request_decode(struct bytes body, struct invite_request *out);

#endif
