/* Verifies the input of a job that the launcher started, since the node's user supplied the files.
 * That user can still write to them, so each is copied while it is hashed, and the copy is used. */
#ifndef SCHED_ARCHIVE_EXPECTED_H
#define SCHED_ARCHIVE_EXPECTED_H

#include <stdbool.h>

/* Replace FILES_UPLOAD_FD and FILES_INPUT_FD if FILES_EXPECTED_VARIABLE is set, and unset it. Errors
 * are printed. */
bool expected_files_verify(void);

#endif
