/* Counts the jobs of a listing that are not the caller's, and names their owners. */
#pragma once

#include "cli/format/listing_reader.h"
#include "sched/shared/auth/owner.h"

#define OTHER_OWNERS_NAMED_MAX 5u
#define OTHER_OWNERS_TEXT_SIZE (OTHER_OWNERS_NAMED_MAX * (sizeof(struct principal_text) + 2) + 64)

/* Set `caller`, and leave the rest zero. */
struct other_owners {
	struct principal caller;
	uint32_t job_count;
	struct principal_text names[OTHER_OWNERS_NAMED_MAX];
	uint32_t name_count;
	bool has_more_names;
};

void other_owners_count(struct other_owners *others, const struct table *jobs, uint32_t row);

struct other_owners_text {
	char s[OTHER_OWNERS_TEXT_SIZE];
};
/* Such as `3 of other owners (alice, uid 1001)`. */
struct other_owners_text other_owners_text(const struct other_owners *others);
