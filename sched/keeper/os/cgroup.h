/* The cgroup of one slot: attempts run in it one after the other.
 *
 * A group that was killed once is spent. Since Linux 6.14 a fork compares the kill count of the group it began in with
 * that of the group it ends in; with CLONE_INTO_CGROUP the first is the parent's, so whoever is cloned into a group
 * that was ever killed is killed too (seen on 6.18). So only a group that holds somebody is killed, and a spent one is
 * removed and made anew before it is used again. That it is spent is kept on the group itself, in its mode, so that a
 * later keeper knows.
 *
 * Version 1 can neither clone into a group nor kill one: there the child puts itself in, and everybody in it is killed,
 * again and again until nobody is left. */
#ifndef SCHED_KEEPER_OS_CGROUP_H
#define SCHED_KEEPER_OS_CGROUP_H

#include <stdbool.h>
#include <stddef.h>

/* Like mkdir. The group belongs to our own user, not to the data directory's owner, as whom jobs may run. */
int cgroup_create(const char *path);
/* An open directory to clone into; -1 and errno when there is none. Waits a moment for those who are just being killed
 * in it: EBUSY when they take longer. */
int cgroup_open(const char *path);
/* Whether a child can be cloned into it. */
bool cgroup_is_v2(int fd);
/* It is not used again as it is. Takes one that is not there. */
void cgroup_mark_stale(const char *path);
/* Kills whoever is in it. Takes "". */
void cgroup_kill(const char *path);

/* Read an interface file, truncated to `size`. False, with "" in `out`, if it cannot be opened. */
bool cgroup_read(const char *cgroup, const char *file, char *out, size_t size);
/* Write a short value to an interface file. False, with errno, on failure. */
bool cgroup_write(int cgroup_fd, const char *file, const char *format, ...)
	__attribute__((format(printf, 3, 4)));

#endif
