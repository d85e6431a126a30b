/* Large views under lasting faults, and when they are born: what must hold, and figures. */
#pragma once

#include "test/swim/world.h"

struct stable {
	const char *name;
	uint32_t nodes;
	bool (*run)(const struct stable *t, const struct swim_config *config, uint64_t seed);
	uint32_t deaf, dumb; /* permille lost on the way in and out of every hundredth node, */
	bool now_and_then;   /* 20 s on, 20 s off; else all the time */
};

bool events(const struct stable *t, const struct swim_config *config, uint64_t seed);
bool flood(const struct stable *t, const struct swim_config *config, uint64_t seed);
bool churn(const struct stable *t, const struct swim_config *config, uint64_t seed);
bool stall(const struct stable *t, const struct swim_config *config, uint64_t seed);
bool near(const struct stable *t, const struct swim_config *config, uint64_t seed);

extern const struct stable stables[];
extern const uint32_t stable_count;
