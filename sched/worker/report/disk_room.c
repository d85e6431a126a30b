/* Compares the free space with the reserve. */
#include "sched/worker/report/disk_room.h"

#include <errno.h>
#include <stdatomic.h>

#include "core/os/disk_capacity.h"
#include "sched/shared/proto/files/disk_reserve.h"

/* The next check comes after this part of the free space, within these bounds. */
#define UNCHECKED_DIVISOR   1024u
#define UNCHECKED_BYTES_MIN (128u << 10)
#define UNCHECKED_BYTES_MAX (4u << 20)

static bool fits(struct disk_amount disk, uint64_t size)
{
	/* Some file systems state no size. */
	if (disk.total == 0 || disk.free >= disk_reserve_bytes(disk.total) + size)
		return true;
	errno = disk.is_quota ? EDQUOT : ENOSPC;
	return false;
}

bool disk_has_room(int fd, uint64_t size)
{
	struct disk_capacity disk;

	return !disk_capacity_read(fd, &disk) || fits(disk.bytes, size);
}

bool disk_room_take(uint64_t size)
{
	static _Atomic uint64_t unchecked_bytes, allowance = UNCHECKED_BYTES_MIN;
	struct disk_capacity disk;

	if (atomic_fetch_add(&unchecked_bytes, size) + size <= allowance)
		return true;
	unchecked_bytes = 0;
	if (!disk_capacity_read_path(".", &disk))
		return true;
	allowance = min_u64(max_u64(disk.bytes.free / UNCHECKED_DIVISOR, UNCHECKED_BYTES_MIN),
			    UNCHECKED_BYTES_MAX);
	return fits(disk.bytes, size);
}
