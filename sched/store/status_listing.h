/* The table that `witan director` prints, for any back end. */
#pragma once

#include "core/proto/listing.h"
#include "sched/store/store.h"

/* The columns about the director role, which the store does not track. Strings are borrowed. */
struct store_role_columns {
	const char *state;
	const char *condition; /* the name of the health condition; may be NULL */
	const char *held;      /* "" unless the role is held for a stopped node */
	/* The last change of director. The fields below are read only if this is set. */
	bool has_change;
	uint64_t since_us; /* wall clock */
	const char *cause;
	const char *previous_name; /* "" if there was no previous director */
	uint64_t outage_ms;
};

/* Add a row of director_view per member. Without members, add one with only the shared columns. */
void store_listing_add_rows(const struct store_description *store,
			    const struct store_role_columns *role, struct listing_builder *listing);
