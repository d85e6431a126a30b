/* Pauses between attempts. */
#include "cli/base/retry.h"

#include <poll.h>
#include <stddef.h>

#include "cli/base/clock.h"

struct retry retry_begin(int64_t timeout_ms, int pause_ms)
{
	return (struct retry){monotonic_ms() + timeout_ms, pause_ms};
}

bool retry_wait(const struct retry *retry)
{
	if (monotonic_ms() >= retry->deadline_ms)
		return false;
	(void)poll(NULL, 0, retry->pause_ms);
	return true;
}
