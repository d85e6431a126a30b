/* Shows the counts of some jobs on the status line while a command waits for them.
 *
 * It polls over the command's own connection whenever the command receives (struct client_poller).
 * A failed poll only leaves the counts as they were. An array counts as its elements. */
#pragma once

#include "cli/client/local.h"

struct live_progress;

/* Returns NULL if stderr is no terminal. It borrows `jobs`. */
struct live_progress *live_progress_open(struct client *c, const char *const *jobs, uint32_t count);
/* Erases the line. Accepts NULL. */
void live_progress_close(struct live_progress *progress);
