/* The token that an API wants with each question: given by the machine's own metadata service, good for an hour or so. */
#ifndef DISCOVERY_ACCESS_TOKEN_H
#define DISCOVERY_ACCESS_TOKEN_H

#include <stdbool.h>

#include "core/base/bytes.h"

struct bearer {
	struct buffer header; /* terminated */
	uint64_t until_us;
	bool renewed; /* in this round */
};

void bearer_init(struct bearer *b);
void bearer_fini(struct bearer *b);
/* False where that is no token: it must not end the header and begin another. `seconds` is how long it lives. */
bool bearer_take(struct bearer *b, struct bytes token, struct bytes seconds, uint64_t now_us);
/* A round of questions begins. */
void bearer_begin(struct bearer *b);
/* It was refused. True: ask for a new one; false: that one was new. */
bool bearer_refused(struct bearer *b);
/* It has more than a minute to live: earlier a metadata service gives the same one again. */
bool bearer_is_good(const struct bearer *b, uint64_t now_us);
/* `Authorization: Bearer …`, until the next bearer_take. */
const char *bearer_header(const struct bearer *b);

#endif
