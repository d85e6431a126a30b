/* The space that fetching, unpacking and pulling leave free for the output of running jobs. */
#pragma once

#include "core/base/minmax.h"

#define DISK_RESERVE_BYTES   (UINT64_C(16) << 20)
#define DISK_RESERVE_DIVISOR 16u /* for a small disk */
#define DISK_FULL_BYTES      (UINT64_C(1) << 20)
/* With less, old output is evicted, and the running jobs are measured. */
#define DISK_LOW_BYTES   (UINT64_C(256) << 20)
#define DISK_LOW_INODES  65536u
#define DISK_LOW_DIVISOR 4u /* for a small disk */
/* With less than this part of a disk free, owners' caches are measured, and idle ones are evicted. */
#define DISK_SCARCE_DIVISOR 10u

static inline uint64_t disk_reserve_bytes(uint64_t disk_size)
{
	return min_u64(DISK_RESERVE_BYTES, disk_size / DISK_RESERVE_DIVISOR);
}

static inline uint64_t disk_low_bytes(uint64_t disk_size)
{
	return min_u64(DISK_LOW_BYTES, disk_size / DISK_LOW_DIVISOR);
}

static inline uint64_t disk_low_inodes(uint64_t total)
{
	return min_u64(DISK_LOW_INODES, total / DISK_LOW_DIVISOR);
}

/* With less free space, the disk counts as full. */
static inline uint64_t disk_full_bytes(uint64_t disk_size)
{
	return min_u64(DISK_FULL_BYTES, disk_size / DISK_RESERVE_DIVISOR);
}
