/* Compares the free space with the reserve. */
#include "sched/report/disk_room.h"

#include <errno.h>
#include <sys/statvfs.h>

#include "sched/proto/files/disk_reserve.h"

#define UNCHECKED_BYTES_MAX (128u << 10)

static bool fits(const struct statvfs *disk, uint64_t size)
{
	const uint64_t disk_size = (uint64_t)disk->f_blocks * disk->f_frsize;
	const uint64_t free_bytes = (uint64_t)disk->f_bavail * disk->f_frsize;

	/* Some file systems state no size. */
	if (disk_size == 0 || free_bytes >= disk_reserve_bytes(disk_size) + size)
		return true;
	errno = ENOSPC;
	return false;
}

bool disk_has_room(int fd, uint64_t size)
{
	struct statvfs disk;

	return fstatvfs(fd, &disk) != 0 || fits(&disk, size);
}

bool disk_room_take(uint64_t size)
{
	static uint64_t unchecked_bytes;
	struct statvfs disk;

	unchecked_bytes += size;
	if (unchecked_bytes <= UNCHECKED_BYTES_MAX)
		return true;
	unchecked_bytes = 0;
	return statvfs(".", &disk) != 0 || fits(&disk, size);
}
