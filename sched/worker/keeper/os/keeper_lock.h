/* The data directory's record of its latest keeper, from which an agent can prove that this keeper
 * has exited. A socket that does not answer proves nothing: it may be a copy, or have been deleted.
 *
 * The keeper writes its machine, boot, PID namespace and process to keeper.lock, with that file's own
 * inode, and holds a lock on it while it may have jobs. It has exited if
 *  - the file is the original, and is not locked;
 *  - the file is a copy, and the process no longer exists in this PID namespace; or
 *  - the file is the original from another boot, is not locked, and either the machine is the same or
 *    the keeper has recorded its exit. In a copy that record may be outdated. */
#pragma once

#include "sched/shared/proto/messages/self_test.h"

/* For the keeper, before it starts a job. Returns the descriptor that holds the lock, or -1 with
 * errno set. */
int keeper_lock_take(const char *data_dir);
/* Once its last job has ended. Closes `fd`, and returns whether the exit was recorded. */
bool keeper_lock_release(int fd);

/* For the agent, when the socket does not answer. True if the latest keeper has exited, or there was
 * none. Otherwise `problem` has the cause and its remedy, and a keeper that has only lost its socket
 * is told to create it again. */
bool keeper_lock_proves_exit(const char *data_dir, char problem[SELF_TEST_DETAIL_MAX]);
