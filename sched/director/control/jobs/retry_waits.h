/* Limits how long a retry waits for another worker than the one on which it failed, and a
 * job whose input was refused for one that has not refused it.
 *
 * Such a job is queued in a class that excludes that worker (job_index.h). After a minute it moves
 * to its ordinary class. A new director starts the minute again. */
#pragma once

#include <stdint.h>

struct director;
struct job_entry;

/* Double the job's waits, up to about an hour. This is for attempts that use no retry, but fill a
 * worker's disk. */
void retry_waits_lengthen(struct job_entry *entry);
void retry_waits_turn(struct director *d);
uint64_t retry_waits_deadline_us(const struct director *d);
