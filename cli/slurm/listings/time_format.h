/* Prints times as SLURM_TIME_FORMAT asks. */
#pragma once

#include <stdint.h>

/* In local time. Warns once if the variable is invalid, and uses the standard format then. */
const char *slurm_time_format(uint64_t wall_us);
