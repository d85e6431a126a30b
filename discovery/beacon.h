/* The plaintext of a multicast beacon: [format 1, roles, address, alone, searching]. The last is left
 * out if false. Trailing fields from newer versions are skipped. */
#pragma once

#include "core/base/addr.h"
#include "core/base/bytes.h"
#include "core/base/err.h"

#define BEACON_FORMAT  1u
#define BEACON_MAX_LEN 64u

struct beacon {
	uint8_t roles;
	struct addr addr; /* the sender's advertised address */
	bool alone;       /* the sender has not joined yet and wants a reply */
	bool searching;   /* the sender is `witan join` or `doctor`, and has no port to dial */
};

MUST_USE enum err beacon_encode(const struct beacon *beacon, struct buffer *out);
/* Returns ERR_VERSION for another format and ERR_MALFORMED for an undialable address. On failure,
 * `out` is unchanged. */
MUST_USE enum err beacon_decode(struct bytes body, struct beacon *out);
