/* sim --retention: random histories of jobs with results, compared with retention_model.h. */
#pragma once

#include <stdint.h>

/* Also prints how often each kind of event occurred. Ten or more seeds must have them all. */
bool retention_run(uint64_t first_seed, uint64_t seed_count, const char *store, bool loud);
