/* Limits how long a retry waits for another worker than the one on which it failed.
 *
 * Such a job is queued in a class that excludes that worker (job_index.h). After a minute it moves
 * to its ordinary class, unless it is the job's last try and the worker is suspected
 * (control/workers/failing_workers.h). A new director starts the minute again. */
#pragma once

#include <stdint.h>

struct director;

void retry_waits_turn(struct director *d);
uint64_t retry_waits_deadline_us(const struct director *d);
