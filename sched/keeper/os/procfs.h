/* What /proc says of the processes here: who descends from whom, and which attempt's environment they carry. */
#ifndef SCHED_KEEPER_OS_PROCFS_H
#define SCHED_KEEPER_OS_PROCFS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define PROCFS_PROCESSES_MAX                                                                       \
	65536u /* processes looked at in one go: above it the rest is not seen */

struct procfs_process {
	int32_t pid;
	int32_t parent;
	int32_t session;
	bool marked;
	uint64_t start_ticks; /* in ticks since the machine's start */
};

struct procfs_snapshot {
	struct procfs_process *items; /* by pid, as /proc lists them */
	uint32_t count;
	uint32_t capacity;
};

/* A picture of all processes; procfs_snapshot_fini() gives its memory back. */
void procfs_snapshot_init(struct procfs_snapshot *snapshot);
/* At least our own children, without a look at everybody else's. */
void procfs_snapshot_init_children(struct procfs_snapshot *snapshot);
void procfs_snapshot_fini(struct procfs_snapshot *snapshot);
/* Marks `pid`, all its descendants, and all of its session. */
void procfs_mark_tree(struct procfs_snapshot *snapshot, int32_t pid);

/* Bytes that the marked ones have for themselves. */
uint64_t procfs_marked_memory(const struct procfs_snapshot *snapshot);

/* The environment of a process as it was at exec, entries separated by NUL; its length, 0 when it can not be read. */
size_t procfs_read_environment(int32_t pid, char *out, size_t size);
/* True when one of its entries is exactly `entry` ("NAME=value"). */
bool procfs_environment_has(const char *environment, size_t len, const char *entry);

#endif
