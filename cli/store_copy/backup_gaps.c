/* There is no director to ask, so this follows sched/director/control/results/file_need.h from the records
 * alone. Where they leave a doubt, it names the file. */
#include "cli/store_copy/backup_gaps.h"

#include "sched/shared/job/records/codec.h"
#include "sched/shared/job/records/output_sources.h"
#include "sched/shared/job/records/result_copy.h"
#include "sched/shared/job/records/running_time_record.h"

struct backup {
	const struct backup_files *files;
	const struct kv *map;
	uint64_t running_time_us; /* 0 if it is not stored */
};

/* --- What is needed. `array` is all zeros for a job that is no element. --- */

static bool has_term_ended(const struct backup *b, uint64_t until_us)
{
	return until_us != 0 && b->running_time_us > until_us;
}

static bool is_deleted(const struct job *job, const struct job_results *array)
{
	if (job->results.deleted_us > 0)
		return true;
	return job_state_is_ended(job->state) && job->ended_us <= array->deleted_us;
}

static bool has_unfetched_results(const struct backup *b, const struct job *job,
				  const struct job_results *array)
{
	if (job->results.bytes == 0 && !result_sources_have_stand_in(job) &&
	    !result_sources_await_attempt(job))
		return false;
	if (!job_state_is_ended(job->state))
		return true;
	if (is_deleted(job, array) || job->results.confirmed_us > 0 ||
	    job->ended_us <= array->confirmed_us)
		return false;
	return !has_term_ended(b, job->results.until_us) && !has_term_ended(b, array->until_us);
}

/* No download confirms them, and no scheduler has a copy. */
static bool has_unpacked_results(const struct job *job, const struct job_results *array)
{
	return unpacked_files_count(&job->results.unpacked) > 0 && !is_deleted(job, array);
}

static bool has_unread_output(const struct backup *b, const struct job *job,
			      const struct job_results *array)
{
	if (job->results.output_bytes == 0)
		return false;
	if (!job_state_is_ended(job->state))
		return true;
	return job->ended_us > array->output_released_us && !is_deleted(job, array) &&
	       !has_term_ended(b, array->output_until_us);
}

static bool has_output_beside_results(const struct backup *b, const struct job *job,
				      const struct job_results *array)
{
	return job_state_is_ended(job->state) && job_spec_step_count(&job->spec) == 1 &&
	       job->out_size + job->err_size > OUTPUT_TAIL_MAX &&
	       has_unfetched_results(b, job, array);
}

/* --- What is left out --- */

static bool omits_any(const struct backup *b, const struct result_source *sources, uint32_t count)
{
	struct result_copy copy;

	for (uint32_t i = 0; i < count; i++)
		if (!result_copy_find(b->map, sources[i].attempt, &copy) ||
		    !backup_files_include(b->files, &copy.blob))
			return true;
	return false;
}

/* Such as that for a dependent, if it did not fit on a scheduler or is lost. */
static bool has_unstored_copy(const struct backup *b, const struct result_source *sources,
			      uint32_t count)
{
	struct result_copy copy;

	for (uint32_t i = 0; i < count; i++)
		if (result_copy_find(b->map, sources[i].attempt, &copy) && copy.needed &&
		    !result_copy_is_pinned(&copy))
			return true;
	return false;
}

static void print_omitted(const char *part, const struct job *job)
{
	printf("it leaves out the %s of job %.8s\n", part, id_text(job->id).s);
}

static void print_results(const struct backup *b, const struct job *job,
			  const struct job_results *array)
{
	struct result_source sources[STEPS_MAX];
	const uint32_t count = result_sources_list(job, sources);

	if (has_unpacked_results(job, array) ||
	    (has_unfetched_results(b, job, array) && omits_any(b, sources, count)))
		print_omitted("unfetched results", job);
	else if (has_unstored_copy(b, sources, count) && !is_deleted(job, array))
		print_omitted("results", job);
}

static void print_output(const struct backup *b, const struct job *job,
			 const struct job_results *array)
{
	struct result_source sources[STEPS_MAX];

	if ((has_unread_output(b, job, array) || has_output_beside_results(b, job, array)) &&
	    omits_any(b, sources, output_sources_list(job, sources)))
		print_omitted("output", job);
}

static bool omits_for_retry(const struct backup *b, const struct file_reference *reference)
{
	return reference->need == NEED_RETRY && reference->id.size > 0 &&
	       !backup_files_include(b->files, &reference->id);
}

/* A retry continues from the checkpoint, and needs the job's upload for that. */
static void print_checkpoint(const struct backup *b, const struct job *job,
			     const struct file_reference *references)
{
	const struct job_checkpoint *checkpoint = &job->checkpoint;
	const bool is_held = !id_is_none(checkpoint_holder(job));
	const bool has_copy = checkpoint_is_relayed(checkpoint) &&
			      backup_files_include(b->files, &checkpoint->blob);

	if (!is_held && checkpoint->checked_attempt == 0)
		return;
	if ((is_held && !has_copy) || omits_for_retry(b, &references[REFERENCE_CHECKPOINT]))
		print_omitted("latest checkpoint", job);
	if (omits_for_retry(b, &references[REFERENCE_UPLOAD]) ||
	    omits_for_retry(b, &references[REFERENCE_INPUT]))
		print_omitted("upload", job);
}

static void print_unpinned(const struct backup *b, const struct job *job,
			   const struct file_reference *references)
{
	struct job_results of_array = {0};
	struct job array;

	if (job_is_element(job) && job_record_read(b->map, job->array_id, &array))
		of_array = array.results;
	print_results(b, job, &of_array);
	print_output(b, job, &of_array);
	print_checkpoint(b, job, references);
}

static void print_row(const struct backup *b, struct bytes key, struct bytes record)
{
	const struct record_references references = references_in_record(key, record);
	bool is_complete = true;
	struct bytes name;
	struct job job;

	for (uint32_t i = 0; i < REFERENCE_COUNT; i++)
		if (reference_is_pinned(&references.items[i]) &&
		    !backup_files_include(b->files, &references.items[i].id))
			is_complete = false;
	if (!is_complete)
		printf("it lacks files that are needed for %s\n", references_holder_text(key).s);
	if (state_key_kind(key, &name) == STATE_JOB && job_decode(record, &job) == OK &&
	    !job_is_array(&job))
		print_unpinned(b, &job, references.items);
}

void backup_gaps_print(const struct backup_files *files, const struct kv *map)
{
	struct backup backup = {.files = files, .map = map};
	struct running_time_record clock;
	struct bytes key = {0}, record;

	if (kv_get(map, state_key_prefix(STATE_RUNNING_TIME), &record) == OK &&
	    running_time_record_decode(record, &clock) == OK)
		backup.running_time_us = clock.time_us;
	while (kv_next(map, key, &key, &record) == OK)
		print_row(&backup, key, record);
}
