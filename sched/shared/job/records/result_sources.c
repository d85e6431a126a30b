/* Lists the attempts that hold a job's result files. */
#include "sched/shared/job/records/result_sources.h"

#include "core/base/minmax.h"
#include "sched/shared/job/records/attempt_history.h"

/* The attempt of each step in the job's last block that was lost, and so left no step result. */
struct lost_attempts {
	struct past_attempt history[ATTEMPT_HISTORY_MAX];
	const struct past_attempt *of_step[STEPS_MAX];
};

enum step_filter { ANY_STEP, STEP_THAT_SAVED };

static void find_lost(const struct job *job, struct lost_attempts *lost)
{
	const uint32_t count = attempt_history_list(job->history, lost->history);
	const uint32_t block_end = job_spec_block_end(&job->spec, job->step);
	struct id shared_worker = id_none; /* the job itself forgets it when the worker is lost */

	for (uint32_t i = 0; i < count; i++)
		if (lost->history[i].step < block_end &&
		    !job_step_has_own_placement(job, lost->history[i].step))
			shared_worker = lost->history[i].worker;
	for (const struct past_attempt *past = lost->history; past < lost->history + count;
	     past++) {
		if (past->step < job->step || past->step >= block_end)
			continue;
		if ((past->number < job->workdir_attempt ||
		     !id_equal(past->worker, shared_worker)) &&
		    !job_step_has_own_placement(job, past->step))
			continue; /* the job has since started over in a new directory */
		const bool has_result =
			step_results_at(job->step_results, past->step).attempt >= past->number;

		lost->of_step[past->step] =
			past->cause == ATTEMPT_LOST && !has_result ? past : NULL;
	}
}

static bool has_shared_result(const struct job *job, uint32_t step,
			      const struct lost_attempts *lost, enum step_filter filter)
{
	const struct step_result result = step_results_at(job->step_results, step);

	return !id_is_none(result.worker) && !lost->of_step[step] &&
	       !(filter == STEP_THAT_SAVED && result.saved_nothing) &&
	       !job_step_has_own_placement(job, step);
}

static uint32_t newest_shared_attempt(const struct job *job, uint32_t count,
				      const struct lost_attempts *lost, enum step_filter filter)
{
	uint32_t newest = 0;

	for (uint32_t i = 0; i < count; i++)
		if (has_shared_result(job, i, lost, filter))
			newest = (uint32_t)max_u64(newest,
						   step_results_at(job->step_results, i).attempt);
	return newest;
}

/* Every step saves the results, so of those that share a directory only the last to end counts.
 * The worker's times order only the attempts that ran together: it keeps those in order across a
 * clock step, but may have forgotten one that ended earlier. */
static uint32_t last_shared_step(const struct job *job, uint32_t count,
				 const struct lost_attempts *lost, enum step_filter filter)
{
	const uint32_t newest = newest_shared_attempt(job, count, lost, filter);
	uint32_t last = count, block_end = 0;
	uint64_t ended_us = 0;

	for (uint32_t i = 0; i < count; i++) {
		const struct step_result result = step_results_at(job->step_results, i);
		const bool ended_before_newest =
			result.last_attempt > 0 && result.last_attempt < newest;

		if (!has_shared_result(job, i, lost, filter) || ended_before_newest ||
		    (i < block_end && result.ended_us < ended_us))
			continue;
		last = i;
		ended_us = result.ended_us;
		block_end = job_spec_block_end(&job->spec, i);
	}
	return last;
}

static struct result_source source_of(const struct job *job, const struct past_attempt *past)
{
	const bool has_saved = past->number == job->checkpoint.results_attempt;

	return (struct result_source){.attempt = {job->id, past->step, past->number},
				      .worker = past->worker,
				      .index = job->array_index,
				      .was_lost = past->cause == ATTEMPT_LOST && !has_saved};
}

static uint32_t list_steps(const struct job *job, uint32_t count, struct result_source *out)
{
	struct lost_attempts lost = {0};
	uint32_t found = 0;

	if (!job_succeeded(job))
		find_lost(job, &lost);
	const uint32_t last = last_shared_step(job, count, &lost, ANY_STEP);

	/* If that step saved nothing, it is listed as missing, beside the last one that did. */
	const uint32_t last_saved = step_results_at(job->step_results, last).saved_nothing
					    ? last_shared_step(job, count, &lost, STEP_THAT_SAVED)
					    : last;

	for (uint32_t i = 0; i < count; i++) {
		const struct step_result result = step_results_at(job->step_results, i);

		if (lost.of_step[i])
			continue;
		if (i == last || i == last_saved ||
		    (!id_is_none(result.worker) && job_step_has_own_placement(job, i)))
			out[found++] =
				(struct result_source){.attempt = {job->id, i, result.attempt},
						       .worker = result.worker,
						       .succeeded = result.state == STEP_SUCCEEDED,
						       .index = job->array_index};
	}
	/* Without these, the other files would pass for complete. If they saved any, that was last. */
	for (uint32_t i = 0; i < ATTEMPT_HISTORY_MAX; i++) {
		const struct past_attempt *past = &lost.history[i];

		if (past->step < count && lost.of_step[past->step] == past)
			out[found++] = source_of(job, past);
	}
	return found;
}

/* A job that ends while it waits to run again has no worker, but keeps what its last attempt saved. */
static struct id worker_of_last_attempt(const struct job *job)
{
	/* Older records do not say whether results were saved with a checkpoint. */
	const bool may_have_saved = job->results.keep_s == 0 &&
				    job->checkpoint.attempt == job->attempt &&
				    job->spec.exec_options.files.download.len > 0;
	/* The size is unknown if the attempt was lost, and its worker has returned. */
	const bool has_saved =
		job->results.bytes > 0 || (job->checkpoint.results_attempt == job->attempt &&
					   !job->checkpoint.has_no_results);
	struct past_attempt last;

