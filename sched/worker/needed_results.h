/* The result archives in the spool, and their states (sched/shared/proto/results/result_checks.h).
 *
 * An attempt with a needed archive is in the spool's table or in its `needed` queue, and no limit
 * evicts it. The director bounds them. Any other archive is ordinary output. */
#pragma once

#include "core/machine/outbox.h"
#include "sched/shared/proto/messages/output_protocol.h"
#include "sched/worker/spool.h"

/* Keep the results of an attempt that has just ended, in place of those that they replace. `header` is
 * the start of RESULTS_FILE. */
void needed_admit(struct spool *s, struct spool_entry *entry, struct bytes header,
		  struct outbox *outbox);
/* For an archive that is found after its status was lost. It replaces none. */
void needed_add(struct spool *s, struct spool_entry *entry, struct bytes header);
/* The same for files that could not be packed. A release deletes them. */
void needed_add_unpacked(struct spool *s, struct spool_entry *entry);
/* One of the jobs that have such files, or id_none. */
struct id needed_find_unpacked(const struct spool *s);
/* Whether the job has such files in a workdir that its steps share. */
bool needed_has_shared_unpacked(const struct spool *s, struct id job);
/* Keep the attempt's directory, for a checkpoint that the director could not store. */
void needed_add_checkpoint(struct spool *s, struct spool_entry *entry, struct outbox *outbox);
/* Apply the `use` of a request for which `len` bytes were sent. */
void needed_handle_read(struct spool *s, const struct output_request *request, size_t len,
			struct outbox *outbox);
/* A client or dependent has read all of it. Does nothing unless the archive is needed. */
void needed_mark_received(struct spool *s, struct attempt attempt, struct outbox *outbox);
/* The state of the attempt's archive; RESULT_NONE for an unknown attempt. */
enum result_state needed_state(struct spool *s, struct attempt attempt);
/* Change that state, and the files with it. The attempt must be known, and the transition legal. */
void needed_set_state(struct spool *s, struct attempt attempt, enum result_state next,
		      struct outbox *outbox);

struct needed_cursor {
	uint32_t queue_index, table_index; /* of the next candidates */
	struct attempt attempt;
	uint64_t ended_wall_us;
	uint64_t disk_bytes;
	struct stored_result *results; /* borrowed from the spool */
};

/* Advance a cursor that starts as zero. Returns false after the last needed archive. None may be
 * added or released in between. */
bool needed_next(const struct spool *s, struct needed_cursor *cursor);
/* The same for those that would be lost with this worker, as far as it knows (moves.h). */
bool needed_next_unmoved(const struct spool *s, struct needed_cursor *cursor);
/* The result cannot be advanced. */
bool needed_find(struct spool *s, struct attempt attempt, struct needed_cursor *out);
void needed_make_cache(struct spool *s, const struct needed_cursor *held, struct outbox *outbox);

struct needed_total {
	uint64_t bytes; /* with their attempts' output */
	uint32_t count;
};

struct needed_total needed_sum(const struct spool *s);

/* Of the parallel steps in one directory, the one with the latest end time has the job's results. If
 * the clock was set back since another ended, move the times of `entry` behind that one's. */
void needed_keep_order(const struct spool *s, struct spool_entry *entry, uint64_t wall_us);
