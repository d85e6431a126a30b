/* A clock for deadlines of programs: milliseconds that never go back. */
#ifndef CLI_BASE_CLOCK_H
#define CLI_BASE_CLOCK_H

#include <stdint.h>

int64_t monotonic_ms(void);

#endif
