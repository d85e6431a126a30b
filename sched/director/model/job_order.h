/* All jobs in order of submission, so that a listing can resume at any point in O(log n).
 *
 * It is an array sorted by (submitted_us, id), which is the same on every scheduler. Stamps
 * increase, so adding a job nearly always appends. Removal leaves a hole, and the array is
 * compacted once half of it is holes. */
#pragma once

#include <stdint.h>

#include "core/base/id.h"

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
};

void job_order_fini(struct job_order *order);
/* An entry's id and submitted_us must not change while it is in the order. */
void job_order_add(struct job_order *order, const struct job_entry *entry);
void job_order_remove(struct job_order *order, const struct job_entry *entry);
/* Fill an empty order. */
void job_order_load(struct job_order *order, struct job_entry *const *entries, uint32_t count);
/* The number of slots before this position, whether or not a job has it. */
uint32_t job_order_rank(const struct job_order *order, uint64_t submitted_us, struct id id);
/* No job in the order was submitted later. */
uint64_t job_order_latest_us(const struct job_order *order);
