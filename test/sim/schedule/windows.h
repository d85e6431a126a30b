/* Draws maintenance windows. */
#pragma once

#include "test/sim/schedule/random.h"

/* One to WORKLOAD_WINDOWS_MAX, which may overlap, while the mix's jobs arrive or soon after. */
void windows_add_random(struct rng *rng, struct workload *workload, const struct job_mix *mix);
