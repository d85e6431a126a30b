/* Monotonic clock. */
#include "cli/base/clock.h"

#include <limits.h>
#include <sys/param.h>

#include "core/os/clock.h"

int64_t monotonic_ms(void)
{
	return (int64_t)(clock_read_us(CLOCK_MONOTONIC) / 1000);
}

int timeout_until(int64_t deadline_ms)
{
	const int64_t left_ms = deadline_ms - monotonic_ms();

	return (int)MIN(MAX(left_ms, 0), INT_MAX);
}
