/* CPU and memory utilization of the host, for least-loaded placement. The caller reads the
 * files. */
#pragma once

#include <stdint.h>

#include "core/base/bytes.h"

#define HOST_LOAD_CPU_FILE    "/proc/stat"
#define HOST_LOAD_MEMORY_FILE "/proc/meminfo"
#define HOST_LOAD_TEXT_MAX    256u /* the fields we need are in the first lines */

struct host_load {
	uint64_t busy_ticks, total_ticks; /* since boot, at the last sample; 0: no sample */
	uint32_t cpu_permille;            /* between the last two samples */
	uint32_t memory_permille;
	bool has_cpu, has_memory; /* the values above have been measured */
};

/* Update from the file's content. Text that cannot be parsed is ignored. */
void host_load_update_cpu(struct host_load *load, struct bytes text);
void host_load_update_memory(struct host_load *load, struct bytes text);
/* The higher of CPU and memory utilization, from 0 to 1000. */
uint32_t host_load_permille(const struct host_load *load);
