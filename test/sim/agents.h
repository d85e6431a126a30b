/* The simulator's --agents mode: a loaded cluster heals itself under churn. It is one of `witan agent`
 * or, with --secure, an installed one with spares. */
#pragma once

#include <stdint.h>

struct host;

/* Does what `witan agent` or a spare does before each start. Other hosts keep their role. */
void agents_choose_role(struct host *h);
/* By the role of its last start. */
bool agents_is_scheduler(const struct host *h);
/* Inject `faults` faults, and print the figures or the failure. Returns true if the cluster regained
 * its tolerance in time after each, and every job succeeded. */
bool agents_run(uint64_t seed, uint32_t machines, uint32_t faults, bool secure, bool always,
		bool loud);
