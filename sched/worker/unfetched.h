/* The result archives in the spool: their states (sched/proto/results/result_checks.h) and their quota.
 *
 * An attempt with a promised archive is in the spool's table or in its `promised` queues, and no limit
 * evicts it. Once released it is ordinary output.
 *
 * An archive that a client or dependent has read to its end is delivered. It stays promised until its
 * owner confirms it, but once the disk has room it becomes exempt from the quota. That is final, so the
 * quota that remains is always the whole one, and nobody waits for another owner's exempt archives. */
#pragma once

#include "core/machine/outbox.h"
#include "sched/proto/messages/output_protocol.h"
#include "sched/worker/spool.h"

/* Promise the results of an attempt that has just ended. `header` is the start of RESULTS_FILE. They
 * may exceed the quota, but not SPOOL_PROMISED_MAX. A refusal fails the attempt, with a reason that
 * names `worker_name`. */
void promised_admit(struct spool *s, struct spool_entry *entry, struct bytes header,
		    const char *worker_name, struct outbox *outbox);
/* The same without any limit, for an archive that is found after its status was lost. */
void promised_add(struct spool *s, struct spool_entry *entry, struct bytes header);
/* The same for files that could not be packed. A release deletes them, since nobody can fetch them. */
void promised_add_unpacked(struct spool *s, struct spool_entry *entry);
/* One of the jobs that have such files, or id_none. */
struct id promised_find_unpacked(const struct spool *s);
/* Promise the attempt's directory, for a checkpoint that the director could not store. */
void promised_add_checkpoint(struct spool *s, struct spool_entry *entry, struct outbox *outbox);
/* Apply the `use` of a request for which `len` bytes were sent. */
void promised_handle_read(struct spool *s, const struct output_request *request, size_t len,
			  struct outbox *outbox);
/* Does nothing unless the attempt's archive is promised. */
void promised_mark_delivered(struct spool *s, struct attempt attempt, struct outbox *outbox);
/* The state of the attempt's archive; RESULT_NONE for an unknown attempt. */
enum result_state promised_state(struct spool *s, struct attempt attempt);
/* Change that state, and the files with it. The attempt must be known, and the transition legal. */
void promised_set_state(struct spool *s, struct attempt attempt, enum result_state next,
			struct outbox *outbox);
/* It is full for as long as a recovery leaves that in doubt. */
struct result_room promised_room(const struct spool *s, uint64_t spool_max);
/* Exempt the delivered archives for which the disk has room. `free_bytes` is 0 if unknown. */
void promised_exempt_delivered(struct spool *s, uint64_t free_bytes, uint64_t spool_max,
			       struct outbox *outbox);

struct promised_cursor {
	bool skips_dormant; /* set by the caller; see promised_outputs.h */
	uint32_t active_index, dormant_index, table_index; /* of the next candidates */
	struct attempt attempt;
	uint64_t ended_wall_us;
	uint64_t disk_bytes;
	struct stored_result *results; /* borrowed from the spool */
};

/* Advance a cursor that starts as zero. Returns false after the last promised archive. None may be
 * added or released in between. */
bool promised_next(const struct spool *s, struct promised_cursor *cursor);
/* The result cannot be advanced. */
bool promised_find(struct spool *s, struct attempt attempt, struct promised_cursor *out);
void promised_release(struct spool *s, const struct promised_cursor *held, struct outbox *outbox);
/* Append the job ids of the promised archives, as far as they fit. */
void promised_list(const struct spool *s, struct buffer *jobs);
struct result_usage promised_usage(const struct spool *s);

/* Of the parallel steps in one directory, the one with the latest end time has the job's results. If
 * the clock was set back since another ended, move the times of `entry` behind that one's. */
void promised_keep_order(const struct spool *s, struct spool_entry *entry, uint64_t wall_us);
