/* Reads the file's extent items from the tree of its subvolume. */
#include "core/os/btrfs_extents.h"

#include <endian.h>
#include <linux/btrfs.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/stat.h>

/* These belong to the format on the disk, which older kernels' headers do not have. */
#define EXTENT_DATA_KEY 108u
#define EXTENT_REGULAR  1u

struct __attribute__((packed)) file_extent {
	uint64_t generation, decoded_bytes;
	uint8_t compression, encryption;
	uint16_t other_encoding;
	uint8_t type;
	uint64_t disk_address, disk_bytes;
	uint64_t offset, length; /* the part of the decoded extent that this item refers to */
};

/* An extent whose middle was overwritten has two items, of which only the first counts. */
static uint64_t compressed_bytes_of(const char *item, uint32_t size)
{
	struct file_extent extent;

	if (size != sizeof(extent))
		return 0;
	memcpy(&extent, item, sizeof(extent));
	if (extent.type != EXTENT_REGULAR || extent.compression == 0 || extent.offset != 0)
		return 0;
	return le64toh(extent.disk_bytes);
}

uint64_t btrfs_compressed_disk_bytes(int fd, uint64_t start, uint64_t end)
{
	struct btrfs_ioctl_search_args search;
	struct btrfs_ioctl_search_header header;
	struct stat st;
	uint64_t total = 0;

	if (fstat(fd, &st) != 0)
		return 0;
	while (start < end) {
		search.key = (struct btrfs_ioctl_search_key){.min_objectid = st.st_ino,
							     .max_objectid = st.st_ino,
							     .min_type = EXTENT_DATA_KEY,
							     .max_type = EXTENT_DATA_KEY,
							     .min_offset = start,
							     .max_offset = end - 1,
							     .max_transid = UINT64_MAX,
							     .nr_items = UINT32_MAX};
		if (ioctl(fd, BTRFS_IOC_TREE_SEARCH, &search) != 0 || search.key.nr_items == 0)
			break;
		const char *next = search.buf;

		for (uint32_t i = 0; i < search.key.nr_items; i++) {
			memcpy(&header, next, sizeof(header));
			total += compressed_bytes_of(next + sizeof(header), header.len);
			next += sizeof(header) + header.len;
			start = header.offset + 1;
		}
	}
	return total;
}
