/* Garbage collection of ended jobs and expired idempotency keys.
 *
 * Each turn stages a bounded number of deletions in the ordinary batches. Only the search for
 * expired results has a timer, because other activity triggers turns often enough. */
#pragma once

#include <stdint.h>

#include "core/base/limits.h"
#include "sched/job/records/state_key.h"

#define KEY_PERIODS (USER_KEY_TTL_S / GENERATED_KEY_TTL_S)

struct director;

struct retention_state {
	/* Pending batches with deletions; 0 if none. Each sweep waits for its previous batch. */
	uint64_t history_token;
	uint64_t keys_token;

	uint64_t promised_scan_us; /* when the search for expired results continues */
	uint32_t promised_left;    /* jobs; 0 between searches */

	uint64_t key_scan_us;        /* when the key scan continues */
	struct state_key key_cursor; /* last key visited; empty between scans */
	/* Users' keys so far in this scan, by the periods that they have left. */
	uint32_t keys_by_expiry[KEY_PERIODS];
	uint64_t key_cutoff_us; /* users' keys that expire before this go now; 0 if none */
};

void retention_turn(struct director *d);
uint64_t retention_deadline_us(const struct director *d);

/* Call when a batch has committed or failed. */
void retention_batch_done(struct director *d, uint64_t token);
