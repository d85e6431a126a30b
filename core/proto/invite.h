/* An invite is the token that `witan join` takes: `wi1-`, the base58 of a payload and its checksum,
 * and an optional `@address`.
 *
 * The payload is the cluster id and the cluster key, so an invite is a secret. The prefix versions
 * the payload, which can therefore change without changing the command. */
#ifndef CORE_PROTO_INVITE_H
#define CORE_PROTO_INVITE_H

#include "core/proto/identity.h"

#define INVITE_TEXT_MAX 512u

struct invite {
	struct keyring ring;           /* only the first key is encoded */
	char address[INVITE_TEXT_MAX]; /* `host[:port]`, or "" */
};

/* Write the invite as a string. ERR_TOO_BIG if the address does not fit. */
MUST_USE enum err invite_format(const struct invite *invite, char out[INVITE_TEXT_MAX]);
/* Returns ERR_MALFORMED for other text or a bad checksum, and ERR_VERSION for a newer format. */
MUST_USE enum err invite_parse(const char *text, struct invite *out);

#endif
