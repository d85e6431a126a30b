/* sim --results: copies of result files, and jobs that take them as inputs. */
#pragma once

#include "test/sim/sim.h"

bool results_run(uint64_t seed, const char *store, bool loud);
/* Check that a process has its bundle, and save its result files. */
void results_spawn(struct sim *s, struct host *h, struct attempt attempt,
		   struct bytes encoded_files);
