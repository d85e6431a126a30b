/* A job with `always` through an upgrade and through stops, for --holder-stops. */
#pragma once

#include <stdint.h>

/* Schedulers and workers run jobs, with default settings and clocks that drift. The cluster is upgraded
 * from the previous level, apart from one keeper and one worker. Each kind of stop must then leave the
 * holder running or move it in time. Finally, `rounds` of them coincide with cuts and losses of power. */
bool always_stops_run(uint64_t seed, uint32_t rounds, bool loud);
