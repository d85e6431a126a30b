/* sim --uploads: the input of jobs, with crashes, lost disks and a small quota. */
#ifndef TEST_SIM_UPLOADS_H
#define TEST_SIM_UPLOADS_H

#include "test/sim/sim.h"

bool uploads_run(uint64_t seed, const char *store, bool loud);
/* A process starts only while its input is on its host. */
void uploads_check_spawn(struct sim *s, struct host *h, struct bytes encoded_files);

#endif
