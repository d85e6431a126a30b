/* Measures the directories that witan has given to the running jobs. A child process does that, because
 * it can take long, and needs the jobs' user namespace or the launcher. */
#pragma once

#include <sys/types.h>

#include "core/os/tree_usage.h"
#include "sched/shared/proto/exec/owner_cache.h"
#include "sched/worker/keeper/os/disk_sampler.h"

struct children;

struct surveyed_job {
	int32_t leader;
	struct tree_usage usage[JOB_DISK_COUNT];
	/* Its owner's cache, unless an earlier job of the survey has the same; otherwise "". */
	struct owner_cache_name cache;
	struct tree_usage cache_usage[JOB_DISK_COUNT];
};

/* In memory that the child shares. */
struct job_survey {
	pid_t pid;
	bool measures_jobs, is_complete;
	struct disk_sample first_sample;
	struct disk_sample sample; /* at its end */
	uint32_t count;
	struct surveyed_job jobs[];
};

typedef bool cache_filter(const struct children *c, const struct owner_cache_name *cache);

/* Returns NULL on failure. The caller reaps the child. */
struct job_survey *job_survey_start(const struct children *c, bool measures_jobs,
				    cache_filter *wants_cache);
/* Of one cache, which needs no running job. The launcher has it if `is_launched`. */
struct job_survey *job_survey_start_cache(const struct children *c,
					  const struct owner_cache_name *cache, bool is_launched);
bool job_survey_lists_cache(const struct job_survey *survey, const struct owner_cache_name *cache);
void job_survey_close(struct job_survey *survey); /* accepts NULL */
