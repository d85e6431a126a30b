/* Unpacks the bundle of a job's inputs (sched/shared/proto/files/job_inputs.h) below INPUTS_DIRECTORY.
 *
 * Whoever wrote the bundle is not trusted. Its bytes are hashed as they are unpacked into a temporary
 * directory, and the files get their places only if all hashes match. Errors are printed. */
#pragma once

#include "sched/files/archive/uploaded.h"

/* `plan` is the value of INPUTS_VARIABLE. */
bool inputs_unpack(int fd, const char *plan);
/* After the command: record which of the inputs that match `patterns` it has left as they were. */
bool inputs_compare(int fd, const char *plan, struct bytes patterns, struct uploaded_files *files);
