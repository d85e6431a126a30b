/* Enters and describes the namespace of an account's subordinate ids. */
#include "sched/worker/image/id_range.h"

#include <linux/magic.h>
#include <sched.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/statfs.h>
#include <unistd.h>

#include "core/os/fd.h"
#include "sched/shared/proto/exec/job_image.h"

#define ZFS_MAGIC 0x2fc12fc1
#define MAP_MAX   128 /* two lines */

static bool is_entered;
static char problem[256];

void id_range_enter(void)
{
	if (is_entered || problem[0])
		return;
	is_entered = setns(IMAGE_RANGE_FD, CLONE_NEWUSER) == 0;
	if (is_entered || pread(IMAGE_RANGE_FD, problem, sizeof(problem) - 1, 0) > 0)
		close(IMAGE_RANGE_FD);
}

const char *id_range_problem(void)
{
	return problem;
}

bool id_range_is_entered(void)
{
	return is_entered;
}

uint32_t id_range_count(void)
{
	char map[MAP_MAX], *rest = map;
	uint32_t count = 0;

	(void)read_file_string("/proc/self/uid_map", map, sizeof(map));
	for (const char *line; (line = strsep(&rest, "\n"));)
		if (strrchr(line, ' '))
			count += (uint32_t)strtoul(strrchr(line, ' '), NULL, 10);
	return count;
}

struct cache_key id_range_cache_key(struct cache_key key)
{
	char uids[MAP_MAX], gids[MAP_MAX];

	(void)read_file_string("/proc/self/uid_map", uids, sizeof(uids));
	(void)read_file_string("/proc/self/gid_map", gids, sizeof(gids));
	return cache_key_of("%s %s %s", key.s, uids, gids);
}

bool id_range_applies_to(struct bytes path)
{
	static const uint32_t local_types[] = {
		EXT4_SUPER_MAGIC, XFS_SUPER_MAGIC, BTRFS_SUPER_MAGIC,    ZFS_MAGIC,
		F2FS_SUPER_MAGIC, TMPFS_MAGIC,     OVERLAYFS_SUPER_MAGIC};
	char name[PATH_MAX];
	struct statfs fs;

	snprintf(name, sizeof(name), "%.*s", BYTES_ARG(path));
	if (statfs(name, &fs) != 0)
		return true; /* the mount will report it */
	for (size_t i = 0; i < sizeof(local_types) / sizeof(*local_types); i++)
		if ((uint32_t)fs.f_type == local_types[i])
			return true;
	return false;
}
