/* One owner's unpacked images on a worker. Locks are flock() on directories.
 *
 *     KEY/          an entry, with its size. It appears and disappears by a rename. Its users hold a
 *                   shared lock; its mtime is the last use. A layer or an upload has rootfs. An image
 *                   has config.json, layers, and either passwd and group or, without a stack, rootfs.
 *     tmp.NAME/     scratch space of one process, which holds an exclusive lock. Without the lock
 *                   it is garbage. A pull uses tmp.KEY, so that a second pull waits for the first. */
#pragma once

#include <limits.h>
#include <stdint.h>

#include "core/base/bytes.h"
#include "sched/worker/os/image_eviction.h"

#define IMAGE_ROOT   "rootfs"
#define IMAGE_CONFIG "config.json"

struct cache {
	int fd;
	char path[PATH_MAX];
	uint64_t quota;
};

struct cache_key {
	char s[IMAGE_KEY_LEN + 1];
};

struct scratch {
	int fd;
	char name[128];
};

struct cache_key cache_key(struct bytes text);
__attribute__((format(printf, 1, 2))) struct cache_key cache_key_of(const char *format, ...);

/* Variables name the directory, which must belong to this user alone, and the quota, by default a tenth
 * of the disk. Reports a failure. */
bool cache_open(struct cache *cache, const char *owner);
void cache_unset_variables(void);
/* Open the same directory in the current mount namespace. Reports a failure, and returns -1. */
int cache_reopen(const struct cache *cache);
uint64_t cache_entry_size(int fd);
bool cache_entry_set_size(int fd, uint64_t size);
/* Returns a descriptor that keeps the entry from eviction, or -1 if it is not cached. */
int cache_use(const struct cache *cache, const char *key);
/* Move the complete entry `name` from `scratch` into the cache, unless another process uses one with
 * that key, and use it. Returns -1 and sets errno on failure. */
int cache_add(const struct cache *cache, const struct scratch *scratch, const char *name,
	      const char *key, uint64_t size);
/* Evict unused images, least recently used first, down to `limit` bytes. Returns their number. */
uint32_t cache_trim(const struct cache *cache, uint64_t limit);
/* Trim to the quota if images that were in use have prevented that. */
void cache_trim_if_due(const struct cache *cache);
/* Remove the scratch space of processes that were killed. */
void cache_sweep(const struct cache *cache);
/* The same for all caches in the accounts' directories in `path`, followed by
 * image_caches_trim(). Needs CAP_SETUID for other accounts. Reports a failure. */
bool cache_sweep_accounts(const char *path, bool is_disk_low);

/* Lock an empty directory. Without `wait`, fails with EWOULDBLOCK if another process has it. */
bool scratch_open(const struct cache *cache, const char *name, bool wait, struct scratch *out);
void scratch_remove(const struct cache *cache, const struct scratch *scratch);
