/* sim --checkpoints: checkpoints of jobs that are retried, and the results of drained workers. */
#pragma once

#include "test/sim/sim.h"

bool checkpoints_run(uint64_t seed, const char *store, bool loud);
/* Check that a process has the checkpoint of the one before, and save its own. */
void checkpoints_spawn(struct sim *s, struct host *h, struct attempt attempt,
		       struct bytes encoded_files);
