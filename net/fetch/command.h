/* A question put to a command: each line that it prints is a value.
 *
 * No shell: the command's words are split at spaces. It runs in a process group of its own, which is killed as a whole
 * when the question ends. A command that fails gives no answer but its last word on stderr; of one that handles something its
 * code is part of the answer. */
#ifndef NET_FETCH_COMMAND_H
#define NET_FETCH_COMMAND_H

#include <curl/curl.h>

#include "net/fetch/request.h"

#define COMMAND_FDS 2u

void fetch_command_start(struct fetch_task *task);
/* What it waits for, and until when. */
uint32_t fetch_command_poll_fds(const struct fetch_task *task, struct curl_waitfd fds[COMMAND_FDS],
				uint32_t *timeout_ms);
void fetch_command_turn(struct fetch_task *task);
void fetch_command_close(struct fetch_task *task);

#endif
