/* Process information from /proc: ancestry, memory use and environment. */
#pragma once

#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>

struct procfs_process {
	int32_t pid;
	int32_t parent;
	int32_t session;
	uint32_t thread_count;
	bool is_zombie;
	bool is_forked;       /* it has not called exec */
	bool is_active;       /* runnable, or in an uninterruptible wait */
	bool may_be_stopped;  /* a signal stopped it, or its main thread has exited */
	uint64_t cpu_us;      /* including the children that it has waited for */
	uint64_t fault_count; /* likewise; only minor ones */
	uint64_t resident;    /* bytes */
	void *mark;           /* the caller's; NULL at first */
	uint64_t start_ticks; /* clock ticks since boot */
};

struct procfs_snapshot {
	struct procfs_process *items; /* sorted by pid */
	uint32_t count;
	uint32_t capacity;
	bool has_hidden; /* a process exists but cannot be read, as with hidepid */
};

/* List all processes. Release the snapshot with procfs_snapshot_fini(). */
void procfs_snapshot_init(struct procfs_snapshot *snapshot);
/* List only the main thread's children, or all processes if the kernel does not support that.
 * A subreaper's main thread adopts its orphans. Each of adopters.h is replaced by its children. */
void procfs_snapshot_init_adopted(struct procfs_snapshot *snapshot);
/* Whether it is a child of this process, which has the pid `self`, or of one of adopters.h. */
bool procfs_is_adopted(const struct procfs_process *process, int32_t self);
/* Add a process, and then the descendants of all that are listed; possibly other processes too.
 * One whose parent or sibling exits meanwhile can be missed, so do not rely on this for signals. */
void procfs_snapshot_add(struct procfs_snapshot *snapshot, int32_t pid);
void procfs_snapshot_add_descendants(struct procfs_snapshot *snapshot);
/* Add a copy. For procfs_find(), append in the order of the pids. */
void procfs_snapshot_append(struct procfs_snapshot *snapshot, const struct procfs_process *process);
void procfs_snapshot_fini(struct procfs_snapshot *snapshot);
/* False if the process does not exist. */
bool procfs_read_process(int32_t pid, struct procfs_process *out);
/* NULL if `pid` is not listed. */
struct procfs_process *procfs_find(const struct procfs_snapshot *snapshot, int32_t pid);
/* Copy each process's mark to the members of the session that it leads, and to all descendants. */
void procfs_spread_marks(struct procfs_snapshot *snapshot);

/* Root may lack CAP_SYS_PTRACE, so this thread inspects a process as its user. Others cannot switch. */
struct procfs_reader {
	uid_t uid;
	gid_t gid;
};
struct procfs_reader procfs_become_owner(int32_t pid);
void procfs_restore_reader(struct procfs_reader previous);
/* Read all of /proc/PID/`file` in that way; "" if it is unreadable. The caller frees the result. */
char *procfs_read_protected(int32_t pid, const char *file);
/* The size after `key`, such as "\nRss:", in bytes; 0 if there is none. */
uint64_t procfs_find_bytes(const char *text, const char *key);

/* Read /proc/PID/`file` as a string, truncated to `size`; "" if it is unreadable. */
void procfs_read_text(int32_t pid, const char *file, char *out, size_t size);
/* For a process whose environment has read as empty: whether that may have been due to an exec. */
bool procfs_may_have_environment(int32_t pid);
/* Read a process's environment as of exec, as NUL-terminated entries, and wait for one that is in exec.
 * Returns the length, or 0 if it is unreadable. */
size_t procfs_await_environment(int32_t pid, char *out, size_t size, uint64_t deadline_us);
/* Whether the environment contains exactly `entry` ("NAME=value"). */
bool procfs_environment_has(const char *environment, size_t len, const char *entry);
