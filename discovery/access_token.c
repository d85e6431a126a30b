/* Validation and expiry of cached bearer tokens. */
#include "discovery/access_token.h"

#include <stdio.h>

#include "core/base/must.h"

#define REFRESH_MARGIN_US 60000000u
/* Use even a nearly expired token for this long: the issuer would only return it again. */
#define MIN_USE_US     10000000u
#define LIFETIME_MAX_S 86400u

static uint64_t parse_seconds(struct bytes text)
{
	uint64_t value = 0;

	for (size_t i = 0; i < text.len && value < LIFETIME_MAX_S; i++) {
		if (text.data[i] < '0' || text.data[i] > '9')
			return 0;
		value = value * 10 + (uint64_t)(text.data[i] - '0');
	}
	return value < LIFETIME_MAX_S ? value : LIFETIME_MAX_S;
}

bool access_token_set(struct access_token *token, struct bytes value, struct bytes expires_in,
		      uint64_t now_us)
{
	for (size_t i = 0; i < value.len; i++)
		if (value.data[i] <= ' ' || value.data[i] > '~')
			return false;
	if (value.len == 0 || value.len > FETCH_VALUE_MAX)
		return false;
	snprintf(token->header, sizeof(token->header), "Authorization: Bearer %.*s",
		 BYTES_ARG(value));
	token->expires_us = now_us + parse_seconds(expires_in) * 1000000;
	if (token->expires_us < now_us + REFRESH_MARGIN_US + MIN_USE_US)
		token->expires_us = now_us + REFRESH_MARGIN_US + MIN_USE_US;
	return true;
}

void access_token_begin_poll(struct access_token *token)
{
	token->invalidated = false;
}

bool access_token_invalidate(struct access_token *token)
{
	bool first_rejection = !token->invalidated;

	token->invalidated = true;
	token->expires_us = 0;
	return first_rejection;
}

bool access_token_is_valid(const struct access_token *token, uint64_t now_us)
{
	return now_us + REFRESH_MARGIN_US < token->expires_us;
}

const char *access_token_header(const struct access_token *token)
{
	must(token->header[0] != '\0');
	return token->header;
}
