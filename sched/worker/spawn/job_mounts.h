/* The mounts that an isolated attempt has for itself.
 *
 * Its temporary directory covers /tmp. In a sandbox, an empty directory also covers the spool and the
 * image caches, and only the attempt's own directories reappear there, at their usual paths.
 *
 * A job with its own uid keeps the whole data directory, even if that is below /tmp, or below a directory
 * that only root may enter. */
#pragma once

#include <limits.h>
#include <stdint.h>

#include "core/base/limits.h"

/* Its workdir, its TMPDIR, its image cache, its owner's cache, and the directory that it is to pack. */
#define JOB_MOUNTS_MAX     5u
#define JOB_MOUNT_PATH_MAX (KEEPER_TEXT_MAX + 128u)

struct job_mounts {
	bool is_needed;
	char data_dir[KEEPER_TEXT_MAX];
	char covered[KEEPER_TEXT_MAX]; /* by an empty directory; "": nothing */
	char tmp[JOB_MOUNT_PATH_MAX];  /* "": /tmp stays as it is */
	/* Directories that stay visible, although they are below a path that is covered. */
	char kept[JOB_MOUNTS_MAX][JOB_MOUNT_PATH_MAX];
	uint32_t kept_count;
};

struct launch_plan;

/* Call once the plan has its directories. */
void job_mounts_prepare(struct launch_plan *plan);
/* For the child, in a mount namespace of its own. It only makes system calls. Returns NULL, or the
 * path on which it failed, with errno set. */
const char *job_mounts_apply(const struct job_mounts *mounts);
