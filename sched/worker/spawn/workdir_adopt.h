/* Gives a shared workdir from before isolation to the job's uid, so that the remaining steps run
 * isolated and keep the earlier ones' files. */
#pragma once

#include <sys/types.h>

/* Adopt the current directory, unless `uid` has it already. Makes only system calls, and can be
 * repeated after an interruption. False, with errno, on failure. */
bool workdir_adopt(uid_t uid, gid_t gid);
