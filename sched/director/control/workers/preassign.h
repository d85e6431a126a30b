/* Pre-assignment: committed assignments that wait at the director for a free slot.
 *
 * A slot is idle for one commit between two jobs, which is half the time for jobs that take a
 * millisecond. A worker whose recent jobs were short is therefore assigned more jobs than it has
 * slots. These assignments are committed as usual, and each is sent when a report frees a slot.
 *
 * If no slot frees up soon, the jobs go back to the queue, without having used an attempt.
 * A new director cannot tell whether an assignment was sent, so only jobs with
 * on_lost = restart are pre-assigned. */
#pragma once

#include <stdint.h>

#include "sched/director/model/job_index.h"
#include "sched/director/model/worker_table.h"

struct director;

/* Call for a new assignment. Marks it as pre-assigned if it exceeds the worker's slots. */
void preassign_mark_if_full(struct director *d, struct job_entry *entry);

/* Returns true if the entry's assignment is to be sent now, and then counts it as sent. Otherwise
 * withholds it. One that must not be requeued goes even to a full worker, which reports or refuses it. */
bool preassign_claim_slot(struct director *d, struct job_entry *entry);

/* Record how long an attempt ran. A worker qualifies for pre-assignment after as many consecutive
 * short attempts as it has slots. */
void preassign_record_duration(struct worker_entry *worker, uint64_t took_us);

/* The pre-assigned entry that can be sent to the worker now, or NULL. */
struct job_entry *preassign_next(const struct director *d, const struct worker_entry *worker);

/* Requeue the worker's pre-assigned jobs if none has been sent in time, and schedule the next
 * check. */
void preassign_expire(struct director *d, struct worker_entry *worker);
