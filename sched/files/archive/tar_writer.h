/* Writes a tar archive (sched/shared/proto/files/tar_header.h) through a callback. After a failure, which the
 * callback has reported, every call fails. tar_header.h says why this is not libarchive. */
#pragma once

#include "sched/shared/proto/files/tar_header.h"

typedef void tar_entry_observer(void *context, const struct tar_entry *entry);

/* A part of a sparse file that holds data. */
struct tar_range {
	uint64_t offset, len;
};

/* In ascending order. A file without ranges has no holes. */
struct tar_ranges {
	struct tar_range *items;
	size_t count, capacity;
};

/* Only the first two members need to be set. */
struct tar_writer {
	bool (*write)(void *context, struct bytes data);
	void *context;
	tar_entry_observer *on_entry; /* optional */
	void *entry_context;
	/* UPGRADE_FROM(0.6.0): delete this start of the last block; see gaps_note.h. */
	struct bytes end_note;
	uint64_t position;
	uint64_t entry_end; /* where the current entry's padding ends */
	bool has_failed;
};

void tar_ranges_add(struct tar_ranges *ranges, uint64_t offset, uint64_t len);

/* Sets the entry's `stored_size` and `is_sparse`. Content that the previous entry lacks becomes zeros. */
bool tar_writer_begin_entry(struct tar_writer *writer, struct tar_entry *entry,
			    const struct tar_ranges *ranges);
/* The content, without its holes. */
bool tar_writer_write(struct tar_writer *writer, struct bytes data);
/* Afterwards, `position` is that of the next entry. */
bool tar_writer_finish_entry(struct tar_writer *writer);
/* Ends the archive with two empty blocks. */
bool tar_writer_finish(struct tar_writer *writer);
