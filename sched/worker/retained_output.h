/* Attempts that are over and told: only what they wrote is kept, until it is too old or too much. Oldest first. */
#ifndef SCHED_WORKER_RETAINED_OUTPUT_H
#define SCHED_WORKER_RETAINED_OUTPUT_H

#include <stdint.h>

#include "sched/proto/output_index.h"
#include "sched/proto/worker_protocol.h"

struct remains_one {
	struct attempt attempt;
	uint64_t ended_wall_us;
	uint64_t size[STREAMS];
	uint64_t bytes; /* on the disk, about */
};

struct remains {
	struct remains_one *at;
	uint32_t first; /* the oldest; what stands before it is gone */
	uint32_t end;
	uint32_t room;
	uint64_t bytes;
};

void remains_init(struct remains *p);
void remains_fini(struct remains *p);
uint32_t remains_count(const struct remains *p);
/* In its place by age. */
void remains_add(struct remains *p, const struct remains_one *one);
const struct remains_one *remains_find(const struct remains *p, struct attempt a);
/* NULL: there is none. */
const struct remains_one *remains_oldest(const struct remains *p);
void remains_forget_oldest(struct remains *p);

#endif
