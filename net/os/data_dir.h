/* The files of one node, beneath its data directory: what the disk lanes do, one call each, blocking.
 *
 * The directory is opened once and locked, so that two nodes never share it; everything else is reached from there
 * without following a symbolic link, so that a job which may write into its own directory leads us nowhere. Names are
 * those of core/machine/effect.h: "store/wal-1"; ".x.new" and ".x.old" are a PUT and a DROP of x under way, which the
 * next start sweeps.
 *
 * Invariants:
 *  1. PUT: at every instant the name holds all of the old bytes or all of the new. Without a sync that is so while the
 *     machine lives.
 *  2. A file's entry in its directory is on stable storage before its first SYNC ends well: it is synced at creation.
 *  3. Once an APPEND or a SYNC of a file failed, its SYNCs fail until the place that was lost is written again (APPEND
 *     at or before it) or the file is cut or dropped: what is reported as safe is safe. A failed sync can not be
 *     repaired by another one (the kernel forgets the dirty pages), so there only CUT to before it or DROP help. */
#ifndef NET_OS_DATA_DIR_H
#define NET_OS_DATA_DIR_H

#include <stdint.h>

#include "core/base/bytes.h"
#include "core/base/err.h"
#include "core/base/limits.h"
#include "core/machine/disk.h"

#define DATA_DIR_ERROR_MAX 512u

struct data_dir {
	int root_fd; /* directory */
	int lock_fd;
};

/* Makes the directory (0750) where it is missing, its parents too, and locks it. On error `why` holds a sentence. */
MUST_USE enum err data_dir_open(struct data_dir *dir, const char *path,
				char error[DATA_DIR_ERROR_MAX]);
void data_dir_close(struct data_dir *dir);
/* The same as a core may see it, at start only. */
struct disk_reader data_dir_disk(struct data_dir *dir);
/* Bytes of the whole file system; 0: it does not say. */
uint64_t data_dir_total_bytes(const struct data_dir *dir);
/* What of them is left for us. */
uint64_t data_dir_free_bytes(const struct data_dir *dir);

/* Files that are appended to stay open here. One of these belongs to one lane: it is used by one thread at a time. */
#define FILE_CACHE_SIZE 8u
struct file_cache {
	struct cached_file {
		char name[FILE_NAME_MAX + 1]; /* "" : free */
		int fd;
		enum err write_err;       /* invariant 3 */
		uint64_t lost_offset;     /* from here on, when broken */
		uint64_t unsynced_offset; /* from here on; UINT64_MAX: nothing */
		uint64_t last_used;       /* of the count: the least is closed first */
	} files[FILE_CACHE_SIZE];
	uint64_t use_counter;
};

void file_cache_init(struct file_cache *cache);
void file_cache_fini(struct file_cache *cache);

/* The effects. All take names that data_dir_name_is_valid(). */
bool data_dir_name_is_valid(const char *name);
void data_dir_append(struct data_dir *dir, struct file_cache *cache, const char *name,
		     uint64_t offset, struct bytes body, uint32_t reserve);
MUST_USE enum err data_dir_sync(struct data_dir *dir, struct file_cache *cache, const char *name);
MUST_USE enum err data_dir_put(struct data_dir *dir, struct file_cache *cache, const char *name,
			       struct bytes body, bool sync);
MUST_USE enum err data_dir_truncate(struct data_dir *dir, struct file_cache *cache,
				    const char *name, uint64_t size);
MUST_USE enum err data_dir_remove(struct data_dir *dir, struct file_cache *cache, const char *name,
				  bool sync);
/* What is in the directory; what resists is left. */
void data_dir_clear_dir(struct data_dir *dir, const char *name);
/* `to` stands in the same directory. ERR_EXISTS when something has that name. */
MUST_USE enum err data_dir_rename(struct data_dir *dir, struct file_cache *cache, const char *name,
				  const char *to);
/* Up to `len` bytes of the file into `to`; fewer mean its end. */
MUST_USE enum err data_dir_read(struct data_dir *dir, const char *name, uint64_t offset,
				uint8_t *to, uint32_t len, uint32_t *bytes_read);

#endif
