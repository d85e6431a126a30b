/* The client's side of an upload: checks the files, and has the CLI store those that have changed, or
 * an archive (sched/proto/prepare_protocol.h). The socket is standard input. Errors are printed. */
#ifndef SCHED_ARCHIVE_PREPARE_H
#define SCHED_ARCHIVE_PREPARE_H

#include <stdbool.h>
#include <stdint.h>

/* `paths` is NULL-terminated. `is_retry` leaves out the warnings of the first try. */
bool prepare_upload(char *const *paths, uint64_t size_max, bool is_retry);

#endif
