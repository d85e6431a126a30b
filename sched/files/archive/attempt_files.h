/* The supervisor's steps for a job that has files. See sched/shared/proto/files/job_files.h. */
#pragma once

#include "sched/worker/supervisor/supervisor.h"

extern const struct file_steps attempt_file_steps;
