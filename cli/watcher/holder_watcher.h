/* `witan watch --holder`: runs the command at the start, and whenever a job with `always` has another
 * attempt or none.
 *
 * It delivers the present state, so it keeps no file, and a run that has failed is retried with the state
 * of that moment. While the director cannot be asked, the last state stands. */
#pragma once

#include "cli/client/local.h"
#include "cli/watcher/handler.h"
#include "sched/shared/api/holders.h"

/* Returns the exit code. */
int holder_watcher_run(struct client *client, const struct config *config,
		       const struct holders_query *query, struct handler *handler);
