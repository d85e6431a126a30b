/* Lists the needed files for a backup, as the lines of sched/shared/api/backup.h. */
#pragma once

#include "sched/shared/api/backup.h"

struct director;

/* Append the files of one row of the backup. Without `lists_all`, only those that are BACKUP_PINNED. */
void backup_list_add_row(const struct director *d, struct bytes key, struct bytes record,
			 bool lists_all, struct buffer *list);
