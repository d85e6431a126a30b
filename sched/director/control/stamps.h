/* The timestamps of the director's decisions, which order them in the replicated state. */
#pragma once

#include <stdint.h>

struct director;

extern const struct director_module stamps_module;

/* Issue a wall-clock timestamp for a decision. Timestamps strictly increase, except across
 * txn_rewind_stamp(). */
uint64_t txn_stamp(struct director *d);

/* Whether timestamps need a rewind, because the latest is well ahead of the clock. */
bool txn_stamps_are_ahead(const struct director *d);

/* The time for a record that is not ordered against jobs or workers. Like txn_stamp(), but it also
 * follows a corrected clock while the rewind has to wait. */
uint64_t txn_time(struct director *d);

/* Make future timestamps exceed one found in the replicated state. */
void txn_observe_stamp(struct director *d, uint64_t stamp_us);

/* Continue from `wall_us`, because the latest timestamps came from a clock that was ahead. */
void txn_rewind_stamp(struct director *d, uint64_t wall_us);

/* The highest timestamp issued or observed since the last rewind. */
uint64_t txn_last_stamp(const struct director *d);
/* The same, regardless of rewinds. */
uint64_t txn_highest_stamp(const struct director *d);
