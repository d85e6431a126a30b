/* Decides which directories are cached, and finds a job's. */
#include "sched/director/control/results/job_directories.h"

#include "sched/director/control/context.h"
#include "sched/director/control/results/file_need.h"
#include "sched/director/control/role/schema_upgrade.h"
#include "sched/director/control/txn.h"

/* Only so many elements of an array keep their directories: the first that fail. */
#define ARRAY_DIRECTORIES_MAX 10u

static bool has_many_failed_siblings(const struct director *d, const struct job *job)
{
	const struct job_entry *entry = job_index_find(&d->jobs, job->id);
	const struct array_state *array = entry ? job_index_parent_array(&d->jobs, entry) : NULL;

	return array &&
	       array->ended[ELEMENT_FAILED].count + array->progress.failed >= ARRAY_DIRECTORIES_MAX;
}

/* Of several steps or tasks, none can tell that the job has missed a path. */
bool job_directories_may_keep(const struct director *d, const struct job *job)
{
	if (job->spec.exec_options.files.download.len == 0 || job->spec.directory[0] != '\0')
		return false;
	if (job_spec_step_count(&job->spec) > 1 || schema_upgrade_committed(d) < SCHEMA_DIRECTORIES)
		return false;
	return !job_spec_is_exec(&job->spec) && !has_many_failed_siblings(d, job);
}

/* The supervisor has decided by the same gaps. It keeps nothing beside a checkpoint. */
void job_directories_record_report(const struct director *d, struct job *job,
				   const struct attempt_report *report)
{
	if (report->gaps.missing.len == 0 && report->gaps.unwritten.len == 0)
		return;
	if (report->unpacked_directory.len > 0 || job->checkpoint.attempt == report->attempt.number)
		return;
	if (job_state_is_ended(job->state) && job_directories_may_keep(d, job))
		job->results.directory_attempt = report->attempt.number;
}

static bool is_cached(const struct job *job)
{
	return job->results.directory_attempt != 0 &&
	       job->results.directory_attempt == job->attempt && !id_is_none(job->worker);
}

bool job_directories_is_wanted(const struct director *d, const struct job *job, uint32_t attempt)
{
	if (job->attempt != attempt)
		return false;
	if (job_state_is_assigned(job->state))
		return true; /* its report is on the way */
	return job_directories_find(d, job, &(struct result_source){0}) != DIRECTORY_NONE;
}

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
	if (unpacked_files_count(&job->results.unpacked) == 0 && !is_cached(job) &&
	    !has_shared_workdir(job))
		return DIRECTORY_NONE;
	const struct job_entry *entry = job_index_find(&d->jobs, job->id);

	if (schema_upgrade_committed(d) < SCHEMA_DIRECTORIES)
		return DIRECTORY_NONE;
	if (!entry || !entry->ended || results_fate(d, entry) == RESULTS_DELETED)
		return DIRECTORY_NONE;
	*out = (struct result_source){.attempt = {job->id, 0, job->attempt}, .worker = job->worker};
	if (is_cached(job))
		return DIRECTORY_KEPT;
	const enum job_directory unpacked =
		file_is_needed(d, entry, FILE_UNPACKED) ? find_unpacked(job, out) : DIRECTORY_NONE;

	if (unpacked != DIRECTORY_NONE)
		return unpacked;
	if (!has_shared_workdir(job))
		return DIRECTORY_NONE;
	out->attempt = (struct attempt){job->id, STEP_OF_SHARED_WORKDIR, job->workdir_attempt};
	out->worker = job->workdir_worker;
	return DIRECTORY_KEPT;
}
