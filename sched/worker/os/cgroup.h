/* Per-slot cgroups. Successive attempts in a slot reuse the same cgroup.
 *
 * A cgroup that has been killed is stale and cannot be reused. Since Linux 6.14, fork compares the
 * kill counts of the source and the target cgroup. With CLONE_INTO_CGROUP the source is the
 * parent's, so a process cloned into a cgroup that was ever killed is killed too (seen on 6.18).
 * Therefore only populated cgroups are killed, and a stale one is recreated before use. The stale
 * mark is the directory's mode, so a later keeper sees it too.
 *
 * cgroup v1 has neither CLONE_INTO_CGROUP nor cgroup.kill. There the child joins the cgroup itself,
 * and members are killed one by one until it is empty. So they are on v2 before Linux 5.14. */
#pragma once

#include <stddef.h>
#include <stdint.h>

/* Like mkdir. The cgroup belongs to the keeper's user rather than to the data directory's owner,
 * because jobs may run as that owner. */
int cgroup_create(const char *path);
/* Open the cgroup's directory, creating it if it is missing or stale. Returns -1 with errno on
 * failure. Waits briefly for killed processes to leave, then fails with EBUSY. */
int cgroup_open(const char *path);
/* Remove a parent of slot cgroups, as far as they are empty. Does nothing for "". */
void cgroup_remove_with_slots(const char *path);
/* Whether the cgroup is v2 and therefore supports CLONE_INTO_CGROUP. */
bool cgroup_is_v2(int fd);
/* Make the next cgroup_open() recreate the cgroup. Does nothing if it does not exist. */
void cgroup_mark_stale(const char *path);
/* Whether a v2 cgroup still has processes. False for "". */
bool cgroup_is_populated(const char *path);
/* Send SIGKILL to every process in the cgroup. Does nothing for "". */
void cgroup_kill(const char *path);

/* The CPU time of all processes that were ever in a v2 cgroup. Otherwise CGROUP_NO_USAGE. */
#define CGROUP_NO_USAGE UINT64_MAX
uint64_t cgroup_cpu_us(const char *path);
/* The anonymous and shared memory that a v1 or v2 controller charges, also in swap, in bytes. */
uint64_t cgroup_memory_unreclaimable(const char *path);
/* The part of that in tmpfs and shared segments, which outlasts its processes. */
uint64_t cgroup_memory_shared(const char *path);
/* How many of its processes the OOM killer has killed, in v1 or v2. */
#define OOM_KILLS_UNKNOWN UINT64_MAX
uint64_t cgroup_count_oom_kills(const char *path);

/* Read an interface file, truncated to `size`. False, with "" in `out`, if it cannot be opened. */
bool cgroup_read(const char *cgroup, const char *file, char *out, size_t size);
/* The number after `key` in the text of a file such as memory.stat. */
uint64_t cgroup_find_value(const char *text, const char *key, uint64_t otherwise);
/* Write a short value to an interface file. False, with errno, on failure. */
bool cgroup_write(int cgroup_fd, const char *file, const char *format, ...)
	__attribute__((format(printf, 3, 4)));
