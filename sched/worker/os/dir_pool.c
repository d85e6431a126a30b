/* The pool of reusable attempt directories. The agent fills numbers below POOL_MAX as a ring; the
 * keeper uses the next POOL_MAX numbers. */
#include "sched/worker/os/dir_pool.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "core/base/limits.h"
#include "core/os/directory.h"
#include "core/os/fd.h"
#include "core/os/linux_compat.h"
#include "sched/worker/os/file_owner.h"

#define POOL_MAX 64u

struct pool_name {
	char s[32];
};

static struct pool_name pool_name(unsigned number)
{
	struct pool_name name;

	snprintf(name.s, sizeof(name.s), ".stock.%u.old", number);
	return name;
}

/* Call `visit` for each entry of a newly opened directory. Stops and returns false if `visit`
 * returns false or reading fails. */
static bool for_each_entry(int dir_fd, bool (*visit)(int dir_fd, const char *name))
{
	alignas(struct dirent64) char entries[1024];
	ssize_t len;

	while ((len = linux_getdents64(dir_fd, entries, sizeof(entries))) > 0)
		for (ssize_t offset = 0; offset < len;) {
			const struct dirent64 *entry = (const void *)(entries + offset);

			offset += entry->d_reclen;
			if (strcmp(entry->d_name, ".") != 0 && strcmp(entry->d_name, "..") != 0 &&
			    !visit(dir_fd, entry->d_name))
				return false;
		}
	return len == 0;
}

static bool reject_entry(int dir_fd, const char *name)
{
	(void)dir_fd;
	(void)name;
	return false;
}

static bool is_empty(int dir_fd, const char *name)
{
	AUTO_FD fd = directory_open(dir_fd, name);

	return fd >= 0 && for_each_entry(fd, reject_entry);
}

/* A write lease is granted only if no other descriptor is open on the file, such as a reader's or
 * one that an earlier job's orphan still holds. */
static bool is_only_opener(int fd)
{
	return fcntl(fd, F_SETLEASE, F_WRLCK) == 0 && fcntl(fd, F_SETLEASE, F_UNLCK) == 0;
}

/* Truncate the file if it is a regular file of ours, has at most `max_size` bytes, and is neither
 * linked nor open elsewhere. Returns whether it can be reused. */
static bool truncate_if_reusable(int fd, off_t max_size)
{
	struct stat st;

	return fd >= 0 && fstat(fd, &st) == 0 && S_ISREG(st.st_mode) && st.st_nlink == 1 &&
	       st.st_uid == file_owner() && st.st_size <= max_size && is_only_opener(fd) &&
	       (st.st_size == 0 || ftruncate(fd, 0) == 0);
}

static bool is_reusable_name(const char *name)
{
	return strcmp(name, "out") == 0 || strcmp(name, "err") == 0 || strcmp(name, "status") == 0;
}

static bool reuse_file(int dir_fd, const char *name, off_t max_size)
{
	AUTO_FD fd = openat(dir_fd, name, O_WRONLY | O_NONBLOCK | O_NOFOLLOW | O_CLOEXEC);

	return truncate_if_reusable(fd, max_size);
}

/* Truncate a reusable file, keep an empty `work` directory, and unlink anything else. */
static bool clear_entry(int dir_fd, const char *name)
{
	if (strcmp(name, "work") == 0)
		return is_empty(dir_fd, name);
	return (is_reusable_name(name) && reuse_file(dir_fd, name, INT64_MAX)) ||
	       unlinkat(dir_fd, name, 0) == 0;
}

static bool is_untouched(int dir_fd, const char *name)
{
	return is_reusable_name(name) ? reuse_file(dir_fd, name, 0)
				      : strcmp(name, "work") == 0 && is_empty(dir_fd, name);
}

static bool drop_if_untouched(int dir_fd, const char *name)
{
	return is_untouched(dir_fd, name) &&
	       (!is_reusable_name(name) || unlinkat(dir_fd, name, 0) == 0);
}

/* Whether we own the directory and others can neither list nor modify it. A shared workdir belongs
 * to the job's user. */
static bool is_private(const struct stat *st)
{
	return st->st_uid == file_owner() && (st->st_mode & 066) == 0;
}

