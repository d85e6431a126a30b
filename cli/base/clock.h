/* Monotonic clock for the CLI's deadlines. */
#pragma once

#include <stdint.h>

int64_t monotonic_ms(void);
/* A timeout for poll(): never negative, which would mean no timeout. */
int timeout_until(int64_t deadline_ms);
