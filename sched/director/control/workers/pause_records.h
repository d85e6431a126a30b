/* Stores the pauses of failing_workers.h, so that a new director continues them. */
#pragma once

#include <stdint.h>

struct director;

/* Returns whether there is any. */
bool pause_records_load(struct director *d);
/* Make the records match the pauses that began by `before_us`. Faulty jobs cause many brief pauses,
 * which are not worth a write. Returns whether it has staged a change. */
bool pause_records_store(struct director *d, uint64_t before_us);
