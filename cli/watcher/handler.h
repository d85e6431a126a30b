/* Runs a watcher's command once, in a process group of its own and with a timeout. */
#pragma once

#include <stdint.h>
#include <stdio.h>

#include "core/base/bytes.h"

struct handler {
	char *const *argv;
	int64_t timeout_ms; /* 0 for none */
	bool no_retry;
	struct buffer *output; /* if set, collects stdout and stderr up to its limit */

	/* The outcome of the last run. */
	uint8_t code; /* as a shell reports it, or EXIT_TIMEOUT or EXIT_RUN_FAILED */
	bool is_not_executable;
	char error[256]; /* why it did not succeed */
};

/* All zero unless the last run for an event failed. */
struct handler_retry {
	uint32_t failures;
	int64_t due_ms;
};

/* Whether the command names an executable file, directly or in PATH. */
bool handler_exists(const struct handler *handler);
/* Open a file in memory for the input, so that nothing depends on the command reading it or on disk
 * space. On failure, pass the NULL result straight to handler_run(), which reports errno. */
FILE *handler_open_input(void);
/* Run the command and close `input`. At the timeout, or when the watcher is to stop, its process
 * group is terminated. After a normal exit the group is left alone: it may have started a daemon. */
bool handler_run(struct handler *handler, FILE *input);
/* Count a failed run and log it after `prefix`. Returns false if there will be no retry. */
bool handler_plan_retry(const struct handler *handler, struct handler_retry *retry,
			uint32_t attempts_max, uint32_t delay_max_ms, const char *prefix);
/* The same with the limits for an event of a job or a problem. */
bool handler_plan_event_retry(const struct handler *handler, struct handler_retry *retry,
			      const char *prefix);
