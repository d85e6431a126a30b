#include "sched/keeper/os/dir_pool.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "sched/keeper/os/file_owner.h"
#include "sched/proto/keeper_protocol.h"

#define STOCK_MAX 64u
#define DIRECTORY (O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC)

struct stock_name {
	char s[32];
};

static struct stock_name stock_name(unsigned number)
{
	struct stock_name n;

	snprintf(n.s, sizeof(n.s), ".stock.%u.old", number);
	return n;
}

/* Calls `each` for every entry of a directory just opened, until it says false. */
static bool walk(int directory, bool (*each)(int directory, const char *name))
{
	_Alignas(struct dirent64) char some[1024];
	ssize_t len;

	while ((len = getdents64(directory, some, sizeof(some))) > 0)
		for (ssize_t at = 0; at < len;) {
			const struct dirent64 *entry = (const void *)(some + at);

			at += entry->d_reclen;
			if (strcmp(entry->d_name, ".") != 0 && strcmp(entry->d_name, "..") != 0 &&
			    !each(directory, entry->d_name))
				return false;
		}
	return len == 0;
}

static bool never(int directory, const char *name)
{
	(void)directory;
	(void)name;
	return false;
}

static bool is_empty(int directory, const char *name)
{
	int within = openat(directory, name, DIRECTORY);
	bool empty = within >= 0 && walk(within, never);

	if (within >= 0)
		close(within);
	return empty;
}

/* Nobody else has it open: neither a reader, nor what an earlier job left somewhere with its output in hand. */
static bool is_alone(int fd)
{
	return fcntl(fd, F_SETLEASE, F_WRLCK) == 0 && fcntl(fd, F_SETLEASE, F_UNLCK) == 0;
}

/* A file of output as we made it, with `size` bytes at most. */
static bool may_stay(int fd, off_t size)
{
	struct stat s;

	return fd >= 0 && fstat(fd, &s) == 0 && S_ISREG(s.st_mode) && s.st_nlink == 1 &&
	       s.st_uid == file_owner() && s.st_size <= size && is_alone(fd) &&
	       (s.st_size == 0 || ftruncate(fd, 0) == 0);
}

static bool may_be_kept(const char *name)
{
	return strcmp(name, "out") == 0 || strcmp(name, "err") == 0 || strcmp(name, "status") == 0;
}

static bool keep_file(int directory, const char *name, off_t size)
{
	int fd = openat(directory, name, O_WRONLY | O_NONBLOCK | O_NOFOLLOW | O_CLOEXEC);
	bool stays = may_stay(fd, size);

	if (fd >= 0)
		close(fd);
	return stays;
}

/* Its output, empty, and its own directory, empty, may stay; all else goes. */
static bool empty_one(int directory, const char *name)
{
	if (strcmp(name, "work") == 0)
		return is_empty(directory, name);
	return (may_be_kept(name) && keep_file(directory, name, INT64_MAX)) ||
	       unlinkat(directory, name, 0) == 0;
}

static bool is_untouched(int directory, const char *name)
{
	return may_be_kept(name) ? keep_file(directory, name, 0)
				 : strcmp(name, "work") == 0 && is_empty(directory, name);
}

/* Made by us, and for us alone: one that steps share is their user's. */
static bool is_ours(int directory)
{
	struct stat s;

	return fstat(directory, &s) == 0 && s.st_uid == file_owner() && (s.st_mode & 066) == 0;
}

static bool is_attempt(const char *name)
{
	const char *dot = strchr(name, '.');

	return dot != NULL && strchr(dot + 1, '.') != NULL; /* JOB.STEP.NUMBER */
}

/* Opens `name` for the walk; true when `each` was content with all that is in it. */
static bool holds_only(int directory, const char *name, bool (*each)(int, const char *))
{
	int within = openat(directory, name, DIRECTORY);
	bool content = within >= 0 && is_ours(within) && walk(within, each);

	if (within >= 0)
		close(within);
	return content;
}

bool stock_put(int directory, const char *name)
{
	static unsigned next; /* of this process: where one is there already there are enough */

	if (!is_attempt(name) || !holds_only(directory, name, empty_one) ||
	    renameat2(directory, name, directory, stock_name(next % STOCK_MAX).s,
		      RENAME_NOREPLACE) != 0)
		return false;
	next++;
	return true;
}

/* The keeper's own, behind the agent's: the last one is the first to be used again. */
static unsigned own;

static bool put_own(int directory, const char *name)
{
	while (own < STOCK_MAX) {
		int bad = renameat(directory, name, directory, stock_name(STOCK_MAX + own).s);

		if (bad != 0 && errno != ENOTEMPTY && errno != EEXIST)
			return false;
		own++; /* what is there an earlier keeper left: it is ours now */
		if (bad == 0)
			return true;
	}
	return false;
}

bool stock_put_unused(const char *path)
{
	char parent[KEEPER_TEXT_MAX];

	snprintf(parent, sizeof(parent), "%s", path);
	char *name = strrchr(parent, '/');
	if (name == NULL)
		return false;
	*name++ = '\0';
	int directory = open(parent, O_PATH | O_DIRECTORY | O_CLOEXEC);
	bool put = directory >= 0 && is_attempt(name) &&
		   holds_only(directory, name, is_untouched) && put_own(directory, name);
	if (directory >= 0)
		close(directory);
	return put;
}

static bool take(const char *to, unsigned number)
{
	char from[KEEPER_TEXT_MAX];
	const char *last = strrchr(to, '/');
	int len = snprintf(from, sizeof(from), "%.*s/%s", (int)(last ? last - to : 0), to,
			   stock_name(number).s);

	return len > 0 && (size_t)len < sizeof(from) && rename(from, to) == 0;
}

bool stock_take(const char *to)
{
	static unsigned next;

	while (own > 0) /* an agent that starts sweeps them */
		if (take(to, STOCK_MAX + --own))
			return true;
	if (!take(to, next % STOCK_MAX))
		return false;
	next++;
	return true;
}
