/* Follows the creators of tokens back to a user. */
#include "sched/shared/auth/sponsors.h"

#include <stdlib.h>
#include <string.h>

#include "core/base/grow.h"

static int compare_name(const void *name, const void *cursor)
{
	return strcmp(name, ((const struct token_cursor *)cursor)->token.name);
}

static int compare_tokens(const void *a, const void *b)
{
	return compare_name(((const struct token_cursor *)a)->token.name, b);
}

void sponsors_init(struct sponsors *sponsors, const struct kv *map)
{
	*sponsors = (struct sponsors){.map = map};
	for (struct token_cursor c = {0}; token_cursor_next(map, &c);) {
		if (token_record_is_session(&c.token))
			continue;
		GROW(sponsors->tokens, sponsors->capacity, sponsors->count + 1, 16);
		sponsors->tokens[sponsors->count++] = c;
	}
	if (sponsors->count > 0)
		qsort(sponsors->tokens, sponsors->count, sizeof(*sponsors->tokens), compare_tokens);
}

void sponsors_fini(struct sponsors *sponsors)
{
	free(sponsors->tokens);
}

const struct token_cursor *sponsors_find_token(const struct sponsors *sponsors, const char *name)
{
	if (sponsors->count == 0)
		return NULL;
	return bsearch(name, sponsors->tokens, sponsors->count, sizeof(*sponsors->tokens),
		       compare_name);
}

/* Each step leads to an older token, so the walk ends. */
struct principal_text sponsors_trace(const struct sponsors *sponsors, const char *creator,
				     uint64_t created_us)
{
	struct user_record user;

	for (const struct token_cursor *c; (c = sponsors_find_token(sponsors, creator));) {
		if (c->token.created_us >= created_us)
			return (struct principal_text){};
		if (c->token.sponsor[0])
			return principal_text(0, c->token.sponsor);
		creator = c->token.creator;
		created_us = c->token.created_us;
	}
	const bool is_local = creator[0] && !principal_name_is_valid(creator);

	if (is_local ||
	    (user_record_read(sponsors->map, creator, &user) && user.created_us <= created_us))
		return principal_text(0, creator);
	return (struct principal_text){};
}

struct principal_text sponsors_of_token(const struct sponsors *sponsors,
					const struct token_record *token)
{
	if (token->sponsor[0])
		return principal_text(0, token->sponsor);
	return sponsors_trace(sponsors, token->creator, token->created_us);
}

struct principal_text sponsor_for(const struct kv *map, const struct principal *creator)
{
	struct sponsors sponsors;

	sponsors_init(&sponsors, map);
	const struct principal_text sponsor = sponsors_trace(
		&sponsors, principal_text(creator->uid, creator->name).s, UINT64_MAX);

	sponsors_fini(&sponsors);
	return sponsor;
}
