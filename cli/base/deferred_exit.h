/* Lets a command clean up before SIGINT, SIGTERM or SIGHUP ends it. From the signal on, stdout and stderr
 * are discarded, so that no write can block. A second signal ends the process at once. */
#pragma once

#include <signal.h>

/* Returns the flag that the signal sets. */
volatile sig_atomic_t *deferred_exit_begin(void);
/* Ends the process if there was a signal. */
void deferred_exit_end(void);
