/* The owner of the files that a node creates.
 *
 * A node started with sudo in the service's data directory must not leave files that the service
 * cannot open. It stays root, so that it can still run jobs as any user, and changes only its file
 * system uid and gid. exec resets them. */
#pragma once

#include <sys/types.h>

/* As root: create files as the owner of `directory` from now on. Call before starting threads. */
void file_owner_adopt(const char *directory);
uid_t file_owner(void);
/* In this thread, create files as `uid` from now on; keeps capabilities and errno. Returns the
 * previous owner. */
uid_t file_owner_set(uid_t uid);
