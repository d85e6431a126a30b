/* A pool of reusable attempt directories. On ext4, creating and removing a directory with its files
 * takes about 0.25 ms of CPU time, as much as a short job itself. A rename takes a twentieth of
 * that.
 *
 * The keeper adds directories that a job never touched, which is the usual case for short jobs. The
 * agent adds expired ones after emptying them. Only the keeper takes from the pool. Entries are
 * named `.stock.N.old` in the spool and move by atomic rename, so the two processes need no lock.
 * The agent deletes leftovers at startup. */
#pragma once

#include <sys/types.h>

/* Of an attempt's directory whose workdir is never reused. Another job in its sandbox may hold that open,
 * and has the uid of the next one. */
#define DIR_POOL_SANDBOXED_MODE 0710

/* For the agent: empty the directory `name` and add it to the pool. False if it is not a reusable
 * attempt directory or the pool is full; some of its files may be gone by then. */
bool dir_pool_put(int dir_fd, const char *name);
/* For the keeper: add an attempt directory if it contains only empty output files and an empty
 * workdir. Otherwise return false. `keeps_files` is false after a job that was too short to need
 * output files. The empty ones of earlier jobs are then deleted, because each further short job would
 * otherwise pay for checking them. */
bool dir_pool_put_unused(const char *path, bool keeps_files);
/* Rename a pooled directory to the absolute path `to`. False if none is available. Prefers one
 * that an isolated job with `guard_gid` has used (0: no isolated job), since it can keep its
 * workdir. */
bool dir_pool_take(const char *to, gid_t guard_gid);
