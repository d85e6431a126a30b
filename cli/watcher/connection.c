/* Connects a watcher's client again after each loss, and decides which errors end it. */
#include "cli/watcher/connection.h"

#include <stdio.h>
#include <string.h>

#include "cli/base/fail.h"
#include "cli/watcher/wakeup.h"

int watcher_connect(struct client *c, const struct config *config)
{
	if (c->fd >= 0)
		return EXIT_OK;
	client_close(c);
	c->interrupted = &wakeup_stop_requested;
	const int code = client_connect(c, config);

	c->interrupted = &wakeup_stop_requested; /* a local connection resets it */
	return code;
}

void watcher_note_answer(struct watcher_contact *contact)
{
	contact->was_connected = true;
	contact->outage[0] = '\0';
}

/* A starting agent creates its socket before it sets the permissions. */
static bool is_temporary(const struct watcher_contact *contact, const struct client *c, int code)
{
	if (code == EXIT_DENIED)
		return contact->was_connected && !c->remote && c->fd < 0;
	return client_is_retryable(code);
}

int watcher_handle_error(struct watcher_contact *contact, const struct client *c, int code)
{
	if (wakeup_stop_requested)
		return EXIT_OK;
	if (!is_temporary(contact, c, code) ||
	    (c->wait == WAIT_DECLINED && !contact->was_connected))
		return fail(code, "%s", c->error);
	if (strcmp(c->error, contact->outage) != 0)
		wakeup_log("waiting for the cluster: %s", c->error);
	snprintf(contact->outage, sizeof(contact->outage), "%s", c->error);
	return EXIT_OK;
}
