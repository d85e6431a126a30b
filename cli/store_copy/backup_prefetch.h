/* Reads the chunks of a backup's files ahead of its appender, so that they share round trips. */
#pragma once

#include "cli/client/local.h"
#include "sched/shared/api/backup_appender.h"

struct backup_prefetch;

struct backup_prefetch *backup_prefetch_open(struct client *c,
					     const struct backup_appender *appender);
/* After APPEND_READ: gets the chunk that the appender wants, which borrows from the client. Returns
 * false if the caller has to send the appender's request itself. */
bool backup_prefetch_read(struct backup_prefetch *p, struct bytes *chunk);
void backup_prefetch_close(struct backup_prefetch *p);
