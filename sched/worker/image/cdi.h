/* Gives a container its GPUs' driver files, as the worker's Container Device Interface files list
 * them. The device nodes are there already, with all of /dev.
 *
 * Hooks are not run, because they need a container runtime's state. NVIDIA's only create the links
 * to its libraries and update the linker's cache. Instead, each library is also mounted under the
 * names that link to it on the worker, and in a directory that is added to LD_LIBRARY_PATH. */
#pragma once

#include "sched/worker/image/container.h"

/* Does nothing unless the job has GPUs. Reports a failure. */
bool cdi_add_gpus(struct binds *binds);
/* The same for one file. Sets `found` if it lists one of the job's GPUs. */
bool cdi_apply_file(const char *file, bool skip_invalid, struct binds *binds, bool *found);
