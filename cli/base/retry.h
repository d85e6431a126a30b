/* The pace and the deadline of a loop that retries or polls. The caller says what is worth repeating:
 *
 *     const struct retry retry = retry_begin(TIMEOUT_MS, PAUSE_MS);
 *
 *     do
 *             code = attempt();
 *     while (code == EXIT_NO_DIRECTOR && retry_wait(&retry)); */
#pragma once

#include <stdbool.h>
#include <stdint.h>

struct retry {
	int64_t deadline_ms; /* see monotonic_ms() */
	int pause_ms;
};

struct retry retry_begin(int64_t timeout_ms, int pause_ms);
/* Returns false once the deadline has passed. Otherwise pauses, or less if a signal arrives. */
bool retry_wait(const struct retry *retry);
