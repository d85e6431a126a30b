/* Waits at startup for a private address that DHCP or a VPN has not assigned yet. */
#pragma once

#include "cli/setup/address.h"
#include "net/os/log_queue.h"

/* Select the address, waiting as long as necessary. Returns false, and sets `exit_code`, after a
 * stop signal or after printing an error that waiting cannot fix. */
bool address_wait(const struct config *c, struct log_queue *log, struct interface *out,
		  int *exit_code);

#define WAIT_STATUS_MAX (LOG_LINE_MAX + 32)

/* Call in each round of a wait before the node runs. Feeds the watchdog, and tells the log and
 * systemd whenever the reason changes. `reported` starts empty. */
void wait_report(struct log_queue *log, const char *purpose, const char *reason,
		 char reported[WAIT_STATUS_MAX]);