	if (!id_is_none(job->worker) || !job_state_is_ended(job->state) ||
	    (!has_saved && !may_have_saved))
		return job->worker;
	return attempt_history_find(job->history, job->attempt, &last) ? last.worker : id_none;
}

static bool has_run(const struct past_attempt *past)
{
	return past->ended_us > past->started_us;
}

/* Giving up a checkpoint clears its attempt, but not `copy`. The results outlive it. */
static bool has_had_checkpoint(const struct job *job)
{
	const struct job_checkpoint *checkpoint = &job->checkpoint;

	return checkpoint->attempt > 0 ||
	       (checkpoint->copy != CHECKPOINT_COPY_OLD && checkpoint->results_attempt > 0);
}

bool result_sources_omit_lost_attempt(const struct job *job)
{
	const struct job_checkpoint *checkpoint = &job->checkpoint;
	struct past_attempt last;

	if (!has_had_checkpoint(job) || checkpoint->has_no_results)
		return false;
	return checkpoint->results_attempt > 0 && checkpoint->results_attempt < job->attempt &&
	       attempt_history_find(job->history, job->attempt, &last) &&
	       last.cause == ATTEMPT_LOST;
}

/* Older records do not say what was saved, and a lost worker may return with an archive. */
static bool last_attempt_may_have_saved(const struct job *job)
{
	struct past_attempt last;

	if (job->results.bytes > 0)
		return true;
	return job->results.keep_s == 0 && !id_is_none(job->worker) &&
	       attempt_history_find(job->history, job->attempt, &last) && has_run(&last) &&
	       !result_sources_omit_lost_attempt(job);
}

/* For a job with a stored checkpoint. If no worker has said, the checkpoint's attempt may have saved. */
static uint32_t last_saving_attempt(const struct job *job)
{
	return job->checkpoint.results_attempt > 0 ? job->checkpoint.results_attempt
						   : job->checkpoint.attempt;
}

/* An earlier attempt whose results stand in for the last one's. */
static bool find_stand_in(const struct job *job, struct past_attempt *out)
{
	if (!has_had_checkpoint(job) || last_saving_attempt(job) == job->attempt)
		return false;
	if (!job_state_is_ended(job->state) || job_succeeded(job) ||
	    last_attempt_may_have_saved(job))
		return false;
	return attempt_history_find(job->history, last_saving_attempt(job), out);
}

bool result_sources_have_stand_in(const struct job *job)
{
	struct past_attempt stand_in;

	return find_stand_in(job, &stand_in);
}

bool result_sources_find_unsaved(const struct job *job, struct result_source *out)
{
	struct past_attempt history[ATTEMPT_HISTORY_MAX];

	if (!result_sources_have_stand_in(job))
		return false;
	for (uint32_t i = attempt_history_list(job->history, history); i-- > 0;) {
		const struct past_attempt *past = &history[i];

		if (past->number > last_saving_attempt(job) && has_run(past)) {
			*out = source_of(job, past);
			return true;
		}
	}
	return false;
}

bool result_sources_are_interim(const struct job *job)
{
	return !job_state_is_ended(job->state) && has_had_checkpoint(job) &&
	       job->spec.exec_options.files.download.len > 0 && !job->checkpoint.has_no_results;
}

bool result_sources_await_attempt(const struct job *job)
{
	return result_sources_are_interim(job) && !job_state_is_assigned(job->state);
}

static uint32_t list_interim(const struct job *job, struct result_source *out)
{
	struct past_attempt past;

	if (!attempt_history_find(job->history, last_saving_attempt(job), &past))
		return 0;
	*out = source_of(job, &past);
	return 1;
}

uint32_t result_sources_list(const struct job *job, struct result_source out[STEPS_MAX])
{
	const uint32_t count = job_spec_step_count(&job->spec);
	struct past_attempt stand_in;

	if (count > 1)
		return list_steps(job, count, out);
	if (result_sources_are_interim(job))
		return list_interim(job, out);
	if (find_stand_in(job, &stand_in)) {
		out[0] = source_of(job, &stand_in);
		return 1;
	}
	const struct id worker = worker_of_last_attempt(job);

	if (id_is_none(worker))
		return 0;
	out[0] = (struct result_source){.attempt = {job->id, 0, job->attempt},
					.worker = worker,
					.succeeded = job_succeeded(job),
					.index = job->array_index};
	return 1;
}

/* The worker that saved the attempt's archive, or id_none if that is not listed. */
static struct id find_worker(const struct job *job, struct attempt attempt)
{
	struct result_source sources[STEPS_MAX];

	for (uint32_t i = result_sources_list(job, sources); i-- > 0;)
		if (attempt_equal(sources[i].attempt, attempt))
			return sources[i].worker;
	return id_none;
}

bool result_sources_is_kept(const struct job *job, const struct result_source *source)
{
	const struct step_result result = step_results_at(job->step_results, source->attempt.step);

	return source->was_lost || !(result.saved_nothing || result.archive_is_cache);
}

bool result_sources_include(const struct job *job, struct attempt attempt, struct id worker)
{
	return !id_is_none(worker) && id_equal(find_worker(job, attempt), worker);
}

bool result_sources_may_include(const struct job *job, struct attempt attempt)
{
	if (job_state_is_ended(job->state))
		return !id_is_none(find_worker(job, attempt));
	if (has_had_checkpoint(job))
		return result_sources_are_interim(job) &&
		       attempt.number == last_saving_attempt(job);
	/* A retry does not repeat the steps that have succeeded. */
	const struct step_result result = step_results_at(job->step_results, attempt.step);

	return result.state == STEP_SUCCEEDED && result.attempt == attempt.number;
}
