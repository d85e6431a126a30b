/* The record and the messages about the cluster's policy. Each text is a policy as in
 * core/config/policy.h. */
#pragma once

#include "core/base/bytes.h"
#include "core/base/err.h"
#include "core/base/limits.h"
#include "core/proto/rpc.h"

/* Stored under the key `policy`. */
struct policy_record {
	struct bytes settings;
	uint32_t former_lease_s; /* a longer lease that some worker may still hold, or 0 */
};

MUST_USE enum err policy_record_encode(const struct policy_record *record, struct buffer *out);
MUST_USE enum err policy_record_decode(struct bytes value, struct policy_record *out);

struct policy_change {
	struct bytes settings;
	/* The policy as the sender knew it. If given, no setting is changed that has another value by now. */
	struct bytes known;
};

MUST_USE enum err policy_change_encode(const struct policy_change *change, struct buffer *out);
MUST_USE enum err policy_change_decode(struct bytes body, struct policy_change *out);

/* What one node knows. */
struct policy_status {
	struct bytes settings; /* as they apply to it; empty while the store has no policy */
	struct bytes edits;    /* of its own settings, which the director has not accepted yet */
	char refusal[RPC_ERROR_MAX]; /* why it never will, or "" */
	struct bytes stored;         /* only from the director: the store's policy */
	bool may_be_outdated;        /* the node is out of touch with the director */
};

MUST_USE enum err policy_status_encode(const struct policy_status *status, struct buffer *out);
MUST_USE enum err policy_status_decode(struct bytes body, struct policy_status *out);
