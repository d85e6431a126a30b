/* The simulator's --health mode: compares what each node reports with the injected faults. */
#pragma once

#include <stdint.h>

/* Run `rounds` outages, and print the first wrong report. Returns true if there was none. */
bool health_run(uint64_t seed, uint32_t hosts, uint32_t schedulers, uint32_t rounds, bool loud);
