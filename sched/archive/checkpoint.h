/* Restores and saves a job's checkpoint (sched/job/checkpoint.h), in the current directory. `plan`
 * is the value of CHECKPOINT_VARIABLE. Errors are printed. */
#pragma once

#include <stdbool.h>

/* Replaces whatever matches the checkpoint's path. The last worker chose the content, so an entry
 * outside that path is an error. */
bool checkpoint_restore(int fd, const char *plan);
/* Leaves the file empty unless all of the checkpoint could be read and written. */
void checkpoint_save(int fd, const char *plan);
