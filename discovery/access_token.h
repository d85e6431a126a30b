/* The token that an API wants with each question: given by the machine's own metadata service, good for an hour or so. */
#ifndef DISCOVERY_ACCESS_TOKEN_H
#define DISCOVERY_ACCESS_TOKEN_H

#include <stdbool.h>

#include "core/base/bytes.h"

struct access_token {
	struct buffer header; /* terminated */
	uint64_t expires_us;
	bool invalidated; /* in this round */
};

void access_token_init(struct access_token *token);
void access_token_fini(struct access_token *token);
/* False where that is no token: it must not end the header and begin another. `seconds` is how long it lives. */
bool access_token_set(struct access_token *token, struct bytes value, struct bytes expires_in,
		      uint64_t now_us);
/* A round of questions begins. */
void access_token_begin_poll(struct access_token *token);
/* It was refused. True: ask for a new one; false: that one was new. */
bool access_token_invalidate(struct access_token *token);
/* It has more than a minute to live: earlier a metadata service gives the same one again. */
bool access_token_is_valid(const struct access_token *token, uint64_t now_us);
/* `Authorization: Bearer …`, until the next access_token_set. */
const char *access_token_header(const struct access_token *token);

#endif
