/* `sim --clocks`: wall clocks that step by hours and are corrected later. */
#pragma once

#include <stdint.h>

#include "core/base/bytes.h"

struct kv;

/* `store` is NULL for the embedded store. Prints the failure, if any. */
bool clocks_run(uint64_t seed, const char *store, bool loud);
/* For truth.c: a committed batch is about to change `key` in `state`. Does nothing outside
 * clocks_run(). */
void clocks_observe(const struct kv *state, struct bytes key, struct bytes value, bool deleted);
