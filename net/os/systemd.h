/* What the supervisor (systemd) is told, where there is one; else nothing happens. */
#ifndef NET_OS_SYSTEMD_H
#define NET_OS_SYSTEMD_H

#include <stdint.h>

void systemd_notify_ready(const char *status);
void systemd_notify_stopping(void);
/* We live: to be said more often than every systemd_watchdog_timeout_us(), which is 0 when nobody waits for it. */
void systemd_notify_watchdog(void);
uint64_t systemd_watchdog_timeout_us(void);

#endif
