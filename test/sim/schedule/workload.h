/* The jobs and workers of a scheduling run, from a trace or a seed. */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#define SECOND_US UINT64_C(1000000)
#define HOUR_US   (3600 * SECOND_US)
#define NEVER     UINT64_MAX

struct workload_job {
	uint64_t submit_us, run_us;
	uint64_t limit_us; /* 0 for none */
	uint32_t nodes;
	uint32_t cores; /* on each node; 0 if it needs only a slot */
	uint32_t owner;
	bool exclusive, preemptible;
	uint64_t start_us; /* the result: of its last attempt, or NEVER */
};

struct workload {
	struct workload_job *jobs; /* in order of submission */
	uint32_t count, capacity;
	uint32_t workers;
	uint32_t cores; /* and slots, of each worker */
};

void workload_add(struct workload *workload, struct workload_job job);
/* Read a file in the Standard Workload Format, with one worker for each processor. Exits on an error. */
struct workload workload_read(const char *path);
/* Mostly narrow jobs of a minute to a day, with limits that are too long, at a load of 75%. */
struct workload workload_generate(uint64_t seed, uint32_t count, uint32_t workers, uint32_t cores);
