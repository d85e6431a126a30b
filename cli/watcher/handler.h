/* Runs a watcher's command once, in a process group of its own and with a timeout. */
#ifndef CLI_WATCHER_HANDLER_H
#define CLI_WATCHER_HANDLER_H

#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>

#include "core/base/bytes.h"

struct handler {
	char *const *argv;
	int64_t timeout_ms; /* 0 for none */
	bool no_retry;
	struct buffer *output; /* if set, collects stdout and stderr up to its limit */
	uint8_t code;          /* of the last run that started, as a shell reports it */
	char error[256];       /* why the last run did not succeed */
};

enum handler_result {
	HANDLER_SUCCEEDED,
	HANDLER_FAILED,
	HANDLER_REJECTED, /* it exited with 65, EX_DATAERR: this input will never succeed */
	HANDLER_NOT_EXECUTABLE,
};

/* Whether the command names an executable file, directly or in PATH. */
bool handler_exists(const struct handler *handler);
/* Open a file in memory for the input, so that nothing depends on the command reading it or on disk
 * space. Returns NULL, with `error` set, on failure. */
FILE *handler_open_input(struct handler *handler);
/* Run the command and close `input`. At the timeout, or when the watcher is to stop, its process
 * group is terminated. After a normal exit the group is left alone: it may have started a daemon. */
enum handler_result handler_run(struct handler *handler, FILE *input);

#endif
