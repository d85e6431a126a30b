/* Measures files that have been deleted, and still take room because a process is writing to them. */
#pragma once

#include <sys/types.h>

#include "core/os/tree_usage.h"

/* Add those of `root` and its descendants that are on `device`. Skips what it may not read. */
void unlinked_files_add(pid_t root, dev_t device, struct tree_usage *usage);
