/* Unpacks the bundle of a job's inputs (sched/proto/job_inputs.h) below INPUTS_DIRECTORY.
 *
 * Whoever wrote the bundle is not trusted. Its bytes are hashed as they are unpacked into a temporary
 * directory, and the files get their places only if all hashes match. Errors are printed. */
#ifndef SCHED_ARCHIVE_INPUTS_H
#define SCHED_ARCHIVE_INPUTS_H

#include <stdbool.h>

/* `plan` is the value of INPUTS_VARIABLE. */
bool inputs_unpack(int fd, const char *plan);

#endif
