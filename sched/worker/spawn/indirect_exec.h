/* Keeps a sandboxed job from executing the keeper's own program.
 *
 * Until its first exec, the child's /proc/self/exe is that file, on a writable mount. A job that ran it could
 * change it, if it belongs to the node's user. So the read-only witan-image comes first, unless the command
 * is one of the system's programs, whose names and interpreters no job can change. */
#pragma once

#include "sched/worker/spawn/launch_plan.h"

/* For a plan that has its environment, and starts no helper. Sets `indirect_argv` if it is needed. */
bool indirect_exec_prepare(struct launch_plan *plan);
