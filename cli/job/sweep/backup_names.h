/* In the folder of --to, adds `~` to the names of outdated and partial files, so that a recursive search
 * for the outputs does not find them. Does nothing in other results directories. Errors are printed. */
#pragma once

#include "cli/job/sweep/results_directory.h"

/* For all that is below `directory`, except the stdout and stderr of `entry`, which may be NULL. Returns
 * the exit code. */
int backup_names_add(const struct results_directory *d, const char *directory,
		     const struct results_entry *entry);
/* Undoes that, if `entry` was NULL. A row whose file keeps another name runs again. */
void backup_names_remove(const struct results_directory *d, const char *directory);
