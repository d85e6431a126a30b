/* Blocking I/O on small files: keys, configuration, job files. */
#pragma once

#include <sys/types.h>

#include "core/base/bytes.h"
#include "core/base/err.h"

/* Append the whole file to `out`. ERR_TOO_BIG if it exceeds the buffer's limit. */
MUST_USE enum err file_read(const char *path, struct buffer *out);
/* Replace the file atomically: write PATH.new, sync it and rename it. A `group` of -1 keeps the
 * default group. Concurrent writers take turns. */
MUST_USE enum err file_write(const char *path, struct bytes text, mode_t mode, gid_t group);
/* Like `mkdir -p`. Every directory that is created gets `mode`. */
MUST_USE enum err directory_create(const char *path, mode_t mode);
/* The exit code of a command that cannot read or write a file of the node. */
int file_error_exit_code(enum err err);
/* Print the path and the error, and return that code. */
int fail_file(const char *path, enum err err);
bool file_exists(const char *path);
bool file_is_regular(const char *path);
