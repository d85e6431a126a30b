/* Names the needed files that a backup lacks. */
#pragma once

#include "cli/store_copy/backup_files.h"

/* After the last record: print a line for each job, service and calendar entry in `map` that lacks a file. */
void backup_gaps_print(const struct backup_files *files, const struct kv *map);
