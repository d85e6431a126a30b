/* Pauses between tries. */
#include "cli/base/retry.h"

#include <limits.h>
#include <poll.h>
#include <sodium.h>
#include <stdarg.h>
#include <stdio.h>
#include <sys/param.h>

#include "cli/base/clock.h"
#include "cli/base/fail.h"
#include "core/base/must.h"

static const struct {
	uint32_t shortest_ms, longest_ms;
} paces[] = {
	[RETRY_REQUEST] = {50, 100},  [RETRY_IMMINENT] = {4, 100},   [RETRY_LOCAL] = {4, 20},
	[RETRY_PROGRESS] = {50, 250}, [RETRY_OUTSIDE] = {200, 1000}, [RETRY_COSTLY] = {200, 5000},
};

struct retry retry_forever(enum retry_pace pace)
{
	return (struct retry){.pace = pace};
}

struct retry retry_within(enum retry_pace pace, int64_t timeout_ms)
{
	return (struct retry){.pace = pace, .deadline_ms = monotonic_ms() + timeout_ms};
}

struct retry retry_pausing_for(enum retry_pace pace, int64_t total_ms)
{
	must(total_ms > 0);
	return (struct retry){.pace = pace, .paused_max_ms = total_ms};
}

void retry_ensure_deadline(struct retry *retry, int64_t deadline_ms)
{
	if (retry->deadline_ms == 0)
		retry->deadline_ms = deadline_ms;
}

bool retry_is_over(const struct retry *retry)
{
	if (retry->interrupted && *retry->interrupted)
		return true;
	if (retry->paused_max_ms != 0 && retry->paused_ms >= retry->paused_max_ms)
		return true;
	return retry->deadline_ms != 0 && monotonic_ms() >= retry->deadline_ms;
}

static uint32_t next_step_ms(const struct retry *retry)
{
	if (retry->step_ms == 0)
		return paces[retry->pace].shortest_ms;
	return MIN(retry->step_ms + retry->step_ms / 4, paces[retry->pace].longest_ms);
}

bool retry_wait(struct retry *retry)
{
	if (retry_is_over(retry))
		return false;
	retry->step_ms = next_step_ms(retry);
	const int left_ms = retry->deadline_ms == 0 ? INT_MAX : timeout_until(retry->deadline_ms);
	const int drawn_ms = (int)(retry->step_ms - randombytes_uniform(retry->step_ms / 2));
	const int pause_ms = MIN(drawn_ms, left_ms);

	(void)poll(NULL, 0, pause_ms);
	retry->paused_ms += pause_ms;
	return true;
}

void retry_report(struct retry *retry, const char *format, ...)
{
	char message[2 * RPC_ERROR_MAX]; /* a response's error, and words around it */
	va_list arguments;

	if (retry->is_reported)
		return;
	retry->is_reported = true;
	va_start(arguments, format);
	vsnprintf(message, sizeof(message), format, arguments);
	va_end(arguments);
	print_notice("%s", message);
}

void retry_pause(enum retry_pace pace)
{
	(void)poll(NULL, 0, (int)paces[pace].shortest_ms);
}
