/* Finds the scratch directories that killed processes have left in an image cache
 * (sched/worker/image/cache.h). Follows no symbolic link, so the launcher can use it as root. */
#pragma once

#include "core/os/tree_usage.h"
#include "sched/shared/proto/messages/worker_protocol.h"

#define SCRATCH_PREFIX "tmp."

/* Open a directory and flock() it. Fails with ENOENT also if it was removed or renamed before the
 * lock was granted. */
int directory_lock(int parent, const char *name, int operation);

/* Open an account's directory as a path, and access files with its owner's uid until
 * image_account_leave(). Needs CAP_SETUID for another account. Returns -1 on failure. */
int image_account_enter(int parent, const char *account);
void image_account_leave(int fd);

/* Gets the directory `name` in `parent`, which is open and locked as `fd`. */
typedef void scratch_remover(const void *context, int parent, const char *name, int fd);

/* These two are for one owner's cache, and for an account's directory of them. */
void image_scratch_sweep(int parent, const char *cache, scratch_remover *remove,
			 const void *context);
void image_scratch_sweep_account(int parent, const char *account, scratch_remover *remove,
				 const void *context);
/* Add the root of the attempt's container, if it is in one of the account's caches. */
void image_scratch_measure(int parent, const char *account, struct attempt attempt,
			   struct tree_usage *usage);
