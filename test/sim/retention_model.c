#include "retention_model.h"

#include <assert.h>

struct model_job {
	int owner;
	bool replicate;
	int input;
	bool takes_all_files;

	bool is_running, has_saved; /* only with a checkpoint */
	bool has_ended;
	enum model_outcome outcome;
	double ended_at;
	bool is_confirmed, is_deleted, is_lost;
};

static struct model_job jobs[MODEL_JOBS_MAX];
static int job_count;
static double keep_s;

void model_reset(double output_keep_s)
{
	job_count = 0;
	keep_s = output_keep_s;
}

int model_submit(int owner, bool replicate, int input, bool takes_all_files)
{
	assert(job_count < MODEL_JOBS_MAX && input < job_count);
	jobs[job_count] = (struct model_job){.owner = owner,
					     .replicate = replicate,
					     .input = input,
					     .takes_all_files = takes_all_files};
	return job_count++;
}

void model_download(int job, int user, bool is_complete)
{
	if (is_complete && user == jobs[job].owner)
		jobs[job].is_confirmed = true;
}

void model_end(int job, enum model_outcome outcome, double now)
{
	struct model_job *ended = &jobs[job];

	ended->has_ended = true;
	ended->outcome = outcome;
	ended->ended_at = now;
	if (ended->input != MODEL_NO_INPUT && outcome == MODEL_SUCCEEDED)
		model_download(ended->input, ended->owner, ended->takes_all_files);
}

void model_retry(int job)
{
	jobs[job].has_ended = jobs[job].is_confirmed = jobs[job].is_deleted = false;
	jobs[job].is_lost = false;
}

void model_delete(int job)
{
	jobs[job].is_deleted = true;
}

void model_lose(int job)
{
	jobs[job].is_lost = true;
}

bool model_is_needed(int job)
{
	for (int other = job + 1; other < job_count; other++)
		if (jobs[other].input == job && !jobs[other].has_ended)
			return true;
	return false;
}

/* Its user can retry it for as long as it is listed, which the model does not know. */
static bool has_failed_dependent(int job)
{
	for (int other = job + 1; other < job_count; other++)
		if (jobs[other].input == job && jobs[other].outcome == MODEL_FAILED)
			return true;
	return false;
}

enum model_verdict model_verdict(int job, double now)
{
	const struct model_job *it = &jobs[job];

	if (!it->has_ended)
		return MODEL_NOT_ENDED;
	if (it->is_lost)
		return MODEL_UNKNOWN;
	if (model_is_needed(job))
		return MODEL_ALIVE;
	const bool is_in_time = now < it->ended_at + keep_s && !it->is_deleted;

	if (is_in_time && !it->is_confirmed)
		return MODEL_ALIVE;
	if (has_failed_dependent(job))
		return MODEL_UNKNOWN;
	return is_in_time && it->replicate ? MODEL_COPIED : MODEL_FREED;
}

void model_start(int job)
{
	jobs[job].is_running = true;
}

void model_save(int job)
{
	jobs[job].has_saved = true;
	jobs[job].is_lost = false;
	model_wait(job);
}

void model_wait(int job)
{
	jobs[job].is_running = false;
}

enum model_interim model_interim_verdict(int job)
{
	const struct model_job *it = &jobs[job];

	if (it->has_ended || !it->has_saved || it->is_lost)
		return MODEL_INTERIM_NONE;
	return it->is_running ? MODEL_INTERIM_EVICTABLE : MODEL_INTERIM_KEPT;
}
