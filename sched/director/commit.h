/* The outcome of this director's own batches: on-commit actions and rollback.
 *
 *   stage -> NOTIFY_COMMIT -> NOTIFY_APPLIED -> NOTIFY_COMMITTED, OK: run the batch's actions
 *                          -> NOTIFY_COMMITTED with an error, or loss of leadership: roll back
 *
 * A batch that was rolled back may still commit. It then arrives through NOTIFY_APPLIED like
 * another director's batch, and its actions never run. */
#pragma once

#include "core/machine/notification.h"

struct director;

/* Handle NOTIFY_COMMITTED, then resume the work that waited for the batch. Results of batches
 * from an earlier epoch are ignored. */
void commit_handle_result(struct director *d, const struct notification *notification);

/* Roll back every pending batch, sent or not. */
void commit_roll_back_all(struct director *d);
