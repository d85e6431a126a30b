/* Workloads like those of a supercomputer, for comparing waits. */
#pragma once

#include "test/sim/schedule/workload.h"

/* Read a file in the Standard Workload Format, with one worker for each processor. Exits on an error. */
struct workload workload_read(const char *path);
/* Mostly narrow jobs of a minute to a day, with limits that are too long, at a load of 75%. */
struct workload workload_generate(uint64_t seed, uint32_t count, uint32_t workers, uint32_t cores);
