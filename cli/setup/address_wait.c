/* Polls for the private address before the event loop exists. */
#include "cli/setup/address_wait.h"

#include <signal.h>
#include <stdio.h>
#include <string.h>

#include "cli/base/fail.h"
#include "core/os/clock.h"
#include "core/proto/rpc.h"
#include "net/os/systemd.h"

#define POLL_INTERVAL_NS 250000000

/* A machine with only public addresses probably needs a selector, so a foreground start fails. A
 * service waits: it may have started before a second interface, and would not be restarted. */
static bool is_worth_waiting(enum err err)
{
	return err == ERR_NOT_FOUND || (err == ERR_UNREACHABLE && systemd_is_supervising());
}

/* The unit is declared ready: a pending start would time out, or hold up the boot and with it a VPN
 * that starts later. */
void wait_report(struct log_queue *log, const char *purpose, const char *reason,
		 char reported[WAIT_STATUS_MAX])
{
	char status[WAIT_STATUS_MAX];

	systemd_notify_watchdog();
	snprintf(status, sizeof(status), "waiting %s: %s", purpose, reason);
	if (strcmp(status, reported) == 0)
		return;
	memcpy(reported, status, sizeof(status));
	log_queue_write(log, LOG_LEVEL_WARN, clock_wall_us(), "", status);
	systemd_notify_ready(status);
}

bool address_wait(const struct config *c, struct log_queue *log, struct interface *out,
		  int *exit_code)
{
	char text[PRIVATE_ADDRESS_TEXT_MAX], reported[WAIT_STATUS_MAX] = "";
	sigset_t signals, previous;
	bool stopped = false;
	enum err err;

	sigemptyset(&signals);
	sigaddset(&signals, SIGTERM);
	sigaddset(&signals, SIGINT);
	sigaddset(&signals, SIGHUP);
	sigaddset(&signals, SIGUSR1);
	pthread_sigmask(SIG_BLOCK, &signals, &previous);
	while (is_worth_waiting(err = address_select_bindable(c, NULL, out, text)) && !stopped) {
		wait_report(log, "for an address", text, reported);
		int signum = sigtimedwait(&signals, NULL,
					  &(struct timespec){.tv_nsec = POLL_INTERVAL_NS});
		stopped = signum == SIGTERM || signum == SIGINT;
		if (signum == SIGHUP) {
			log_queue_reopen(log);
			log_queue_write(log, LOG_LEVEL_WARN, clock_wall_us(), "",
					"cannot reload while waiting for an address; restart the "
					"node to change its settings");
		}
	}
	pthread_sigmask(SIG_SETMASK, &previous, NULL);
	*exit_code = err == OK || stopped ? EXIT_OK : fail(EXIT_CONFIG, "%s", text);
	if (err == OK && text[0])
		log_queue_write(log, LOG_LEVEL_WARN, clock_wall_us(), "", text);
	return err == OK && !stopped;
}
