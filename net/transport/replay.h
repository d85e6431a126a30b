/* Replay protection for datagrams: a sliding window of counters for each sender's latest boot.
 *
 * Only authenticated senders get an entry, so memory follows the cluster size. When the current
 * table holds REPLAY_SENDERS_MAX senders, it replaces the previous table. That bounds the entries
 * to twice the limit and forgets only inactive senders. A forgotten sender's datagrams could be
 * replayed once, which SWIM's incarnation numbers tolerate.
 *
 * Invariants:
 *  1. A (sender, boot, counter) is admitted at most once while the sender is tracked.
 *  2. A boot number below the highest admitted is rejected, so a restart invalidates all of the
 *     sender's earlier datagrams. */
#pragma once

#include <stdint.h>

#include "core/base/err.h"
#include "core/base/id.h"
#include "core/base/limits.h"

#define REPLAY_WORDS (REPLAY_WINDOW / 64u)

struct replay_entry {
	struct id sender; /* none marks a free slot */
	uint64_t boot;
	uint64_t max_counter;        /* highest counter seen */
	uint64_t seen[REPLAY_WORDS]; /* circular bitmap, indexed by counter % REPLAY_WINDOW */
};

/* An open-addressing hash table. Its capacity is a power of two, and it is at most 3/4 full. */
struct replay_table {
	struct replay_entry *slots;
	uint32_t capacity;
	uint32_t count;
};

struct replay {
	struct replay_table current; /* senders seen since the last rotation */
	struct replay_table previous;
	uint32_t max; /* senders per table; REPLAY_SENDERS_MAX except in tests */
};

void replay_init(struct replay *r, uint32_t max);
void replay_fini(struct replay *r);
/* Record an authenticated datagram. Counters start at 1. Returns ERR_REPLAYED if it is a duplicate
 * or too old, in which case the caller must drop it. */
MUST_USE enum err replay_admit(struct replay *r, struct id sender, uint64_t boot, uint64_t counter);
