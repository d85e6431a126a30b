/* Reads the files of /proc that wait for a process's address space, which a hung file server can block. */
#pragma once

#include <stddef.h>
#include <stdint.h>

/* Read the start of /proc/PID/`file`. Returns the length, or 0 if it is unreadable or does not answer in
 * time. While that read is still blocked, later ones for the process return 0 at once. */
size_t procfs_read_timed(int32_t pid, const char *file, char *out, size_t size);
