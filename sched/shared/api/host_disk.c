/* The thresholds at which a disk is low or full. */
#include "sched/shared/api/host_disk.h"

#include <inttypes.h>
#include <stdio.h>

#include "sched/shared/api/problem.h"
#include "sched/shared/proto/files/disk_reserve.h"

/* A twentieth of a large disk would still be plenty. */
#define LOW_DIVISOR    20u
#define LOW_BYTES_MAX  (UINT64_C(1) << 30)
#define LOW_INODES_MAX 10000u
#define FULL_INODES    16u /* a job's directory and files */

static bool lacks_bytes(const struct host_disk *disk)
{
	return disk->free_bytes < disk_full_bytes(disk->total_bytes);
}

bool host_disk_lacks_inodes(const struct host_disk *disk)
{
	return disk->total_inodes > 0 && disk->free_inodes < FULL_INODES;
}

bool host_disk_lacks_room(const struct host_disk *disk)
{
	return lacks_bytes(disk) || host_disk_lacks_inodes(disk);
}

static uint64_t low_bytes(const struct host_disk *disk)
{
	return min_u64(disk->total_bytes / LOW_DIVISOR, LOW_BYTES_MAX);
}

uint64_t host_disk_spare_bytes(const struct host_disk *disk)
{
	if (host_disk_lacks_inodes(disk))
		return 0;
	if (disk->total_bytes == 0)
		return UINT64_MAX;
	return disk->free_bytes - min_u64(disk->free_bytes, 2 * low_bytes(disk));
}

/* `problem` may be NULL. */
static void advise_on_quota(struct problem *problem)
{
	if (problem != NULL)
		snprintf(problem->remedy, sizeof(problem->remedy),
			 "delete files that count towards the quota, or have it raised");
}

void host_disk_list_problems(const struct host_disk *disk, const char *path,
			     struct problem_list *list)
{
	const char *bytes = disk->has_byte_quota ? "disk quota" : "disk";
	const char *inodes = disk->has_inode_quota ? "disk quota" : "disk";
	struct problem *problem = NULL;

	if (disk->failure)
		problem_add(list, PROBLEM_DATA_DIR_FAILED, "", "the file system of %s %s", path,
			    disk->failure);
	if (lacks_bytes(disk))
		problem = problem_add(list, PROBLEM_DISK_FULL, "", "the %s of %s is full", bytes,
				      path);
	else if (disk->free_bytes < low_bytes(disk))
		problem = problem_add(list, PROBLEM_DISK_LOW, "",
				      "the %s of %s has %" PRIu64 " MiB left", bytes, path,
				      disk->free_bytes >> 20);
	if (disk->has_byte_quota)
		advise_on_quota(problem);
	problem = NULL;
	if (host_disk_lacks_inodes(disk))
		problem = problem_add(list, PROBLEM_INODES_FULL, "",
				      "the %s of %s has no free inodes", inodes, path);
	else if (disk->free_inodes < min_u64(disk->total_inodes / LOW_DIVISOR, LOW_INODES_MAX))
		problem = problem_add(list, PROBLEM_INODES_LOW, "",
				      "the %s of %s has %" PRIu64 " inodes left", inodes, path,
				      disk->free_inodes);
	if (disk->has_inode_quota)
		advise_on_quota(problem);
}
