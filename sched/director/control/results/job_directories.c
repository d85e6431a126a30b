/* Decides which directories are cached, and finds a job's. */
#include "sched/director/control/results/job_directories.h"

#include "core/base/text.h"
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

static struct result_source shared_workdir(const struct job *job)
{
	return (struct result_source){
		.attempt = {job->id, STEP_OF_SHARED_WORKDIR, job->workdir_attempt},
		.worker = job->workdir_worker};
}

static bool has_run_in_shared_workdir(const struct job *job, uint32_t step)
{
	const struct step_result result = step_results_at(job->step_results, step);

	return job->spec.directory[0] == '\0' && job->workdir_attempt != 0 &&
	       result.attempt >= job->workdir_attempt &&
	       id_equal(result.worker, job->workdir_worker);
}

static bool has_unpacked_in_shared_workdir(const struct job *job)
{
	for (uint32_t i = 0; i < job_spec_step_count(&job->spec); i++)
		if (unpacked_files_include(&job->results.unpacked, i) &&
		    has_run_in_shared_workdir(job, i))
			return true;
	return false;
}

/* A step that packs the shared workdir saves what the earlier ones could not. The worker has the same
 * rule (sched/worker/needed_results.c). */
static void forget_packed_steps(struct job *job, uint32_t step)
{
	const struct step_result packed = step_results_at(job->step_results, step);

	if (!has_run_in_shared_workdir(job, step))
		return;
	for (uint32_t i = 0; i < job_spec_step_count(&job->spec); i++) {
		const struct step_result other = step_results_at(job->step_results, i);
		const bool has_started_over =
			id_is_none(other.worker) && !job_step_has_own_placement(job, i);

		if (has_started_over ||
		    (has_run_in_shared_workdir(job, i) && other.ended_us <= packed.ended_us))
			unpacked_files_remove(&job->results.unpacked, i);
	}
}

/* The supervisor has decided by the same gaps. It keeps nothing beside a checkpoint. */
void job_directories_record_report(const struct director *d, struct job *job,
				   const struct attempt_report *report)
{
	if (unpacked_files_count(&job->results.unpacked) > 0 && report->results_bytes > 0)
		forget_packed_steps(job, report->attempt.step);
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

/* For a job with several steps. */
static struct result_source directory_of_step(const struct job *job, uint32_t step)
{
	const struct step_result result = step_results_at(job->step_results, step);

	if (has_run_in_shared_workdir(job, step))
		return shared_workdir(job);
	return (struct result_source){.attempt = {job->id, step, result.attempt},
				      .worker = result.worker};
}

/* Returns how many directories have unpacked files of the steps, and sets `last` to one of them. */
static uint32_t count_unpacked(const struct job *job, struct result_source *last)
{
	uint32_t private_count = 0;
	bool has_shared = false;

	for (uint32_t i = 0; i < job_spec_step_count(&job->spec); i++) {
		if (!unpacked_files_include(&job->results.unpacked, i) ||
		    id_is_none(step_results_at(job->step_results, i).worker))
			continue;
		*last = directory_of_step(job, i);
		if (last->attempt.step == STEP_OF_SHARED_WORKDIR)
			has_shared = true;
		else
			private_count++;
	}
	return private_count + has_shared;
}

static enum job_directory find_unpacked(const struct job *job, struct result_source *out)
{
	/* The directory may lack the results of attempts before a checkpoint. */
	if (job_spec_step_count(&job->spec) == 1)
		return job->checkpoint.attempt == 0 ? DIRECTORY_UNPACKED : DIRECTORY_KEPT;
	return count_unpacked(job, out) > 0 ? DIRECTORY_KEPT : DIRECTORY_NONE;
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
	*out = shared_workdir(job);
	return DIRECTORY_KEPT;
}

bool job_directories_are_several(const struct director *d, const struct job *job)
{
	const struct job_entry *entry = job_index_find(&d->jobs, job->id);

	return entry && file_is_needed(d, entry, FILE_UNPACKED) &&
	       count_unpacked(job, &(struct result_source){0}) > 1;
}

bool job_directories_find_step(const struct director *d, const struct job *job, uint32_t step,
			       struct result_source *out)
{
	if (job_directories_find(d, job, out) == DIRECTORY_NONE)
		return false;
	if (job_spec_step_count(&job->spec) == 1)
		return true;
	*out = directory_of_step(job, step);
	if (!has_run_in_shared_workdir(job, step))
		return unpacked_files_include(&job->results.unpacked, step);
	return has_shared_workdir(job) || has_unpacked_in_shared_workdir(job);
}

void job_directories_describe(const struct director *d, const struct job *job, char *text,
			      size_t size)
{
	const struct job_entry *entry = job_index_find(&d->jobs, job->id);
	struct result_source source;
	char name[NAME_MAX_LEN + 1];

	if (!entry || job->spec.exec_options.files.download.len == 0 ||
	    file_is_needed(d, entry, FILE_UNPACKED))
		return;
	if (job_directories_find(d, job, &source) == DIRECTORY_NONE ||
	    worker_table_is_removed(&d->workers, source.worker))
		return;
	worker_entry_name(worker_table_find(&d->workers, source.worker), name);
	text_append(text, size,
		    "%sits directory may still be cached on %s, for: witan job fetch ID PATH",
		    text[0] ? "; " : "", name);
}
