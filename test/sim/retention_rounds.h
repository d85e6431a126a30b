/* The second scenario of --retention: an array that is fetched in rounds. */
#pragma once

#include "test/sim/sim.h"

/* The cluster must be running, and the model must be empty. */
void retention_rounds_run(struct sim *s);
