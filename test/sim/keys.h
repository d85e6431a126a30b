/* The simulator's --keys mode: the life of a cluster's credentials, under load and crashes. */
#pragma once

#include <stdint.h>

/* Any 18 consecutive seeds combine every fault with every phase. `store` is NULL for the embedded
 * store. Prints the result, and returns true if all checks passed. */
bool keys_run(uint64_t seed, const char *store, bool loud);
