/* Reads the entries of an untrusted tar archive. It decodes the format that witan writes
 * (sched/shared/proto/files/tar_header.h) itself. From the first entry of any other format on, it passes the archive
 * to libarchive, which takes 3.8 ms to load. Prints no errors. */
#pragma once

#include "sched/files/archive/tar_writer.h"

#define TAR_ENDED_EARLY "the archive ends early"
#define TAR_DAMAGED     "the archive is damaged"
#define TAR_UNREADABLE  "the archive cannot be read"

enum tar_formats { TAR_ANY_FORMAT, TAR_ANY_FORMAT_OR_GZIP, TAR_OWN_FORMAT };

struct tar_source {
	/* Returns the length of the next piece, 0 at the end, or -1. `data` stays valid until the next
	 * call. */
	ssize_t (*read)(void *context, const void **data);
	void *context;
	enum tar_formats formats;
};

/* Of a file's content. What no piece covers is a hole. */
struct tar_piece {
	uint64_t offset;
	struct bytes data; /* valid until the reader's next call */
};

struct tar_reader;

struct tar_reader *tar_reader_open(struct tar_source source);
void tar_reader_close(struct tar_reader *reader);
/* Returns NULL at the end, or after an error. The entry is valid until the next call. */
const struct tar_entry *tar_reader_next(struct tar_reader *reader);
/* The pieces are in ascending order, and within the entry's size. Returns false after the last, or
 * after an error. */
bool tar_reader_read(struct tar_reader *reader, struct tar_piece *piece);
/* Of the current entry, if only TAR_OWN_FORMAT is accepted. */
const struct tar_ranges *tar_reader_ranges(const struct tar_reader *reader);
/* Whether the archive has ended without its empty blocks, as one that is cut between entries does. */
bool tar_reader_lacks_end_blocks(const struct tar_reader *reader);
/* Why a call has failed, or NULL. */
const char *tar_reader_error(const struct tar_reader *reader);
