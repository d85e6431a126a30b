/* The supervisor's steps for a job that has files. See sched/proto/job_files.h. */
#ifndef SCHED_ARCHIVE_ATTEMPT_FILES_H
#define SCHED_ARCHIVE_ATTEMPT_FILES_H

#include "sched/supervisor/supervisor.h"

extern const struct file_steps attempt_file_steps;

#endif
