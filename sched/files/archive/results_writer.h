/* Writes a RESULTS_FILE or CHECKPOINT_FILE. Its checksums come from the bytes in memory, so they also
 * cover what the disk does to them. */
#pragma once

#include "core/base/bytes.h"

struct results_writer;

/* The first writer of this process that finds the disk full calls `make_room`, and tries again. */
void results_writer_on_full_disk(void (*make_room)(void *context), void *context);
/* `fd` is a file that is shorter than a header. */
struct results_writer *results_writer_open(int fd);
void results_writer_close(struct results_writer *writer);
/* Whether the last write has failed because the disk was full. */
bool results_writer_lacked_room(const struct results_writer *writer);
/* What is appended from now on can be rolled back. Appending fails once `has_time` returns false. */
void results_writer_begin_optional(struct results_writer *writer, bool (*has_time)(void *context),
				   void *context);
/* Also after a failed results_writer_finish(). Sets errno on failure. */
bool results_writer_roll_back(struct results_writer *writer);
/* Appends whatever the time. Sets errno on failure. */
bool results_writer_write(struct results_writer *writer, struct bytes data);
/* For a tar_writer. Prints errors. */
bool results_writer_append(void *writer, struct bytes data);
/* After the archive's end. Returns false, with errno set, if the file stays incomplete. */
bool results_writer_finish(struct results_writer *writer, uint64_t changed_size,
			   struct bytes patterns);
