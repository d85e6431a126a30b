/* Placement constraints: `name=value` and `name!=value` selectors (core/config/selector.h), and
 * tests of certified labels (sched/shared/job/spec/certified_label.h), all of which must match. No constraint
 * matches a worker until gossip has delivered its node info. */
#pragma once

#include "core/base/pack.h"
#include "core/config/selector.h"
#include "sched/director/model/worker_table.h"

/* Iterates over an encoded array of constraints. The selectors borrow from the array. */
struct constraint_reader {
	struct unpack u;
	uint32_t remaining;
};

static inline bool constraints_any(struct bytes constraints)
{
	return constraints.len > 1; /* an empty array takes one byte */
}

void constraint_reader_init(struct constraint_reader *reader, struct bytes constraints);
bool constraint_reader_next(struct constraint_reader *reader, struct selector *out);
/* Look up the label or attribute that a constraint tests; `node` yields its name. Returns false if it is
 * not set. */
bool constraint_attribute(const struct worker_entry *worker, const struct selector *constraint,
			  struct bytes *value);
bool constraint_matches(const struct worker_entry *worker, const struct selector *constraint);
/* Returns true, with the first unmet constraint in `out`, unless all match. */
bool constraint_find_unmet(const struct worker_entry *worker, struct bytes constraints,
			   struct selector *out);
