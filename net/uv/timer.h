/* The timer for the node's next deadline. It uses CLOCK_BOOTTIME, which keeps running during
 * suspend. */
#pragma once

#include <stdint.h>
#include <uv.h>

#define DEADLINE_TIMER_EXPIRED 0u

struct deadline_timer {
	uv_poll_t poll;
	int fd;
	uint64_t deadline_us; /* UINT64_MAX if disarmed, or DEADLINE_TIMER_EXPIRED */
};

/* Returns 0 or an errno. */
int deadline_timer_open(struct deadline_timer *timer, uv_loop_t *loop);
/* Wake the loop at the future time `deadline_us`, or never for UINT64_MAX. Call before every
 * blocking run of the loop. */
void deadline_timer_set(struct deadline_timer *timer, uint64_t deadline_us);
void deadline_timer_close(struct deadline_timer *timer);
