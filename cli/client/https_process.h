/* Starts and stops the HTTPS client (net/https_client), the child process that speaks HTTPS for the CLI. */
#ifndef CLI_CLIENT_HTTPS_PROCESS_H
#define CLI_CLIENT_HTTPS_PROCESS_H

#include <sys/types.h>

#include "core/base/limits.h"

/* Returns the socket to the child, or -1 with `error` set. */
int https_process_start(pid_t *pid, char error[RPC_ERROR_MAX]);
/* Kill and reap the child, unless *pid is 0. */
void https_process_stop(pid_t *pid);

#endif
