/* Wrappers for sd_notify(). Errors are ignored: systemd acts on a missing notification itself. */
#include "net/os/systemd.h"

#include <stdlib.h>
#include <systemd/sd-daemon.h>

bool systemd_is_supervising(void)
{
	return getenv("NOTIFY_SOCKET") != NULL;
}

void systemd_notify_ready(const char *status)
{
	(void)sd_notifyf(0, "READY=1\nSTATUS=%s", status);
}

void systemd_notify_stopping(void)
{
	(void)sd_notify(0, "STOPPING=1");
}

void systemd_notify_watchdog(void)
{
	(void)sd_notify(0, "WATCHDOG=1");
}

uint64_t systemd_watchdog_timeout_us(void)
{
	uint64_t timeout_us = 0;

	return sd_watchdog_enabled(0, &timeout_us) > 0 ? timeout_us : 0;
}
