/* A node's data directory: blocking, crash-safe implementations of the disk effects.
 *
 * The directory is opened once and locked, so that two nodes cannot share it. Paths are resolved
 * from there without following symbolic links, so that a job cannot redirect the agent from its own
 * directory. Names are relative, as in core/machine/effect.h: "store/wal-1". ".x.new" and ".x.old"
 * belong to an unfinished put or remove of x, and are deleted at the next start.
 *
 * Invariants:
 *  1. A put replaces content atomically: the name has all of the old bytes or all of the new.
 *     Without `sync`, this does not hold across a machine crash.
 *  2. A file's directory entry is synced at creation, so it is durable before the file's first
 *     successful sync. data_dir_append_lazy() leaves that to the file's rename.
 *  3. A successful sync means that the data is durable. After a failed append or sync, syncs of
 *     the file keep failing until it is truncated to before the lost range or removed. If the
 *     cause was a full disk, appending again from at or before that range also clears the error.
 *     Retrying the sync alone cannot help, because the kernel has dropped the dirty pages. */
#pragma once

#include <stdint.h>

#include "core/base/bytes.h"
#include "core/base/err.h"
#include "core/base/limits.h"
#include "core/machine/disk.h"

#define DATA_DIR_ERROR_MAX 512u

struct data_dir {
	int root_fd;
	int lock_fd;
};

/* Whether a node has opened the directory. */
bool data_dir_is_locked(const char *path);
/* Create the directory and its parents (0750) if missing, and lock it. `path` is absolute. On
 * failure `error` holds a message. */
MUST_USE enum err data_dir_open(struct data_dir *dir, const char *path,
				char error[DATA_DIR_ERROR_MAX]);
void data_dir_close(struct data_dir *dir);
/* The synchronous reader with which the cores load their state at startup. */
struct disk_reader data_dir_disk(struct data_dir *dir);
/* Size of the file system, or 0 if unknown. */
uint64_t data_dir_total_bytes(const struct data_dir *dir);
/* Space available to unprivileged users plus one byte, so that 0 can mean unknown. */
uint64_t data_dir_free_bytes(const struct data_dir *dir);

struct file_measure {
	uint64_t size;
	uint64_t disk_bytes; /* the room that it takes, which leaves out its holes */
};

/* A missing file measures 0. */
MUST_USE enum err data_dir_measure(const struct data_dir *dir, const char *name,
				   struct file_measure *out);

/* An LRU cache of the files open for appending. Not thread-safe: each disk lane has its own. */
#define FILE_CACHE_SIZE 8u
struct file_cache {
	struct cached_file {
		char name[FILE_NAME_MAX + 1]; /* empty marks a free slot */
		int fd;
		enum err write_err;       /* sticky; see invariant 3 */
		uint64_t lost_offset;     /* start of the lost range, if `write_err` is set */
		uint64_t unsynced_offset; /* first unsynced byte; UINT64_MAX if none */
		bool is_writing_out;      /* since data_dir_start_sync() */
		uint64_t last_used;       /* value of `use_counter` */
	} files[FILE_CACHE_SIZE];
	uint64_t use_counter;
	void *failed_names; /* a tsearch() tree: files that were closed after a failed write-out */
};

void file_cache_init(struct file_cache *cache);
void file_cache_fini(struct file_cache *cache);

/* True for a relative path within FILE_NAME_MAX in which no component is empty or starts with a
 * dot. The functions below require such names. */
bool data_dir_name_is_valid(const char *name);

/* Write `body` at `offset`. A missing file is created with `reserve` bytes preallocated. Errors are
 * reported by the next data_dir_sync(). */
void data_dir_append(struct data_dir *dir, struct file_cache *cache, const char *name,
		     uint64_t offset, struct bytes body, uint32_t reserve);
/* The same for a temporary file. Only offset 0 creates it, so that a deleted one gets no hole. */
void data_dir_append_lazy(struct data_dir *dir, struct file_cache *cache, const char *name,
			  uint64_t offset, struct bytes body);
/* Call right after an append. OK means that it and all earlier ones are in the file, though not
 * durable. Returns ERR_NOT_FOUND if the file has been deleted. */
MUST_USE enum err data_dir_append_result(struct file_cache *cache, const char *name);
/* Call after each append to a large file. Starts writing it out early, so that its sync is short
 * and does not hold up those of the WAL. */
void data_dir_write_behind(struct file_cache *cache, const char *name, uint64_t offset, size_t len);
/* Start writing out a complete file that will be synced later. If that fails, so does every
 * sync until data_dir_remove(), even after the file has left the cache. */
void data_dir_start_sync(struct data_dir *dir, struct file_cache *cache, const char *name);
MUST_USE enum err data_dir_sync(struct data_dir *dir, struct file_cache *cache, const char *name);
/* Replace the file's content (invariant 1), creating parent directories as needed. */
MUST_USE enum err data_dir_put(struct data_dir *dir, struct file_cache *cache, const char *name,
			       struct bytes body, bool sync);
/* Shorten the file to `size` bytes and sync it. */
MUST_USE enum err data_dir_truncate(struct data_dir *dir, struct file_cache *cache,
				    const char *name, uint64_t size);
/* Remove a file or a directory tree. A missing one is not an error. */
MUST_USE enum err data_dir_remove(struct data_dir *dir, struct file_cache *cache, const char *name,
				  bool sync);
/* Remove a directory's contents. Best effort. */
void data_dir_clear_dir(struct data_dir *dir, const char *name);
/* Rename within one directory. Returns ERR_EXISTS if `to` exists. A missing source is not an
 * error. */
MUST_USE enum err data_dir_rename(struct data_dir *dir, struct file_cache *cache, const char *name,
				  const char *to);
/* The two halves of that, so that several renames can share the sync of their directory. Here a
 * missing source is ERR_NOT_FOUND. */
MUST_USE enum err data_dir_rename_lazy(struct data_dir *dir, struct file_cache *cache,
				       const char *name, const char *to);
MUST_USE enum err data_dir_sync_parent(struct data_dir *dir, const char *name);
/* Read up to `len` bytes into `to`. A short read means end of file. */
MUST_USE enum err data_dir_read(struct data_dir *dir, const char *name, uint64_t offset,
				uint8_t *to, uint32_t len, uint32_t *bytes_read);
