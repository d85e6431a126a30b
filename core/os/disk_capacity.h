/* Reads how much can still be written to a directory: what its file system has free, or what a quota
 * leaves, if that is less.
 *
 * It knows the quotas of the directory's owner and group, and that of its btrfs subvolume. Project quotas
 * are in statfs() already. A file server's quota may show only as EDQUOT. */
#pragma once

#include <stdint.h>

struct disk_amount {
	uint64_t total; /* 0: it is not limited */
	uint64_t free;
	bool is_quota;
};

struct disk_capacity {
	struct disk_amount bytes, inodes;
	/* btrfs counts writes and deletions only once it has flushed them, as syncfs() makes it do. */
	bool may_lag;
	uint64_t pending_bytes; /* of such writes; with compression they will take less */
	bool is_read_only;
};

/* On failure these set errno, and `out` is zero. */
bool disk_capacity_read(int fd, struct disk_capacity *out);
bool disk_capacity_read_path(const char *path, struct disk_capacity *out);
