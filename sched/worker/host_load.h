/* How much of this machine is in use, as the kernel tells it in /proc: processor time since the last look, and memory. */
#ifndef SCHED_WORKER_HOST_LOAD_H
#define SCHED_WORKER_HOST_LOAD_H

#include <stdint.h>

#include "core/base/bytes.h"

#define HOST_LOAD_CPU_FILE    "/proc/stat"
#define HOST_LOAD_MEMORY_FILE "/proc/meminfo"
#define HOST_LOAD_TEXT_MAX    256u /* of each: what we look for stands in its first lines */

struct host_load {
	uint64_t busy_ticks,
		total_ticks;   /* ticks since the machine's start, when we last looked; 0: never */
	uint32_t cpu_permille; /* thousandths in use */
	uint32_t memory_permille;
};

/* What can not be read changes nothing. */
void host_load_update_cpu(struct host_load *load, struct bytes text);
void host_load_update_memory(struct host_load *load, struct bytes text);
/* Thousandths in use of what there is least of. */
uint32_t host_load_permille(const struct host_load *load);

#endif
