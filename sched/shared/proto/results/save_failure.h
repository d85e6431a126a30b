/* Why an attempt that was to save a checkpoint has none.
 *
 * The job's supervisor leaves the value as the length of its CHECKPOINT_FILE. That takes no space on a
 * full disk, and outlasts SIGKILL. */
#pragma once

#include "sched/shared/proto/files/job_files.h"

/* Wire and spool format. */
enum save_failure {
	SAVE_FAILURE_NONE, /* also if the job wrote no checkpoint */
	SAVE_FAILURE_KILLED,
	SAVE_FAILURE_NO_ROOM,
	SAVE_FAILURE_IO,
	SAVE_FAILURE_COUNT,
};

/* Given the file's first RESULTS_HEADER_SIZE bytes, or all of a shorter one. */
static inline enum save_failure save_failure_of(struct bytes header)
{
	if (header.len < SAVE_FAILURE_COUNT)
		return (enum save_failure)header.len;
	return results_archive_size(header) == 0 ? SAVE_FAILURE_KILLED : SAVE_FAILURE_NONE;
}
