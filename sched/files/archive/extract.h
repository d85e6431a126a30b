/* Unpacks an untrusted tar archive. It refuses absolute names, `..`,
 * writing through symbolic links, and special files. Owners and set-id bits are dropped. Errors are
 * printed. */
#pragma once

#include "core/base/bytes.h"
#include "sched/files/archive/destination.h"

struct stream_range {
	uint64_t start, end;
};

/* Also refuses hard links and entries that match none of the patterns (see struct job_files), so a
 * job can replace only what its user asked for. Entries in the `unchanged` range never replace a
 * local file. */
bool extract_results(int fd, struct destination *destination, struct bytes patterns,
		     struct stream_range unchanged);

struct extract_source {
	struct tar_source tar;
	/* Optional: whether to unpack the entry. It gets `tar.context`. */
	bool (*selects)(void *context, const struct tar_entry *entry);
	struct bytes patterns; /* optional: as for extract_results() */
};

/* Into the current directory. */
bool extract_stream(const struct extract_source *source);
