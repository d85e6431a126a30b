/* Asks btrfs how much room a file's compressed extents take. FIEMAP tells only their addresses, and the
 * distance between two of those includes whatever another program has written between them. */
#pragma once

#include <stdint.h>

/* The bytes on the disk of the compressed extents that begin at a file offset from `start` to before
 * `end`. Returns 0 without CAP_SYS_ADMIN, and on other file systems. */
uint64_t btrfs_compressed_disk_bytes(int fd, uint64_t start, uint64_t end);
