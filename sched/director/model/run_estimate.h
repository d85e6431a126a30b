/* How long a job without a timeout is expected to run: as long as the longer of its owner's last two.
 *
 * The estimates come from the records of ended jobs, in any order, so every scheduler has them. */
#pragma once

#include <stdint.h>

struct ended_run {
	uint64_t end_us, length_us; /* 0 if there is none */
};

struct recent_runs {
	uint32_t owner_hash;
	struct ended_run last, previous;
};

/* Zeroed, it is empty. */
struct run_estimates {
	struct recent_runs all;
	struct recent_runs *owners; /* sorted by hash */
	uint32_t count, capacity;
};

/* Leaves it empty. */
void run_estimates_fini(struct run_estimates *estimates);
/* Recording a job again changes nothing. */
void run_estimates_record(struct run_estimates *estimates, uint32_t owner_hash, uint64_t start_us,
			  uint64_t end_us);
/* An owner without ended jobs gets the estimate from everybody's. 0 if there are none either. */
uint64_t run_estimates_get_us(const struct run_estimates *estimates, uint32_t owner_hash);

static inline bool run_estimates_are_empty(const struct run_estimates *estimates)
{
	return estimates->count == 0;
}
