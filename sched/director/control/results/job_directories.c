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

enum job_directory job_directories_find(const struct director *d, const struct job *job,
					struct result_source *out)
{
	if (unpacked_files_count(&job->results.unpacked) == 0)
		return DIRECTORY_NONE;
	const struct job_entry *entry = job_index_find(&d->jobs, job->id);

	if (schema_upgrade_committed(d) < SCHEMA_DIRECTORIES)
		return DIRECTORY_NONE;
	if (!entry || !entry->ended || results_fate(d, entry) == RESULTS_DELETED)
		return DIRECTORY_NONE;
	*out = (struct result_source){.attempt = {job->id, 0, job->attempt}, .worker = job->worker};
	return file_is_needed(d, entry, FILE_UNPACKED) ? find_unpacked(job, out) : DIRECTORY_NONE;
}
