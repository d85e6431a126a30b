/* Decides which directories are cached, and finds a job's. */
#include "sched/director/control/results/job_directories.h"

#include "core/base/text.h"
#include "sched/director/control/context.h"
#include "sched/director/control/results/file_need.h"
#include "sched/director/control/role/schema_upgrade.h"
#include "sched/director/control/txn.h"
#include "sched/shared/job/launch.h"

/* Only so many elements of an array keep their directories: the first that fail. */
#define ARRAY_DIRECTORIES_MAX 10u

static bool has_many_failed_siblings(const struct director *d, const struct job *job)
{
	const struct job_entry *entry = job_index_find(&d->jobs, job->id);
	const struct array_state *array = entry ? job_index_parent_array(&d->jobs, entry) : NULL;

	return array &&
	       array->ended[ELEMENT_FAILED].count + array->progress.failed >= ARRAY_DIRECTORIES_MAX;
}

static bool has_private_workdir(const struct job *job, uint32_t step)
{
	return !job_has_shared_workdir(job) || job_step_has_own_placement(job, step);
}

/* A step or task cannot tell whether another writes the path, so it keeps its directory in any case. */
bool job_directories_may_keep(const struct director *d, const struct job *job, uint32_t step)
{
	if (job->spec.exec_options.files.download.len == 0 || job->spec.directory[0] != '\0')
		return false;
	if (!has_private_workdir(job, step) || schema_upgrade_committed(d) < SCHEMA_DIRECTORIES)
		return false;
	return !launch_is_packing_job(&job->spec) && !has_many_failed_siblings(d, job);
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
	       !has_private_workdir(job, step) && result.attempt >= job->workdir_attempt &&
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
	if (!output_gaps_have_path(report->gaps) || !has_private_workdir(job, report->attempt.step))
		return;
	if (report->unpacked_directory.len > 0 || job->checkpoint.attempt == report->attempt.number)
		return;
	job->results.directory_attempt =
		job_directories_may_keep(d, job, report->attempt.step) ? report->attempt.number : 0;
}

/* --- Finding --- */

struct result_source job_directories_of_step(const struct job *job, uint32_t step)
{
	if (!job_has_shared_workdir(job))
		return (struct result_source){.attempt = {job->id, 0, job->attempt},
					      .worker = job->worker};
	if (has_run_in_shared_workdir(job, step))
		return shared_workdir(job);
	const struct step_result result = step_results_at(job->step_results, step);

	return (struct result_source){.attempt = {job->id, step, result.attempt},
				      .worker = result.worker};
}

static bool is_cached(const struct job *job, uint32_t step)
{
	if (job->results.directory_attempt == 0 || job_succeeded(job))
		return false;
	if (!job_has_shared_workdir(job))
		return job->results.directory_attempt == job->attempt && !id_is_none(job->worker);
	return job_step_has_own_placement(job, step) &&
	       step_results_at(job->step_results, step).has_missed_path;
}

bool job_directories_is_wanted(const struct director *d, struct attempt attempt)
{
	const struct job_entry *entry = job_index_find(&d->jobs, attempt.job);
	struct job job;

	if (!entry)
		return false;
	const struct job_entry *step = job_index_find_step(&d->jobs, attempt);

	if (attempt_equal(job_entry_attempt(step), attempt) && job_state_is_assigned(step->state))
		return true; /* its report is on the way */
	if (!job_entry_is_committed(entry) || txn_read_job(d, entry, &job) != OK)
		return true;
	if (entry->ended && results_fate(d, entry) == RESULTS_DELETED)
		return false;
	return attempt.step < job_spec_step_count(&job.spec) && is_cached(&job, attempt.step) &&
	       attempt_equal(job_directories_of_step(&job, attempt.step).attempt, attempt);
}

