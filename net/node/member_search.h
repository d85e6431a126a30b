/* Asks the other members whether they list a dead member-only node that this one does not know.
 *
 * The client's repeated requests drive the search: each asks some more members. There is one search
 * at a time. */
#pragma once

#include "core/machine/event.h"

struct node;

enum member_search_result { MEMBER_SEARCH_PENDING, MEMBER_SEARCH_FOUND, MEMBER_SEARCH_NOT_FOUND };

struct member_search {
	struct id wanted;     /* id_none without a search */
	struct id last_asked; /* see swim_next_member() */
	uint32_t unasked, unanswered;
	uint64_t asked_us, polled_us;
	bool is_found;
};

/* Begin or continue the search. Any result but MEMBER_SEARCH_PENDING ends it. */
enum member_search_result member_search_poll(struct node *n, struct id wanted);
/* Returns false if the FRAME_RESPONSE is for another module. */
bool member_search_take_response(struct node *n, const struct event *event);
