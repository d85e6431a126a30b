/* The command line of a session's helper:
 *
 *     /proc/self/fd/N session KIND PORT LEADER ID -- COMMAND...
 *
 * It names the program by descriptor, because the job's user may be unable to reach it by path. */
#pragma once

#include "sched/shared/proto/exec/session_spec.h"

/* The name that the helper gives its process. */
#define SESSION_HELPER_NAME "witan-session"

/* `leader` is the first process of the attempt to join, or 0. The result borrows the strings of
 * `command`; the caller frees it. */
const char **session_argv(const struct session_spec *spec, int32_t leader,
			  const char *const *command);
/* A copy of such a command line with another `leader`. It borrows the other words; the caller frees it. */
const char **session_argv_with_leader(const char *const *argv, int32_t leader);
/* The `leader` in such a command line, as /proc/PID/cmdline has it; 0 for any other. */
int32_t session_argv_leader(struct bytes cmdline);