/* It stays for `job retry`, until the job is archived or cancelled. */
static bool keeps_shared_workdir(const struct job *job)
{
	if (job->state != JOB_FAILED && job->state != JOB_ABORTED)
		return false;
	return job->spec.directory[0] == '\0' && job->workdir_attempt != 0 &&
	       job_workdir_exists(job);
}

/* NULL if the job cannot have left a directory. */
static const struct job_entry *find_entry(const struct director *d, const struct job *job)
{
	if (unpacked_files_count(&job->results.unpacked) == 0 &&
	    job->results.directory_attempt == 0 && !keeps_shared_workdir(job))
		return NULL;
	const struct job_entry *entry = job_index_find(&d->jobs, job->id);

	if (!entry || !entry->ended || results_fate(d, entry) == RESULTS_DELETED)
		return NULL;
	return schema_upgrade_committed(d) >= SCHEMA_DIRECTORIES ? entry : NULL;
}

bool job_directories_find_step(const struct director *d, const struct job *job, uint32_t step,
			       struct result_source *out)
{
	const struct job_entry *entry = find_entry(d, job);

	if (!entry)
		return false;
	const bool has_unpacked = file_is_needed(d, entry, FILE_UNPACKED);

	*out = job_directories_of_step(job, step);
	if (id_is_none(out->worker))
		return false;
	if (out->attempt.step == STEP_OF_SHARED_WORKDIR)
		return keeps_shared_workdir(job) ||
		       (has_unpacked && has_unpacked_in_shared_workdir(job));
	return is_cached(job, step) ||
	       (has_unpacked && unpacked_files_include(&job->results.unpacked, step));
}

/* Sets the attempt and the worker of each directory, in the order of the steps. Returns their number.
 * It leaves out those on removed workers. */
static uint32_t list_directories(const struct director *d, const struct job *job,
				 struct result_source out[STEPS_MAX])
{
	bool has_shared = false;
	uint32_t count = 0;

	if (!find_entry(d, job))
		return 0;
	for (uint32_t step = 0; step < job_spec_step_count(&job->spec); step++) {
		const bool is_shared = has_run_in_shared_workdir(job, step);

		if ((is_shared && has_shared) ||
		    !job_directories_find_step(d, job, step, &out[count]))
			continue;
		if (worker_table_is_removed(&d->workers, out[count].worker))
			continue;
		has_shared = has_shared || is_shared;
		count++;
	}
	return count;
}

enum job_directory job_directories_find(const struct director *d, const struct job *job)
{
	struct result_source sources[STEPS_MAX];

	if (list_directories(d, job, sources) == 0)
		return DIRECTORY_NONE;
	/* Otherwise the directory may lack the results of other steps or earlier attempts. */
	const bool has_all_results = !job_has_shared_workdir(job) && job->checkpoint.attempt == 0;

	return has_all_results && !is_cached(job, 0) ? DIRECTORY_UNPACKED : DIRECTORY_KEPT;
}

void job_directories_describe(const struct director *d, const struct job *job, char *text,
			      size_t size)
{
	const struct job_entry *entry = find_entry(d, job);
	const struct worker_entry *first = NULL;
	struct result_source sources[STEPS_MAX];
	char name[NAME_MAX_LEN + 1];
	bool has_other_workers = false;

	if (!entry || job->spec.exec_options.files.download.len == 0 ||
	    file_is_needed(d, entry, FILE_UNPACKED))
		return;
	const uint32_t count = list_directories(d, job, sources);

	for (uint32_t i = 0; i < count; i++) {
		if (!first)
			first = worker_table_find(&d->workers, sources[i].worker);
		else if (!id_equal(first->id, sources[i].worker))
			has_other_workers = true;
	}
	if (!first)
		return;
	text_append(text, size,
		    "%sits %s may still be cached on %s%s, for: witan job fetch ID PATH",
		    text[0] ? "; " : "", count > 1 ? "directories" : "directory",
		    worker_entry_name(first, name), has_other_workers ? " and other workers" : "");
}
