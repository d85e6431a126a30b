/* Reads tar formats that witan does not write, and gzip, with libarchive. The library is loaded on
 * first use, because with its dependencies that takes longer than all else in a small transfer. The
 * functions are like those of tar_reader.h. */
#pragma once

#include "sched/archive/tar_reader.h"

struct foreign_tar;

/* `position` is where the source begins in the archive. A missing library is an error of the result. */
struct foreign_tar *foreign_tar_open(struct tar_source source, uint64_t position);
void foreign_tar_close(struct foreign_tar *tar); /* accepts NULL */
const struct tar_entry *foreign_tar_next(struct foreign_tar *tar);
bool foreign_tar_read(struct foreign_tar *tar, struct tar_piece *piece);
const char *foreign_tar_error(const struct foreign_tar *tar);
