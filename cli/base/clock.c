/* Monotonic clock. */
#include "cli/base/clock.h"

#include "core/os/clock.h"

int64_t monotonic_ms(void)
{
	return (int64_t)(clock_read_us(CLOCK_MONOTONIC) / 1000);
}
