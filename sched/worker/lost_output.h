/* Measures the output of an attempt that was lost without a report from its keeper, so that it counts
 * towards spool_max. */
#pragma once

#include "core/machine/event.h"
#include "core/machine/outbox.h"
#include "sched/worker/spool.h"

/* Begins to measure the entries that are `is_unmeasured`. */
void lost_output_turn(struct spool *spool, uint64_t now_us, uint64_t *last_token,
		      struct outbox *outbox);
/* Returns false if the read is not one of those. */
bool lost_output_handle_read(struct spool *spool, const struct event *event);
