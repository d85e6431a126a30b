/* The directories that ended jobs leave on their workers, for packing jobs (rpc/job_pack.c).
 * One whose files could not be packed is needed (file_need.h). Any other that steps share stays while
 * the job can be retried (sched/worker/workdir_table.h). One whose job has missed a path is cache:
 * its worker evicts it without telling the director, so the record only says that it may exist. */
#pragma once

#include "sched/api/files.h"
#include "sched/director/model/job_index.h"

/* As the step of an attempt: its number is the run of a shared workdir. */
#define STEP_OF_SHARED_WORKDIR STEPS_MAX

struct director;

/* Whether the attempt that is being assigned is to keep its directory if it misses a path. */
bool job_directories_may_keep(const struct director *d, const struct job *job);
/* Call once the report has been applied to `job`. */
void job_directories_record_report(const struct director *d, struct job *job,
				   const struct attempt_report *report);
/* For the worker's question about the directory that it has cached for a job with one step. */
bool job_directories_is_wanted(const struct director *d, const struct job *job, uint32_t attempt);
/* Sets the attempt and the worker of `out`, unless the job has left no directory. */
enum job_directory job_directories_find(const struct director *d, const struct job *job,
					struct result_source *out);
/* Whether the files of its steps stay unpacked in several directories, so that a fetch must choose. */
bool job_directories_are_several(const struct director *d, const struct job *job);
/* As job_directories_find(), for the directory in which `step` has run. */
bool job_directories_find_step(const struct director *d, const struct job *job, uint32_t step,
			       struct result_source *out);
/* For `job show`: append to `text` where a directory that is only cache may be. */
void job_directories_describe(const struct director *d, const struct job *job, char *text,
			      size_t size);
