/* Monotonic clock for the CLI's deadlines. */
#ifndef CLI_BASE_CLOCK_H
#define CLI_BASE_CLOCK_H

#include <stdint.h>

int64_t monotonic_ms(void);

#endif
