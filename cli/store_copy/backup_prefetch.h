/* Reads the chunks of a backup's files ahead of its appender, so that they share round trips. */
#pragma once

#include "cli/client/local.h"
#include "sched/api/backup_appender.h"

struct backup_prefetch;

struct backup_prefetch *backup_prefetch_open(struct client *c,
					     const struct backup_appender *appender);
/* After APPEND_READ: unless the last batch has covered the appender's request, fetches that chunk and
 * those that follow. */
void backup_prefetch_next(struct backup_prefetch *p);
void backup_prefetch_close(struct backup_prefetch *p);
