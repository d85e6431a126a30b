/* Reads gzip, and tar formats that witan does not write, with libarchive and its zlib. They are loaded
 * on first use, because with their dependencies that takes longer than all else in a small transfer.
 * The functions are like those of tar_reader.h. */
#pragma once

#include "sched/files/archive/tar_reader.h"

struct foreign_tar;

/* `position` is where the source begins in the archive. A missing library is an error of the result.
 * gzip is recognized by the first piece of the source. */
struct foreign_tar *foreign_tar_open(struct tar_source source, uint64_t position);
void foreign_tar_close(struct foreign_tar *tar); /* accepts NULL */
const struct tar_entry *foreign_tar_next(struct foreign_tar *tar);
bool foreign_tar_read(struct foreign_tar *tar, struct tar_piece *piece);
bool foreign_tar_lacks_end_blocks(const struct foreign_tar *tar);
const char *foreign_tar_error(const struct foreign_tar *tar);
