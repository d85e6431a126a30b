/* The directory in which `run --download` keeps the archives of a running array, so that the cluster
 * need not. The download at the end merges them in index order with those that the cluster still has,
 * and so its result does not depend on the order of the elements' ends, or on which were staged.
 *
 *     .witan-download-ID/archives.tar   their entries, one archive after another
 *     .witan-download-ID/index          see staged_index.h; it lists only what has been synced
 *
 * It may hold the only copies, so it stays until a download has delivered all of them. */
#pragma once

#include <limits.h>

#include "cli/job/files/archive_fetch.h"
#include "cli/job/files/staged_index.h"

#define STAGE_ARCHIVES_FILE "archives.tar"

struct download_stage {
	struct id array;
	char path[PATH_MAX];
	int directory_fd, archives_fd, index_fd; /* -1 unless it is open */
	struct staged_index index;
	uint64_t archives_size;
	uint32_t unlisted_crc; /* of what has been written but not listed */
	struct buffer unsynced_records;
};

void download_stage_init(struct download_stage *stage, struct id array);
void download_stage_close(struct download_stage *stage);
static inline bool download_stage_is_open(const struct download_stage *stage)
{
	return stage->archives_fd >= 0;
}

/* --- Writing. Failures set errno. --- */

/* In the current directory. Continues an earlier one, and fails if another command is writing there. */
bool download_stage_create(struct download_stage *stage);
/* Appends to the file of archives. Fails with ENOSPC unless the disk would still have room for a merged
 * download of `expected_size`, or at least of the stage's size. */
bool download_stage_write(struct download_stage *stage, struct bytes entries,
			  uint64_t expected_size);
/* Lists what has been written, with its checksum. */
void download_stage_add(struct download_stage *stage, struct staged_archive archive);
/* Drops what has been written but not listed. */
void download_stage_discard(struct download_stage *stage);
bool download_stage_sync(struct download_stage *stage);

/* --- Reading --- */

/* Looks in `directory`, and then in the current one. Leaves it closed if there is none. Prints its
 * error, and returns the exit code. */
int download_stage_open(struct download_stage *stage, const char *directory);
/* The same for an element that is given as ID.INDEX, where ID may be a prefix. It leaves the stage closed
 * for any other reference. */
int download_stage_open_for_element(struct download_stage *stage, const char *directory,
				    const char *reference, uint32_t *index);
/* The source that the director listed for it. */
struct result_source download_stage_source(const struct download_stage *stage,
					   const struct staged_archive *archive);
/* Whether all of it can be read, and matches its checksum. */
bool download_stage_is_intact(const struct download_stage *stage,
			      const struct staged_archive *archive);
/* Like archive_fetch(), but prints its error. It does not check the archive. */
bool download_stage_read(const struct download_stage *stage, const struct staged_archive *archive,
			 struct results_reader *reader, struct archive_sink sink);
/* Whether it has archives that its index does not list, after a crash, a retry or damage to the index. */
bool download_stage_has_unlisted(const struct download_stage *stage);
void download_stage_remove(struct download_stage *stage);
/* If the current directory has the array's stage, tell the user what it is for. */
void download_stage_mention(struct id array);
