/* Many members become unreachable at once. */
#pragma once

#include "test/swim/world.h"

/* `words`: MEMBERS LOST [SECONDS…]. The lost members go silent, or are partitioned from the others
 * for each of the times. Returns the exit status. */
int outage(const struct identity *(*make_identities)(uint32_t count), uint64_t seed, char **words);
