/* Writes an upload's archive byte for byte as version 0.4.0 did, with libarchive. The upload's hash is
 * part of what an idempotency key stands for, so only such an archive matches a key from that version.
 * Errors are printed. */
#pragma once

#include "sched/archive/tar_writer.h"

struct legacy_tar;

/* Returns NULL after an error. */
struct legacy_tar *legacy_tar_open(int fd);
bool legacy_tar_begin_entry(struct legacy_tar *tar, const struct tar_entry *entry,
			    const struct tar_ranges *ranges);
/* The content at `offset` of the file. What lies between two calls is a hole. */
bool legacy_tar_write(struct legacy_tar *tar, uint64_t offset, struct bytes data);
/* Ends the archive, and leaves the descriptor open. */
bool legacy_tar_close(struct legacy_tar *tar);
