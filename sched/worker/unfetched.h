/* Result files that nobody has fetched. Only their age evicts them, so the worker limits them when
 * they are saved.
 *
 * An attempt is unfetched while its `results.end` is not 0, whether it is in the spool's table or
 * in its `unfetched` queue. Releasing it makes it ordinary output, which the limits may evict. */
#pragma once

#include "core/machine/outbox.h"
#include "sched/proto/output_protocol.h"
#include "sched/worker/spool.h"

uint32_t unfetched_hash_owner(const char *name);
/* Protect the results of an attempt that has just ended. If they do not fit below `spool_max` or in their owner's share of it, fail
 * the attempt with a reason that names `worker_name`. `header` is the start of RESULTS_FILE. */
void unfetched_admit(struct spool *s, struct spool_entry *entry, struct bytes header,
		     uint64_t spool_max, const char *worker_name, struct outbox *outbox);
/* Record that `len` bytes were sent. The footer, which a client reads early, is not the end. */
void unfetched_mark_read(struct spool *s, const struct output_request *request, size_t len,
			 struct outbox *outbox);
/* Protect the results again until a client reads `end`, and count their age from `wall_us`. */
void unfetched_keep(struct spool *s, struct attempt attempt, uint64_t end, uint64_t wall_us,
		    struct outbox *outbox);
/* Release up to `count_max` attempts, oldest first. */
void unfetched_release_oldest(struct spool *s, uint32_t count_max, struct outbox *outbox);

struct unfetched_cursor {
	uint32_t queue_index, table_index; /* of the next candidates */
	struct attempt attempt;
	uint64_t ended_wall_us;
	uint64_t disk_bytes;
	struct unfetched_results *results; /* borrowed from the spool */
};

/* Advance a cursor that starts as zero. Returns false after the last unfetched attempt. None may be
 * added or released in between. */
bool unfetched_next(const struct spool *s, struct unfetched_cursor *cursor);
bool unfetched_find(const struct spool *s, struct attempt attempt, struct unfetched_cursor *out);
void unfetched_release(struct spool *s, const struct unfetched_cursor *held, struct outbox *outbox);
/* Returns the disk usage of the unfetched attempts. Appends their job ids to `jobs`. */
uint64_t unfetched_list(const struct spool *s, struct buffer *jobs);

/* Of the parallel steps in one directory, the one with the latest end time has the job's results. If
 * the clock was set back since another ended, move the times of `entry` behind that one's. */
void unfetched_keep_order(const struct spool *s, struct spool_entry *entry, uint64_t wall_us);
