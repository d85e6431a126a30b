/* The result files that came with a job's upload. Every element of an array has a copy of the
 * unchanged ones, which must not replace what another element wrote. For the changed ones, the
 * download needs the uploaded version's digest to notice a local edit. */
#ifndef SCHED_ARCHIVE_UPLOADED_H
#define SCHED_ARCHIVE_UPLOADED_H

#include <stdbool.h>

#include "core/base/bytes.h"
#include "core/base/id_map.h"

struct uploaded_file {
	struct id digest;
	bool unchanged;
};

struct uploaded_files {
	struct id_map by_name; /* digest_name() to an index in `items` */
	struct uploaded_file *items;
	uint32_t count, capacity;
};

void uploaded_files_init(struct uploaded_files *files);
/* Compare the current directory with the upload's entries that match the patterns. Errors are
 * printed. */
bool uploaded_files_compare(struct uploaded_files *files, int upload_fd, struct bytes patterns);
/* NULL if there is none. */
const struct uploaded_file *uploaded_files_find(const struct uploaded_files *files,
						const char *name);
void uploaded_files_fini(struct uploaded_files *files);

#endif
