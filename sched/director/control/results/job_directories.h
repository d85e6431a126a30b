/* The directories that ended jobs leave on their workers, for packing jobs (rpc/job_pack.c).
 * One whose files could not be packed is needed (file_need.h). Any other that steps share stays while
 * the job can be retried (sched/worker/workdir_table.h). One whose attempt has missed a path is cache,
 * unless the job succeeds. Its worker evicts it without telling the director, so the record only says
 * that it may exist. */
#pragma once

#include "sched/director/model/job_index.h"
#include "sched/shared/api/files.h"

/* As the step of an attempt: its number is the run of a shared workdir. */
#define STEP_OF_SHARED_WORKDIR STEPS_MAX

struct director;

/* Whether an attempt of the step is to keep its directory if it misses a path. */
bool job_directories_may_keep(const struct director *d, const struct job *job, uint32_t step);
/* Call once the report has been applied to `job`. For a task, the order does not matter. */
void job_directories_record_report(const struct director *d, struct job *job,
				   const struct attempt_report *report);
/* For a worker's question about a directory that it has cached. */
bool job_directories_is_wanted(const struct director *d, struct attempt attempt);
/* Where the step has last run, whether or not that remains. The worker is id_none if it has not run. */
struct result_source job_directories_of_step(const struct job *job, uint32_t step);
/* The one in which `step` has run. Returns false unless it may remain. */
bool job_directories_find_step(const struct director *d, const struct job *job, uint32_t step,
			       struct result_source *out);
/* What a packing job could get from the job's directories. */
enum job_directory job_directories_find(const struct director *d, const struct job *job);
/* For `job show`: append to `text` where a directory that is only cache may be. */
void job_directories_describe(const struct director *d, const struct job *job, char *text,
			      size_t size);
