/* The directories that ended jobs leave on their workers, for packing jobs (rpc/job_pack.c).
 * One whose files could not be packed is needed (file_need.h). One that steps share stays while
 * the job can be retried (sched/worker/workdir_table.h). */
#pragma once

#include "sched/api/files.h"
#include "sched/director/model/job_index.h"

/* As the step of an attempt: its number is the run of a shared workdir. */
#define STEP_OF_SHARED_WORKDIR STEPS_MAX

struct director;

/* Sets the attempt and the worker of `out`, unless the job has left no directory. */
enum job_directory job_directories_find(const struct director *d, const struct job *job,
					struct result_source *out);
