/* What a job asks of its worker: as many `name=value` or `name!=value` as it likes, and all must hold (core/config/selector.h). But
 * nothing holds of a worker that attached before gossip told what it is. */
#ifndef SCHED_DIRECTOR_MODEL_CONSTRAINT_H
#define SCHED_DIRECTOR_MODEL_CONSTRAINT_H

#include <stdbool.h>

#include "core/base/pack.h"
#include "core/config/selector.h"
#include "sched/director/model/worker_table.h"

/* Goes through a packed array of text: on_first, then on_next until it is false. Borrows. */
struct on_reader {
	struct unpack u;
	uint32_t left;
};
void on_first(struct on_reader *r, struct bytes packed);
bool on_next(struct on_reader *r, struct on *out);
/* What the worker has under that name, and false when it has none. A node's is its name. */
bool on_value(const struct hand *h, struct bytes name, struct bytes *value);
bool on_holds(const struct hand *h, const struct on *on);
/* The first that does not hold; false: all do. */
bool on_fails(const struct hand *h, struct bytes packed, struct on *out);

#endif
