/* Isolation for a keeper that has no uids to give: the jobs of each owner share a sandbox.
 *
 * They keep the uid of the node's user, but have their own user, PID, IPC and mount namespaces, in which
 * none of that user's files or processes appear (sched/worker/image/sandbox_root.h). Creating those takes
 * several milliseconds, so a sandbox outlasts its jobs for a while. A job only enters it, and mounts its
 * own directories (job_mounts.h).
 *
 * The keeper is the parent of each job's first process, as usual. Orphans go to the sandbox's init.
 * Only the main thread uses the table. */
#pragma once

#include <stdint.h>
#include <sys/queue.h>
#include <sys/types.h>

#include "core/base/limits.h"
#include "sched/worker/os/sandbox_protocol.h"
#include "sched/worker/spawn/confined_thread.h"

struct sandbox {
	/* These two never change, so a spawning thread may read them. */
	int namespace_fds[SANDBOX_NAMESPACE_COUNT];
	struct confined_thread *thread;

	LIST_ENTRY(sandbox) link;
	char owner[NAME_MAX_LEN + 1];
	int socket_fd;
	pid_t init;      /* 0: it has died */
	bool is_retired; /* it gets no more jobs */
	ino_t spool_inode, images_inode;
	uint32_t user_count;
	uint64_t released_us;
};

struct sandbox_table;

/* Borrows both. `private_paths` ends with NULL. */
struct sandbox_table *sandbox_table_open(const char *data_dir, char *const *private_paths);
void sandbox_table_close(struct sandbox_table *table);

/* Find or create the owner's sandbox. Returns NULL on failure, and sets errno. */
struct sandbox *sandbox_acquire(struct sandbox_table *table, const char *owner,
				struct os_error *error);
/* Ignores NULL. */
void sandbox_release(struct sandbox *sandbox);

/* Close those that have been unused for long enough, or all unused ones at UINT64_MAX. */
void sandbox_table_expire(struct sandbox_table *table, uint64_t now_us);
uint64_t sandbox_table_deadline_us(const struct sandbox_table *table);
/* Call for a child of the keeper that has ended, and may be an init. */
void sandbox_table_handle_exit(struct sandbox_table *table, pid_t pid);
