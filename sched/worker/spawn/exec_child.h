/* Creates a job's process and takes it from vfork to exec. */
#pragma once

#include "sched/worker/spawn/launch_plan.h"

/* False under a filter that hides it, such as systemd's RestrictNamespaces=. */
bool exec_child_has_clone3(void);
/* Block until the child has called exec or exited; plan->status tells which. Returns its pid, or -1
 * with errno. */
pid_t exec_child_start(const struct launch_plan *plan);
/* The directories in which the child looks for its command. */
const char *exec_child_search_path(const char *const *env);
