/* Changes to the timeout of a job that has workers. A change counts once they have confirmed it.
 *
 *   1. Offer    Each worker applies and confirms the longer of the old and the new timeout.
 *   2. Commit   The job's record gets the new timeout.
 *   3. Enforce  If that is the shorter one, each worker applies and confirms it.
 *
 * The client hears of success after that. So no worker ends a job earlier than its record says, and a
 * change that fails before its commit cannot end the job. An offer is not stored: a worker gets the
 * committed timeout again when the offer is withdrawn, and whenever it attaches. */
#pragma once

#include <stdint.h>

#include "sched/director/control/jobs/deferred_actions.h"

#define TIMEOUT_CONFIRM_S 4 /* for each of steps 1 and 3; a client waits for 10 s */

struct event;
struct timeout_request;

/* Begin step 1 for a committed job whose timeout is `old_ms`. Sees to the response. */
void timeout_changes_begin(struct director *d, const struct job_entry *entry, uint64_t old_ms,
			   const struct job_set_request *set, const struct reply_target *reply);

/* Performs step 2 and returns the batch, or else refuses the request and returns NULL. */
typedef struct pending_batch *timeout_commit_fn(struct director *d, struct job_entry *entry,
						const struct job_set_request *set,
						const struct reply_target *reply);

/* Advance all changes. Call in each turn, and after a batch has committed or failed. */
void timeout_changes_run(struct director *d, timeout_commit_fn *commit);
uint64_t timeout_changes_deadline_us(const struct director *d);

/* Handle FRAME_TIMEOUT_ANSWER. */
void timeout_changes_handle_answer(struct director *d, const struct event *event);
/* For ON_COMMIT_SET_TIMEOUT. */
void timeout_changes_batch_done(struct director *d, struct id job, bool committed);

/* Send the entry's worker the timeout that it must have now. */
void timeout_changes_send(struct director *d, const struct job_entry *entry);

/* Whether the job's timeout applies to an attempt of this entry, which its worker may have. */
bool timeout_changes_affect(const struct job_entry *entry, const struct job_spec *spec);

extern const struct director_module timeout_changes_module;
