/* Starts and stops the relay (net/relay), the child process that speaks HTTPS for the CLI. */
#ifndef CLI_CLIENT_RELAY_CHILD_H
#define CLI_CLIENT_RELAY_CHILD_H

#include <sys/types.h>

#include "core/base/limits.h"

/* Returns the socket to the child, or -1 with `error` set. */
int relay_child_start(pid_t *pid, char error[RPC_ERROR_MAX]);
/* Kill and reap the child, unless *pid is 0. */
void relay_child_stop(pid_t *pid);

#endif
