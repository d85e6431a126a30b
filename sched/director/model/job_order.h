/* All jobs in order of submission, so that a listing can resume at any point in O(log n).
 *
 * It is an array sorted by (submitted_us, id), which is the same on every scheduler. Stamps
 * increase, so adding a job nearly always appends. Removal leaves a hole, and the array is
 * compacted once half of it is holes.
 *
 * A search by time of activity can skip whole blocks of slots. The time of each block is computed
 * when it is first needed, and forgotten when one of its jobs changes. */
#pragma once

#include <stdint.h>

#include "core/base/id.h"

#define JOB_ORDER_BLOCK 64u /* slots */

struct job_entry;

struct job_order_slot {
	uint64_t submitted_us;
	const struct job_entry *entry; /* NULL for a hole */
};

/* All zeros is an empty order. */
struct job_order {
	struct job_order_slot *slots;
	uint32_t count; /* including holes */
	uint32_t holes;
	uint32_t capacity;
	uint64_t *block_active_us; /* 0 if unknown */
	uint32_t block_count, block_capacity;
};

void job_order_fini(struct job_order *order);
/* An entry's id and submitted_us must not change while it is in the order. */
void job_order_add(struct job_order *order, const struct job_entry *entry);
void job_order_remove(struct job_order *order, const struct job_entry *entry);
/* Call after an update of an entry that is in the order. */
void job_order_note_change(struct job_order *order, const struct job_entry *entry);
/* Fill an empty order. */
void job_order_load(struct job_order *order, struct job_entry *const *entries, uint32_t count);
/* The number of slots before this position, whether or not a job has it. */
uint32_t job_order_rank(const struct job_order *order, uint64_t submitted_us, struct id id);
/* No job in the order was submitted later. */
uint64_t job_order_latest_us(const struct job_order *order);
/* No job in this block, which must be full, ran after the time returned. It is UINT64_MAX if one has
 * started and not ended. Adds the number of things that it examined to `cost`. */
uint64_t job_order_block_active_us(struct job_order *order, uint32_t block, size_t *cost);
