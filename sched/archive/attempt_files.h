/* The supervisor's steps for a job that has files. See sched/proto/files/job_files.h. */
#pragma once

#include "sched/supervisor/supervisor.h"

extern const struct file_steps attempt_file_steps;
