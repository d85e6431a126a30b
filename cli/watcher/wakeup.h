/* A watcher's signal handling, and waits that a signal ends without a race. */
#pragma once

#include <signal.h>
#include <stdint.h>

#define NO_DEADLINE INT64_MAX

/* Set by SIGTERM, SIGINT and SIGHUP. */
extern volatile sig_atomic_t wakeup_stop_requested;

/* Returns false, with errno set, on failure. */
bool wakeup_init(void);
/* Wait until `fd`, which may be -1, is readable, a signal has arrived since the last wait, or the
 * deadline in monotonic_ms() has passed. SIGCHLD counts as a signal. */
void wakeup_wait(int fd, int64_t deadline_ms);
/* Print a line on stderr, unless that would block: a handler may have filled the pipe. */
void wakeup_log(const char *format, ...) __attribute__((format(printf, 1, 2)));
