/* Between the CLI and `witan-files unpack-series`, which unpacks one archive after another and syncs
 * none. Both are of one build, and the helper's stdin is a socket.
 *
 * A request carries two descriptors: a pipe with the archive, and a file for the helper's messages.
 * The answer is one byte, an enum unpack_result. */
#pragma once

#include <limits.h>
#include <stdint.h>

#include "sched/shared/proto/files/job_files.h"

#define UNPACK_SERIES_VERB "unpack-series"

struct unpack_request {
	/* The offsets of the entries that the job left as they were uploaded. */
	uint64_t unchanged_start, unchanged_end;
	char directory[PATH_MAX];
	char patterns[DOWNLOAD_TEXT_MAX + 1]; /* they may differ between elements */
};

enum unpack_descriptor { UNPACK_ARCHIVE, UNPACK_MESSAGES, UNPACK_DESCRIPTOR_COUNT };

enum unpack_result { UNPACK_DONE, UNPACK_FAILED, UNPACK_NO_ROOM };
