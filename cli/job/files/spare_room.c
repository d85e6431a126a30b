/* Asks the file system and the resource limits. */
#include "cli/job/files/spare_room.h"

#include <sys/resource.h>
#include <sys/statvfs.h>

bool spare_room_exists(int fd, uint64_t size, uint64_t free_bytes)
{
	struct statvfs disk;
	struct rlimit limit;

	/* A write beyond `ulimit -f` would end the process. */
	if (getrlimit(RLIMIT_FSIZE, &limit) == 0 && size > limit.rlim_cur)
		return false;
	if (fstatvfs(fd, &disk) != 0 || disk.f_blocks == 0)
		return true; /* it tells no size, so the write has to show */
	return (uint64_t)disk.f_bavail * disk.f_frsize >= free_bytes;
}
