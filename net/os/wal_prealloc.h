/* Preallocation of WAL segments.
 *
 * Syncing a write to unwritten extents also commits the file system's journal. Overwriting existing
 * zeros does not, which at least halves the sync time and avoids waiting for other writers. So a
 * zero-filled, synced file named ".spare" is kept next to the WAL. A new segment takes its place by
 * rename, and the next spare is prepared in the background. Without a suitable spare, creating or
 * syncing a segment is slower but equally safe. */
#pragma once

#include <stdint.h>

/* Create the new file `leaf` with `size` bytes. Uses the spare if there is one. Otherwise it
 * zero-fills the file now, as for the first segment, or only allocates it if a spare is being
 * prepared. Returns a read-write descriptor, or -1 with errno set (ENOSPC on a full disk). The
 * caller syncs the directory. */
int wal_prealloc_create(int dir_fd, const char *leaf, uint32_t size);
/* Create the spare next to the segment `name`, unless it exists. Blocks for tens of milliseconds.
 * Best effort. */
void wal_prealloc_prepare_spare(int root_fd, const char *name, uint32_t size);
