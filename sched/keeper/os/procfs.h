/* Process information from /proc: ancestry, memory use and environment. */
#ifndef SCHED_KEEPER_OS_PROCFS_H
#define SCHED_KEEPER_OS_PROCFS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* further processes are left out of a snapshot */
#define PROCFS_PROCESSES_MAX 65536u

struct procfs_process {
	int32_t pid;
	int32_t parent;
	int32_t session;
	bool marked;
	uint64_t start_ticks; /* clock ticks since boot */
};

struct procfs_snapshot {
	struct procfs_process *items; /* in the order of /proc */
	uint32_t count;
	uint32_t capacity;
};

/* List all processes. Release the snapshot with procfs_snapshot_fini(). */
void procfs_snapshot_init(struct procfs_snapshot *snapshot);
/* List only the caller's children, or all processes if the kernel does not support that. */
void procfs_snapshot_init_children(struct procfs_snapshot *snapshot);
void procfs_snapshot_fini(struct procfs_snapshot *snapshot);
/* Mark `pid`, the members of its session and their descendants. Clears all other marks. */
void procfs_mark_tree(struct procfs_snapshot *snapshot, int32_t pid);

/* Resident, unshared memory of the marked processes, in bytes. */
uint64_t procfs_marked_memory(const struct procfs_snapshot *snapshot);

/* Read a process's environment as of exec, as NUL-terminated entries. Returns the length, or 0 if
 * it is unreadable. */
size_t procfs_read_environment(int32_t pid, char *out, size_t size);
/* Whether the environment contains exactly `entry` ("NAME=value"). */
bool procfs_environment_has(const char *environment, size_t len, const char *entry);

#endif
