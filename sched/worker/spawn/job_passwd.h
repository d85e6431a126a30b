/* Gives a job uid a name, which programs such as ssh and whoami need. The machine's own files stay
 * unchanged. Isolation does not depend on this. */
#pragma once

#include "sched/worker/os/job_user.h"

/* Create a mount namespace in which /etc/passwd and /etc/group also list `user`. Later mounts of
 * the machine propagate into it. A keeper that is root has no `user_namespace_fd`.
 * `directory` takes temporary files. Returns its descriptor, or
 * -1. */
int job_passwd_open_namespace(int user_namespace_fd, const struct job_user *user,
			      const char *directory);
