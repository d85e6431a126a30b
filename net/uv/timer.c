/* A timerfd that wakes the libuv loop. */
#include "net/uv/timer.h"

#include <errno.h>
#include <sys/timerfd.h>
#include <time.h>
#include <unistd.h>

#include "core/base/must.h"

/* Only wakes the loop, which then checks its own deadline. The timerfd need not be read: it is set
 * again before the loop next sleeps, and that clears it. */
static void on_expired(uv_poll_t *poll, int status, int events)
{
	struct deadline_timer *timer = poll->data;

	(void)status;
	(void)events;
	timer->deadline_us = DEADLINE_TIMER_EXPIRED;
}

int deadline_timer_open(struct deadline_timer *timer, uv_loop_t *loop)
{
	timer->fd = timerfd_create(CLOCK_BOOTTIME, TFD_NONBLOCK | TFD_CLOEXEC);
	if (timer->fd < 0)
		return errno;
	timer->deadline_us = UINT64_MAX;
	int rc = uv_poll_init(loop, &timer->poll, timer->fd);
	must(rc == 0);
	timer->poll.data = timer;
	rc = uv_poll_start(&timer->poll, UV_READABLE, on_expired);
	must(rc == 0);
	return 0;
}

void deadline_timer_set(struct deadline_timer *timer, uint64_t deadline_us)
{
	struct itimerspec when = {{0, 0}, {0, 0}};

	must(deadline_us != DEADLINE_TIMER_EXPIRED);
	if (deadline_us == timer->deadline_us)
		return;
	if (deadline_us != UINT64_MAX) {
		when.it_value.tv_sec = (time_t)(deadline_us / 1000000u);
		when.it_value.tv_nsec = (long)(deadline_us % 1000000u) * 1000;
	}
	int rc = timerfd_settime(timer->fd, TFD_TIMER_ABSTIME, &when, NULL);
	must(rc == 0);
	timer->deadline_us = deadline_us;
}

void deadline_timer_close(struct deadline_timer *timer)
{
	uv_close((uv_handle_t *)&timer->poll, NULL);
	close(timer->fd);
}
