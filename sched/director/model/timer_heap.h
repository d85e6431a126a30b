/* What waits for a time: by the wall clock, soonest first. A heap of entries that belong to others; each knows its place
 * in it, so that any can leave.
 *
 * Invariant: nothing is due before what stands above it. */
#ifndef SCHED_DIRECTOR_MODEL_TIMER_HEAP_H
#define SCHED_DIRECTOR_MODEL_TIMER_HEAP_H

#include <stdint.h>

/* Embedded in what waits. All zero: waits for nothing. */
struct appointment {
	uint64_t due_us;
	uint32_t at; /* its place in the heap, from 1 */
};

struct schedule {
	struct appointment **heap; /* from 1 */
	uint32_t count, room;
};

void schedule_fini(struct schedule *s);
void schedule_add(struct schedule *s, struct appointment *a, uint64_t due_us);
void schedule_leave(struct schedule *s,
		    struct appointment *a); /* does nothing for one that does not wait */
struct appointment *schedule_first(const struct schedule *s); /* or NULL */

#endif
