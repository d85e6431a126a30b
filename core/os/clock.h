/* The system clocks, for I/O drivers and the CLI. A core gets the time from its events instead. */
#pragma once

#include <stdint.h>
#include <sys/time.h>
#include <time.h>

uint64_t clock_read_us(clockid_t clock_id);
uint64_t clock_now_us(void);  /* CLOCK_BOOTTIME, which keeps running during suspend */
uint64_t clock_wall_us(void); /* CLOCK_REALTIME */

static inline uint64_t timeval_us(struct timeval time)
{
	return (uint64_t)time.tv_sec * 1000000 + (uint64_t)time.tv_usec;
}
