/* The invariant that the care for files costs a job without files nothing. */
#pragma once

#include "test/sim/sim.h"

/* Call while nothing else runs. */
void retention_cost_check(struct sim *s);
