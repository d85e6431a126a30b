/* Traces a token or an invite to its sponsor: the user or local uid that answers for it.
 *
 * The sponsor is the creator, or if that is a token, its sponsor. A token stores the result from
 * SCHEMA_TOKEN_SPONSORS on, so that it outlasts the tokens in between. Other records have only the
 * creator's name. That counts if the name's present holder is older than the record. */
#pragma once

#include "sched/shared/auth/records.h"

struct sponsors {
	const struct kv *map;
	struct token_cursor *tokens; /* the named ones, expired or not, in order of name */
	uint32_t count, capacity;
};

/* Borrows `map`, which must not change until sponsors_fini(). */
void sponsors_init(struct sponsors *sponsors, const struct kv *map);
void sponsors_fini(struct sponsors *sponsors);

/* NULL if no token has that name. */
const struct token_cursor *sponsors_find_token(const struct sponsors *sponsors, const char *name);

/* These return an empty text if a creator on the way is gone or has been replaced. */
struct principal_text sponsors_trace(const struct sponsors *sponsors, const char *creator,
				     uint64_t created_us);
struct principal_text sponsors_of_token(const struct sponsors *sponsors,
					const struct token_record *token);
/* The sponsor of what `creator` makes now. */
struct principal_text sponsor_for(const struct kv *map, const struct principal *creator);
