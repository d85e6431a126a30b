/* Garbage collection of ended jobs and expired idempotency keys.
 *
 * Each turn stages a bounded number of deletions in the ordinary batches. There is no timer,
 * because other activity triggers turns often enough. */
#ifndef SCHED_DIRECTOR_CONTROL_RETENTION_H
#define SCHED_DIRECTOR_CONTROL_RETENTION_H

#include <stdint.h>

#include "core/base/bytes.h"

struct director;

struct retention_state {
	/* Pending batches with deletions; 0 if none. Each sweep waits for its previous batch. */
	uint64_t history_token;
	uint64_t keys_token;

	uint64_t key_scan_us;     /* when the key scan continues */
	struct buffer key_cursor; /* last key visited; empty between scans */
	uint32_t keys_scanned;    /* live keys so far in this scan */
	uint32_t key_count;       /* live keys in the last complete scan */
};

void retention_init(struct director *d);

void retention_fini(struct director *d);

void retention_turn(struct director *d);

/* Call when a batch has committed or failed. */
void retention_batch_done(struct director *d, uint64_t token);

#endif
