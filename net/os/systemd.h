/* Service notifications to systemd. They do nothing outside a systemd unit. */
#pragma once

#include <stdint.h>

/* True if a service manager expects notifications from this process. */
bool systemd_is_supervising(void);
void systemd_notify_ready(const char *status);
void systemd_notify_stopping(void);
/* Call more often than systemd_watchdog_timeout_us(), which is 0 if the watchdog is disabled. */
void systemd_notify_watchdog(void);
uint64_t systemd_watchdog_timeout_us(void);