static bool drop_sandboxed_workdir(int dir_fd, const struct stat *st)
{
	if ((st->st_mode & ALLPERMS) != DIR_POOL_SANDBOXED_MODE)
		return true;
	return (unlinkat(dir_fd, "work", AT_REMOVEDIR) == 0 || errno == ENOENT) &&
	       fchmod(dir_fd, 0700) == 0;
}

static bool is_attempt_name(const char *name)
{
	const char *dot = strchr(name, '.');

	return dot != NULL && strchr(dot + 1, '.') != NULL; /* JOB.STEP.NUMBER */
}

/* Whether `name` is a private directory and `visit` accepts all its entries. */
static bool all_entries_pass(int dir_fd, const char *name, bool (*visit)(int, const char *))
{
	AUTO_FD fd = directory_open(dir_fd, name);
	struct stat st;

	return fd >= 0 && fstat(fd, &st) == 0 && is_private(&st) && for_each_entry(fd, visit) &&
	       drop_sandboxed_workdir(fd, &st);
}

bool dir_pool_put(int dir_fd, const char *name)
{
	static unsigned next; /* ring position; if that name exists, the pool is full */

	if (!is_attempt_name(name) || !all_entries_pass(dir_fd, name, clear_entry) ||
	    renameat2(dir_fd, name, dir_fd, pool_name(next % POOL_MAX).s, RENAME_NOREPLACE) != 0)
		return false;
	next++;
	return true;
}

static struct {
	bool occupied;
	gid_t guard_gid; /* 0: not a guard */
} keeper_entries[POOL_MAX];

static bool add_keeper_entry(int dir_fd, const char *name)
{
	struct stat st;

	if (fstatat(dir_fd, name, &st, AT_SYMLINK_NOFOLLOW) != 0)
		return false;
	for (unsigned i = 0; i < POOL_MAX; i++) {
		if (keeper_entries[i].occupied)
			continue;
		int result = renameat(dir_fd, name, dir_fd, pool_name(POOL_MAX + i).s);
		if (result != 0 && errno != ENOTEMPTY && errno != EEXIST)
			return false;
		/* An existing entry is an earlier keeper's: adopt it. */
		keeper_entries[i].occupied = true;
		keeper_entries[i].guard_gid = st.st_mode & S_ISVTX ? st.st_gid : 0;
		if (result == 0)
			return true;
	}
	return false;
}

bool dir_pool_put_unused(const char *path, bool keeps_files)
{
	char parent[KEEPER_TEXT_MAX];

	snprintf(parent, sizeof(parent), "%s", path);
	char *name = strrchr(parent, '/');
	if (name == NULL)
		return false;
	*name++ = '\0';
	AUTO_FD dir_fd = open(parent, O_PATH | O_DIRECTORY | O_CLOEXEC);

	return dir_fd >= 0 && is_attempt_name(name) &&
	       all_entries_pass(dir_fd, name, keeps_files ? is_untouched : drop_if_untouched) &&
	       add_keeper_entry(dir_fd, name);
}

static bool take_numbered(const char *path, unsigned number)
{
	char from[KEEPER_TEXT_MAX];
	const char *slash = strrchr(path, '/');
	int len = snprintf(from, sizeof(from), "%.*s/%s", (int)(slash ? slash - path : 0), path,
			   pool_name(number).s);

	return len > 0 && (size_t)len < sizeof(from) && rename(from, path) == 0;
}

/* May fail: a restarted agent deletes the entries. */
static bool take_keeper_entry(const char *to, unsigned index)
{
	keeper_entries[index].occupied = false;
	return take_numbered(to, POOL_MAX + index);
}

bool dir_pool_take(const char *to, gid_t guard_gid)
{
	static unsigned next, next_evicted;
	unsigned occupied = 0;

	for (unsigned i = POOL_MAX; i-- > 0;) {
		if (keeper_entries[i].occupied && keeper_entries[i].guard_gid == guard_gid &&
		    take_keeper_entry(to, i))
			return true;
		occupied += keeper_entries[i].occupied;
	}
	if (occupied == POOL_MAX && take_keeper_entry(to, next_evicted++ % POOL_MAX))
		return true;
	if (!take_numbered(to, next % POOL_MAX))
		return false;
	next++;
	return true;
}
