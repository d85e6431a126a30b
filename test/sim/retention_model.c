#include "retention_model.h"

#include <assert.h>

#define HOUR_S 3600.0
#define WEEK_S (7 * 24 * HOUR_S)
/* A new director may take this long to serve, and to make up for the time that was not stored. */
#define INTERRUPTION_S    90.0
#define INTERRUPTIONS_MAX 4096

struct term {
	double begins_at, length_s; /* the length is 0 if there is none */
};

struct interruption {
	double from, to;
};

struct model_job {
	int owner;
	bool replicate;
	int input;
	bool takes_all_files;

	bool is_running, has_saved; /* only with a checkpoint */
	bool has_ended;
	enum model_outcome outcome;
	struct term term;
	bool is_confirmed, is_deleted, is_lost;
};

static struct model_job jobs[MODEL_JOBS_MAX];
static int job_count;
static double keep_s;
static struct interruption interruptions[INTERRUPTIONS_MAX];
static int interruption_count;

void model_reset(double output_keep_s)
{
	job_count = interruption_count = 0;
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

void model_interrupt(double from, double to)
{
	assert(interruption_count < INTERRUPTIONS_MAX);
	interruptions[interruption_count++] = (struct interruption){from, to};
}

/* Negative once the term has ended, if each interruption has cost `cost_s` more than it lasted. */
static double time_left_s(struct term term, double now, double cost_s)
{
	double left_s = term.length_s - (now - term.begins_at);

	for (int i = 0; i < interruption_count; i++)
		if (interruptions[i].to >= term.begins_at)
			left_s += interruptions[i].to - interruptions[i].from + cost_s;
	return left_s;
}

void model_read(int job, int user, enum model_read read, double now)
{
	struct model_job *it = &jobs[job];

	if (user != it->owner)
		return;
	if (read == MODEL_READ_SENT &&
	    (!model_has_term(job) || time_left_s(it->term, now, 0) > HOUR_S))
		it->term = (struct term){now, HOUR_S};
	else if (!model_has_term(job))
		it->term = (struct term){now, WEEK_S};
}

bool model_has_term(int job)
{
	return jobs[job].term.length_s > 0;
}

void model_end(int job, enum model_outcome outcome, double now)
{
	struct model_job *ended = &jobs[job];

	ended->has_ended = true;
	ended->outcome = outcome;
	ended->term = (struct term){now, keep_s};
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

bool model_is_input(int job)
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
	if (model_is_input(job))
		return MODEL_NEEDED;
	const bool is_in_time =
		!it->is_deleted && (!model_has_term(job) || time_left_s(it->term, now, 0) > 0);
	const bool may_be_in_time =
		!it->is_deleted && time_left_s(it->term, now, INTERRUPTION_S) > 0;

	if (is_in_time && !it->is_confirmed)
		return MODEL_NEEDED;
	if (has_failed_dependent(job) || (may_be_in_time && !is_in_time))
		return MODEL_UNKNOWN;
	return is_in_time && it->replicate ? MODEL_COPIED : MODEL_CACHE;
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
