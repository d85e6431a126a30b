/* Finds a job's directory. */
#include "sched/director/control/results/job_directories.h"

#include "sched/director/control/context.h"
#include "sched/director/control/results/file_need.h"
#include "sched/director/control/role/schema_upgrade.h"
#include "sched/director/control/txn.h"

/* Of several steps, the record names the one whose directory was the last to stay. */
static enum job_directory find_unpacked(const struct job *job, struct result_source *out)
{
	const struct unpacked_files *files = &job->results.unpacked;
	const struct step_result result = step_results_at(job->step_results, files->step);

	/* The directory may lack the results of attempts before a checkpoint. */
	if (job_spec_step_count(&job->spec) == 1)
		return job->checkpoint.attempt == 0 ? DIRECTORY_UNPACKED : DIRECTORY_KEPT;
	if (files->directory.len == 0)
		return DIRECTORY_NONE;
	out->attempt = (struct attempt){job->id, files->step, result.attempt};
	out->worker = result.worker;
	return DIRECTORY_KEPT;
}

/* It stays for `job retry`, until the job is archived or cancelled. */
static bool has_shared_workdir(const struct job *job)
{
	if (job->state != JOB_FAILED && job->state != JOB_ABORTED)
		return false;
	return job->spec.directory[0] == '\0' && job->workdir_attempt != 0 &&
	       job_workdir_exists(job);
}

enum job_directory job_directories_find(const struct director *d, const struct job *job,
					struct result_source *out)
{
	if (unpacked_files_count(&job->results.unpacked) == 0 && !has_shared_workdir(job))
		return DIRECTORY_NONE;
	const struct job_entry *entry = job_index_find(&d->jobs, job->id);

	if (schema_upgrade_committed(d) < SCHEMA_DIRECTORIES)
		return DIRECTORY_NONE;
	if (!entry || !entry->ended || results_fate(d, entry) == RESULTS_DELETED)
		return DIRECTORY_NONE;
	*out = (struct result_source){.attempt = {job->id, 0, job->attempt}, .worker = job->worker};
	if (file_is_needed(d, entry, FILE_UNPACKED))
		return find_unpacked(job, out);
	if (!has_shared_workdir(job))
		return DIRECTORY_NONE;
	out->attempt = (struct attempt){job->id, STEP_OF_SHARED_WORKDIR, job->workdir_attempt};
	out->worker = job->workdir_worker;
	return DIRECTORY_KEPT;
}
