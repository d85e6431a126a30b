/* How much of this machine is in use, as the kernel tells it in /proc: processor time since the last look, and memory. */
#ifndef SCHED_WORKER_HOST_LOAD_H
#define SCHED_WORKER_HOST_LOAD_H

#include <stdint.h>

#include "core/base/bytes.h"

#define LOAD_CPU_FILE    "/proc/stat"
#define LOAD_MEMORY_FILE "/proc/meminfo"
#define LOAD_TEXT_MAX    256u /* of each: what we look for stands in its first lines */

struct load {
	uint64_t busy, all; /* ticks since the machine's start, when we last looked; 0: never */
	uint32_t cpu;       /* thousandths in use */
	uint32_t memory;
};

/* What can not be read changes nothing. */
void load_cpu(struct load *l, struct bytes text);
void load_memory(struct load *l, struct bytes text);
/* Thousandths in use of what there is least of. */
uint32_t load_now(const struct load *l);

#endif
