/* Resolves the path one name at a time, because realpath() hides the links between the first and the last. */
#include "sched/worker/os/trusted_path.h"

#include <limits.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define LINKS_MAX 40u /* as in the kernel */

struct walk {
	struct path_trust trust;
	char reached[PATH_MAX]; /* has no link; "" is the root */
	char rest[PATH_MAX];
	uint32_t link_count;
};

static bool has_trusted_owner(const struct walk *walk, const struct stat *st)
{
	return st->st_uid == 0 || st->st_uid == walk->trust.owners[0] ||
	       st->st_uid == walk->trust.owners[1];
}

/* An ACL that lets a user write sets the group's bit too. */
static bool is_closed(const struct walk *walk, const struct stat *st)
{
	return has_trusted_owner(walk, st) && !(st->st_mode & (S_IWGRP | S_IWOTH));
}

/* Others could have made a hard link to anything but a directory. */
static bool keeps_entry(const struct walk *walk, const struct stat *directory,
			const struct stat *entry)
{
	if (is_closed(walk, directory))
		return true;
	return walk->trust.allows_sticky && (directory->st_mode & S_ISVTX) &&
	       has_trusted_owner(walk, directory) && S_ISDIR(entry->st_mode) &&
	       has_trusted_owner(walk, entry);
}

static bool is_above_home(const struct walk *walk)
{
	const char *home = walk->trust.home;
	const size_t len = strlen(walk->reached);

	return home != NULL && strncmp(home, walk->reached, len) == 0 && home[len] == '/';
}

/* A trusted owner above the home is reported as root. */
static bool stat_reached(const struct walk *walk, struct stat *out)
{
	if (lstat(walk->reached[0] ? walk->reached : "/", out) != 0)
		return false;
	if (out->st_uid == walk->trust.owner_above_home && is_above_home(walk))
		out->st_uid = 0;
	return true;
}

/* `reached` is the link. Continue with its target. */
static bool follow_link(struct walk *walk)
{
	char target[PATH_MAX];
	const ssize_t len = readlink(walk->reached, target, sizeof(target));

	if (len <= 0 || (size_t)len + strlen(walk->rest) >= sizeof(target) ||
	    ++walk->link_count > LINKS_MAX)
		return false;
	memmove(walk->rest + len, walk->rest, strlen(walk->rest) + 1);
	memcpy(walk->rest, target, (size_t)len);
	*(target[0] == '/' ? walk->reached : strrchr(walk->reached, '/')) = '\0';
	return true;
}

/* Move the first name of `rest` to `reached`. */
static bool step(struct walk *walk)
{
	const char *name = walk->rest + strspn(walk->rest, "/");
	const size_t len = strcspn(name, "/"), used = strlen(walk->reached);
	struct stat directory, entry;

	if (used + 1 + len >= sizeof(walk->reached) || !stat_reached(walk, &directory))
		return false;
	snprintf(walk->reached + used, sizeof(walk->reached) - used, "/%.*s", (int)len, name);
	memmove(walk->rest, name + len, strlen(name + len) + 1);
	if (!stat_reached(walk, &entry) || !keeps_entry(walk, &directory, &entry))
		return false;
	return !S_ISLNK(entry.st_mode) || follow_link(walk);
}

bool path_is_trusted(const char *path, struct path_trust trust)
{
	struct walk walk = {.trust = trust};
	struct stat last;

	if (path[0] != '/' || strlen(path) >= sizeof(walk.rest))
		return false;
	memcpy(walk.rest, path, strlen(path) + 1);
	while (walk.rest[0] != '\0')
		if (!step(&walk))
			return false;
	return stat_reached(&walk, &last) && is_closed(&walk, &last);
}
