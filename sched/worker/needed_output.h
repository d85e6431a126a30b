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

struct stored_output stored_output_of_entry(struct spool_entry *entry);
struct stored_output stored_output_of_retained(const struct retained_output *output);

struct output_cursor {
	uint32_t queue_index, needed_index, table_index; /* of the next candidates */
	struct stored_output output;
};

/* Advance a cursor that starts as zero. Returns false after the last. */
bool needed_output_next(const struct spool *s, struct output_cursor *cursor);
