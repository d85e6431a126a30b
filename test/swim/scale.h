/* Ten minutes of a large view, from a warm start: a machine dies, another comes new, and then it is quiet. What that costs is
 * printed for one node and second, and what each member costs whoever knows it. */
#pragma once

#include "test/swim/world.h"

/* True when in the end all knew all. For a process of its own: the world is left to its end. */
bool scale(const struct swim_config *config, uint32_t members, uint64_t seed);
