/* One witan-files for the archives of many elements (sched/shared/proto/files/unpack_series.h). It is started
 * for the first of them. Functions print their errors, and the helper's. */
#pragma once

#include "cli/job/files/files_child.h"
#include "sched/shared/proto/files/unpack_series.h"

/* Start with all members zero. */
struct series_unpacker {
	struct files_child child;
	bool is_open; /* between begin and end */
	int archive_fd, messages_fd;
};

/* Afterwards, write the archive to archive_fd. */
bool series_unpacker_begin(struct series_unpacker *u, const struct unpack_request *request);
/* Wait for the files. `is_abandoned` is as for files_child_abandon(). */
enum unpack_result series_unpacker_end(struct series_unpacker *u, const char *directory,
				       bool is_abandoned);
void series_unpacker_fini(struct series_unpacker *u);
