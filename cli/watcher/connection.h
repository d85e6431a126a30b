/* A watcher's connection to its node or cluster. */
#pragma once

#include "cli/client/local.h"

/* Connect unless the client is connected, so that a request to stop interrupts it. Returns the exit code. */
int watcher_connect(struct client *c, const struct config *config);

/* Whether the cluster answers a watcher's requests. Starts as zero. */
struct watcher_contact {
	bool was_connected;
	char outage[RPC_ERROR_MAX + 1]; /* the error that was reported last */
};

void watcher_note_answer(struct watcher_contact *contact);
/* For a connection or request that has failed with `code`. Returns EXIT_OK if the watcher should try again,
 * and otherwise the exit code, after printing the error. */
int watcher_handle_error(struct watcher_contact *contact, const struct client *c, int code);
