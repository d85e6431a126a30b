/* Opens the helper that runs a job with files, and the files that it needs. The job's user may be
 * unable to reach any of them by name. */
#pragma once

#include <limits.h>

#include "core/machine/effect.h"
#include "sched/shared/proto/os_error.h"

struct part_sender;

/* The child gets these on consecutive descriptors from FILES_UPLOAD_FD. */
enum helper_fd {
	HELPER_UPLOAD,
	HELPER_INPUT,
	HELPER_RESULTS,
	HELPER_PROGRAM,
	HELPER_SESSION_PROGRAM,
	HELPER_SESSION_LISTENER,
	HELPER_BUNDLE,
	HELPER_RESTORE,
	HELPER_SAVE,
	HELPER_DEADLINE, /* see core/os/deadline_notice.h */
	HELPER_STATUS,   /* see sched/worker/os/supervisor_status.h */
	HELPER_FD_COUNT,
};

/* Open a file on a descriptor that the child's dup2 calls leave alone. `fd` must be -1. */
bool open_staged(const char *path, int flags, int *fd, struct os_error *error);
/* Whether FILES_HELPER is next to this program. */
bool files_helper_is_installed(void);
/* Set the entries of `fds` that the job needs, and `parts` for an early start. The caller closes
 * them, also after a failure. */
bool files_helper_open(const struct spawn_request *spawn, int fds[HELPER_FD_COUNT],
		       struct part_sender **parts, struct os_error *error);
/* When a step that has just been reaped saved its results, or else `wall_us`. Of the steps in one
 * directory the last to end has the job's results, but they may be reaped in any order. */
uint64_t files_helper_end_time_us(const char *out_path, uint64_t wall_us);
/* After an OOM kill, whose victim may have been writing the checkpoint. */
void files_helper_discard_checkpoint(const char *out_path);
