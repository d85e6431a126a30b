/* Appends the entries that a walk has selected to a tar archive. Errors are printed. The functions
 * return whether the walk should continue: one unreadable result must not cost the others. */
#pragma once

#include <fts.h>

#include "sched/files/archive/earlier_results.h"
#include "sched/files/archive/tar_writer.h"
#include "sched/files/archive/uploaded.h"

#define LEFT_OUT_FORMAT "%s is neither a file nor a directory, and is left out"

struct entry_writer {
	struct tar_writer archive;
	/* Files may vanish or shrink, because a parallel step is still running. */
	bool tolerate_changes;
	bool leaves_out_credentials;           /* by their content, below the paths of an upload */
	bool is_confined;                      /* see struct result_sources */
	const struct uploaded_files *uploaded; /* NULL for an upload */
	const struct name_set *dropped;        /* earlier attempts' files that are displaced */
	const char *pattern;                   /* the current download pattern */
	bool has_refused_pattern;              /* it leads outside, and that has been reported */

	bool incomplete;        /* a result file could not be read */
	bool has_changing_file; /* a result file changed while it was read */

	struct tar_entry entry;
	struct tar_ranges ranges; /* of `entry`; the owner frees its items */
};

bool entry_writer_add(struct entry_writer *w, const FTSENT *file, const char *name);
/* The same for a file or directory that is open for reading, and known to be among the job's own. */
bool entry_writer_add_open(struct entry_writer *w, const FTSENT *file, const char *name, int fd);

bool entry_writer_read_failed(struct entry_writer *w, const char *path, int errnum);
/* The current pattern leads out of a confined job's directory. */
void entry_writer_refuse_outside(struct entry_writer *w);
