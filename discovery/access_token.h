/* A cached OAuth 2.0 bearer token, for the GCP and Azure APIs. */
#pragma once

#include "core/base/bytes.h"
#include "core/base/limits.h"

/* Zeroed, it holds no token. */
struct access_token {
	char header[FETCH_VALUE_MAX + 32];
	uint64_t expires_us;
	bool invalidated; /* the API has rejected a token during this poll */
};

/* Store a token. `expires_in` is its lifetime in decimal seconds. Returns false if `value` is
 * empty, too long or unsafe in an HTTP header. */
bool access_token_set(struct access_token *token, struct bytes value, struct bytes expires_in,
		      uint64_t now_us);
void access_token_begin_poll(struct access_token *token);
/* Discard a token that the API rejected. Returns true the first time in a poll, when the caller
 * should retry with a new one. */
bool access_token_invalidate(struct access_token *token);
/* True until a minute before expiry. Any earlier, a metadata service returns the same token. */
bool access_token_is_valid(const struct access_token *token, uint64_t now_us);
/* The `Authorization: Bearer …` header. Valid until the next access_token_set. */
const char *access_token_header(const struct access_token *token);
