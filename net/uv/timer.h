/* The node's one deadline, on the clock that goes on while the machine sleeps. */
#ifndef NET_UV_TIMER_H
#define NET_UV_TIMER_H

#include <stdint.h>
#include <uv.h>

#define DEADLINE_TIMER_EXPIRED 0u

struct deadline_timer {
	uv_poll_t poll;
	int fd;
	uint64_t deadline_us; /* UINT64_MAX: not set; DEADLINE_TIMER_EXPIRED */
};

/* Returns 0 or an errno. */
int deadline_timer_open(struct deadline_timer *timer, uv_loop_t *loop);
/* Wakes the loop at `at_us`, which is not past; UINT64_MAX: never. Before the loop may sleep, every time. */
void deadline_timer_set(struct deadline_timer *timer, uint64_t deadline_us);
void deadline_timer_close(struct deadline_timer *timer);

#endif
