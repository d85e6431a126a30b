/* Director API for the audit log. RPC_AUDIT: [limit] -> listing, newest first. */
#pragma once

#include <stdint.h>

#include "core/base/bytes.h"
#include "core/base/err.h"

struct audit_request {
	uint32_t limit; /* 0 for all records */
};

MUST_USE enum err audit_request_encode(const struct audit_request *request, struct buffer *out);
MUST_USE enum err audit_request_decode(struct bytes body, struct audit_request *out);
