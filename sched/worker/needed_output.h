/* Output that the director needs (sched/director/control/results/unread_output.h). No limit evicts it.
 *
 * The acknowledgement of an attempt's end says so, and the status file records it. A release is not
 * recorded: a restarted agent asks again (result_checks.h). */
#pragma once

#include "sched/worker/spool.h"

/* Call before the status is written. */
void needed_output_keep(struct spool *s, struct spool_entry *entry);
/* Does nothing for an attempt that is unknown. */
void needed_output_release(struct spool *s, struct attempt attempt);

struct output_cursor {
	uint32_t queue_index, needed_index, table_index; /* of the next candidates */
	struct attempt attempt;
	uint64_t ended_wall_us;
};

/* Advance a cursor that starts as zero. Returns false after the last. */
bool needed_output_next(const struct spool *s, struct output_cursor *cursor);
