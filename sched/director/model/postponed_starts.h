/* The starts that a plan has decided on, and that wait for preemptible jobs to exit or for their
 * array's record. They have had their turns, and the next plan begins with them.
 *
 * This is not stored. A new director plans these jobs again. */
#pragma once

#include <stdint.h>

#include "core/base/id.h"

struct fair_queue;
struct job_flow;

struct postponed_start {
	struct job_flow *flow; /* referenced */
	struct id job;         /* for an element, its array */
	uint64_t stamp;        /* the place in the queue that it had */
	uint32_t nodes;
	bool awaits_room;   /* that preemptible jobs still have */
	struct id *workers; /* owned; one for each node */
};

/* In the order of their plan. Zeroed, it is empty. */
struct postponed_starts {
	struct postponed_start *items;
	uint32_t count, capacity;
};

/* Takes over the start's workers. */
void postponed_starts_add(struct fair_queue *queue, struct postponed_start start);
void postponed_starts_clear(struct fair_queue *queue);
