/* sim --sharing N: the transfer cores of a director and N workers pass one upload on, over limited links. */
#pragma once

#include <stdint.h>

/* Without `has_faults`, this prints the time against that of one worker. */
bool sharing_run(uint64_t seed, uint32_t worker_count, bool has_faults);
