/* The arguments of RPC_KEYS_CHANGE, and the vocabulary of RPC_KEYS. */
#pragma once

#include "core/base/bytes.h"
#include "core/base/id.h"

/* The listing has a row per node. Its first columns describe the cluster. */
#define KEYS_HEADER_COLUMNS 5u

/* Values of the columns `mode`, `rotation` and `state`. */
#define KEYS_MODE_SHARED   "shared-key"
#define KEYS_MODE_SECURE   "secure"
#define KEYS_ROTATION_NONE "none"
#define KEYS_NODE_PENDING  "pending"
#define KEYS_NODE_OFFLINE  "offline"
#define KEYS_NODE_REVOKED  "revoked"

/* Wire format. */
enum keys_action { KEYS_ROTATE, KEYS_CONVERT, KEYS_REVOKE, KEYS_ACTION_COUNT };

struct keys_request {
	enum keys_action action;
	bool force;
	struct id node; /* KEYS_REVOKE */
};

MUST_USE enum err keys_request_encode(const struct keys_request *request, struct buffer *out);
MUST_USE enum err keys_request_decode(struct bytes arguments, struct keys_request *out);
