/* The replicated log of job events, which watchers read (sched/shared/api/job_events.h).
 *
 *     events           the head
 *     event/POSITION   an event; the position is big-endian
 *
 * An event commits in the batch that changes its job, together with the head. So the log has exactly
 * the changes that took effect, whichever director made them, and its order depends on no clock.
 * A failed batch leaves its positions unused. Readers keep their own cursors.
 *
 * The log begins with the first request to read it, and ends when there has been none for the
 * retention time. A reader whose cursor is before `dropped`, or in another log, is told of the gap.
 * A restore or a confirmed loss may forget positions that a reader has seen, so the log then continues
 * under a new id. */
#pragma once

#include "sched/director/control/module.h"
#include "sched/director/model/pending_batch.h"
#include "sched/shared/api/job_events.h"

/* The starts and ends of more than 100,000 jobs, in about 30 MiB. */
#define JOB_EVENTS_MAX 250000u

struct director;

extern const struct director_module event_log_module;

struct event_log_head {
	uint64_t id;          /* when the log began; 0 if there has never been one */
	uint64_t previous_id; /* of the log that this one continues, or 0 */
	uint64_t began_after; /* the last position from before this log */
	uint64_t generation;  /* of the store, when it began */
	uint64_t last;
	uint64_t dropped; /* events up to this position are deleted, or about to be */
	uint64_t read_us; /* about when it was last read; 0 once it has ended */
};

MUST_USE enum err event_log_head_encode(const struct event_log_head *head, struct buffer *out);
MUST_USE enum err event_log_head_decode(struct bytes record, struct event_log_head *out);

bool event_log_is_recording(const struct director *d);
void event_log_append(struct director *d, struct pending_batch *batch,
		      const struct job_event *event);

/* Begin the log, or keep it from ending. Returns false until that is committed, and otherwise the
 * committed head. */
bool event_log_request(struct director *d, struct event_log_head *out);
/* Move a reader's cursor into the log. Returns false if the reader has missed events. */
bool event_log_seek(const struct event_log_head *head, struct job_event_cursor *cursor);
