/* Opens the helper that runs a job with files, and the files that it needs. The job's user may be
 * unable to reach any of them by name. */
#ifndef SCHED_KEEPER_OS_FILES_HELPER_H
#define SCHED_KEEPER_OS_FILES_HELPER_H

#include "core/machine/effect.h"
#include "sched/keeper/os_error.h"
#include "sched/proto/job_files.h"

/* The child gets these on consecutive descriptors from FILES_UPLOAD_FD. */
enum helper_fd {
	HELPER_UPLOAD,
	HELPER_INPUT,
	HELPER_RESULTS,
	HELPER_PROGRAM,
	HELPER_SESSION_PROGRAM,
	HELPER_SESSION_LISTENER,
	HELPER_FD_COUNT,
};

/* Whether FILES_HELPER is next to this program. */
bool files_helper_is_installed(void);
/* Set the entries of `fds` that the job needs. The caller closes them, also after a failure. */
bool files_helper_open(const struct spawn_request *spawn, int fds[HELPER_FD_COUNT],
		       struct os_error *error);

#endif
