/* The invariant that usage totals equal the sum over attempts. It compares each committed batch's
 * effect on the stored usage with the attempts that the batch ends, and with what their simulated
 * processes used. It shares only the record decoders with the director. */
#pragma once

#include "sched/shared/state/kv.h"
#include "test/sim/sim.h"

/* What the process of an attempt uses. */
uint64_t usage_cpu_us(const struct attempt *attempt);
#define USAGE_PEAK_MIB 3u

/* What the simulator saw of an attempt's process. */
struct usage_process {
	bool has_started;
	uint64_t ended_wall_us; /* by its worker's clock; 0 if it has not exited */
};
typedef struct usage_process usage_process_fn(struct sim *s, const struct attempt *attempt);

/* `map` is the state before `batch`. */
void usage_check_batch(struct sim *s, const struct kv *map, struct bytes batch,
		       usage_process_fn *process_of);
