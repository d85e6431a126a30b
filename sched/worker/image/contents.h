/* Everything that a container gets besides its image: mounts, device nodes and variables. */
#pragma once

#include "sched/worker/image/config.h"
#include "sched/worker/image/container.h"

/* Add the binds that every container has, and set this process's environment to the container's.
 * Runs on the worker's file system, before a container is created or joined. Reports a failure. */
bool contents_prepare(const struct image_config *config, const struct image_user *user,
		      struct binds *binds);
