/* Decides whether a file that holds a sweep's data for later may grow. */
#pragma once

#include <stdint.h>

/* Whether the file may reach `size`, and its file system still has `free_bytes` for others. */
bool spare_room_exists(int fd, uint64_t size, uint64_t free_bytes);
