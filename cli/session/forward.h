/* Accepts local TCP connections, and carries each as a channel of a session. */
#pragma once

#include "cli/session/connection.h"

/* Listen on 127.0.0.1. A port of 0 is replaced with a free one. Returns -1 with errno set. */
int forward_listen(uint16_t *port);
/* Forward until a signal or the end of the job. Prints any error and returns the exit code. */
int forward_run(struct client *c, const struct session_address *address, int listen_fd);
