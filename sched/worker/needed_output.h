/* Output that the director needs (sched/director/control/results/file_need.h). No limit evicts it.
 *
 * The acknowledgement of an attempt's end says so, and the status file records it. A release is not
 * recorded: a restarted agent asks again (result_checks.h). */
#pragma once

#include "sched/worker/spool.h"

/* Call before the status is written. */
void needed_output_keep(struct spool *s, struct spool_entry *entry);
/* Does nothing for an attempt that is unknown. */
void needed_output_release(struct spool *s, struct attempt attempt);

/* An ended attempt's output, whether it is in the spool's table or in a queue. */
struct stored_output {
	struct attempt attempt;
	uint64_t ended_wall_us;
	uint64_t size[STREAM_COUNT];
	uint64_t disk_bytes; /* of the attempt: without gaps, but with its results */
	bool is_lost;        /* so its sizes are unknown */
	bool is_needed, has_needed_results;
	struct output_move *move; /* borrowed from the spool */
};

bool stored_output_find(struct spool *s, struct attempt attempt, struct stored_output *out);

struct output_cursor {
	uint32_t table_index, queue, queue_index; /* of the next candidate */
	struct stored_output output;
};

/* Advance a cursor that starts as zero. Returns false after the last. Without `with_cache`, it skips the
 * queues that have only cache, and takes the others from their oldest, which is the cheapest to release.
 * Otherwise the newest comes first, because there may be no time or room to copy all. */
bool stored_output_next(const struct spool *s, bool with_cache, struct output_cursor *cursor);
/* The same for that which `is_needed`. */
bool needed_output_next(const struct spool *s, struct output_cursor *cursor);
