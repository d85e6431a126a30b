/* Writes the entries of an untrusted archive below the current directory, which is a job's. An entry
 * replaces what has its name. Absolute names and `..` are refused, and no link is followed. Errors are
 * printed. */
#pragma once

#include "sched/files/archive/tar_reader.h"

/* Starts zeroed. */
struct workdir_writer {
	/* Later entries would change their times. */
	struct written_directory {
		char *name;
		struct timespec mtime;
	} * directories;
	size_t directory_count, directory_capacity;
};

/* Write the reader's current entry, which is not TAR_SPECIAL. */
bool workdir_writer_add(struct workdir_writer *writer, struct tar_reader *reader,
			const struct tar_entry *entry);
/* Sets the times of the directories. */
void workdir_writer_fini(struct workdir_writer *writer);
