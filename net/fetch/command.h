/* Runs a fetch request as a command. Each line of its output is a value.
 *
 * The command is split at spaces, without a shell. It runs in its own process group, which is
 * killed when the task ends. For RUN, a non-zero exit fails the task with the last line of stderr.
 * For HANDLE, the exit status is part of the response. */
#pragma once

#include <curl/curl.h>

#include "net/fetch/request.h"

#define COMMAND_FDS 2u

/* Start the command, or fail the task. Call fetch_command_close in either case. */
void fetch_command_start(struct fetch_task *task);
/* Fill in the descriptors to poll and the maximum wait. Returns the number of descriptors. */
uint32_t fetch_command_poll_fds(const struct fetch_task *task, struct curl_waitfd fds[COMMAND_FDS],
				uint32_t *timeout_ms);
/* Read available output, and end the task if the command has exited or timed out. */
void fetch_command_turn(struct fetch_task *task);
/* Kill and reap the command if it is still running, and free its state. */
void fetch_command_close(struct fetch_task *task);
