/* What one node's view costs its processor, in instructions: the same on a busy machine and on a quiet one, and whatever else
 * its caches hold. */
#pragma once

#include <stdint.h>

#include "core/proto/identity.h"

/* In a second of a quiet view of so many members, all of whom answer; 0: this machine does not let them be counted. */
uint64_t alone_instructions(const struct identity *identity, uint32_t members);
