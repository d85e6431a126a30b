/* Selects members by selector, state and role. Clients apply it to the rows of RPC_MEMBERS, so it
 * works with a node of any version. */
#pragma once

#include "core/base/limits.h"
#include "core/proto/table.h"

/* These end with NULL. A filter has the bit 1 << i for the name at index i. */
extern const char *const member_filter_states[];
extern const char *const member_filter_roles[];

/* A member must match all of the selectors, one of the states and one of the roles. A part that is
 * zero selects every member. */
struct member_filter {
	const char *selectors[ARGV_MAX]; /* borrowed; see core/config/selector.h */
	uint32_t selector_count;
	uint8_t states;
	uint8_t roles;
};

/* The bit for `name` in one of the lists above, or 0 if it is not there. */
uint8_t member_filter_bit(const char *const *names, struct bytes name);
bool member_filter_matches(const struct member_filter *filter, const struct table *members,
			   uint32_t row);
/* Drop the rows that do not match. */
void member_filter_apply(const struct member_filter *filter, struct table *members);
