/* Waits for the processes that have outlasted the command, and are still writing its results. */
#pragma once

#include <sys/stat.h>

#include "core/base/bytes.h"

typedef void result_visitor(void *context, const struct stat *st);
/* Passes each file that matches the download patterns to `visitor`. */
typedef void result_lister(struct bytes patterns, result_visitor *visitor, void *context);

/* Returns when no descendant is writing, or after `wait_ms`. Warns of those that may have had more to
 * write. This process must be a subreaper that blocks SIGCHLD. */
void writers_await(struct bytes patterns, result_lister *list_results, uint64_t wait_ms);
