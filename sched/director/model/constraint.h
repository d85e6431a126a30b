/* What a job asks of its worker: as many `name=value` or `name!=value` as it likes, and all must hold (core/config/selector.h). But
 * nothing holds of a worker that attached before gossip told what it is. */
#ifndef SCHED_DIRECTOR_MODEL_CONSTRAINT_H
#define SCHED_DIRECTOR_MODEL_CONSTRAINT_H

#include <stdbool.h>

#include "core/base/pack.h"
#include "core/config/selector.h"
#include "sched/director/model/worker_table.h"

/* Goes through a packed array of text: constraint_reader_init, then constraint_reader_next until it is false. Borrows. */
struct constraint_reader {
	struct unpack u;
	uint32_t remaining;
};
void constraint_reader_init(struct constraint_reader *reader, struct bytes constraints);
bool constraint_reader_next(struct constraint_reader *reader, struct selector *out);
/* What the worker has under that name, and false when it has none. A node's is its name. */
bool constraint_attribute(const struct worker_entry *worker, struct bytes name,
			  struct bytes *value);
bool constraint_matches(const struct worker_entry *worker, const struct selector *constraint);
/* The first that does not hold; false: all do. */
bool constraint_find_unmet(const struct worker_entry *worker, struct bytes constraints,
			   struct selector *out);

#endif
