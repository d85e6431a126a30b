/* Keeps witan-files and witan-image out of a worker's reserve (sched/shared/proto/files/disk_reserve.h). */
#pragma once

#include <stdint.h>

/* Whether the disk that has `fd` can take `size` more bytes. If not, errno is ENOSPC or EDQUOT. */
bool disk_has_room(int fd, uint64_t size);
/* The same for the current directory, before each write. Other jobs write meanwhile, so one check at
 * the start would not do. It looks at the disk only once for many small writes. Any thread may call it. */
bool disk_room_take(uint64_t size);
