/* Each attempt saves results and a checkpoint, and fails. Its job then waits for a long backoff, or
 * in the queue, until its user resumes or cancels it. A power cut leaves an attempt that saved nothing.
 * The checks read disks and download files, and never look at the director's records of copies. */
#include "test/sim/retention_interim.h"

#include <inttypes.h>

#include "core/base/must.h"
#include "sched/shared/job/records/attempt_history.h"
#include "sched/shared/proto/exec/spool_path.h"
#include "test/sim/file_checks.h"
#include "test/sim/result_files.h"

#define UNENDED_MAX     6u /* more than the slots */
#define CHECKPOINT_SIZE 2048u
#define UPLOAD_SIZE_MAX (32u << 10)
#define UPLOAD_SIZE_MIN (2u << 10) /* less than any archive */
/* For the copy of a job that runs again to become evictable. */
#define RELEASE_US (60 * SECOND_US)

/* --- Files --- */

void interim_save(struct sim *s, struct host *h, struct attempt attempt)
{
	for (int number = 0; number < history.job_count; number++) {
		struct user_job *job = &history.jobs[number];

		if (!job->has_checkpoint || !id_equal(job->id, attempt.job))
			continue;
		must(attempt.number < 64);
		job->interim.saving_attempts |= UINT64_C(1) << attempt.number;
		files_put(h->files, spool_path(attempt, CHECKPOINT_FILE).s,
			  result_file_of_size(&s->rng, CHECKPOINT_SIZE));
		files_put(h->files, spool_path(attempt, RESULTS_FILE).s,
			  retention_archive(attempt));
	}
}

static bool has_copy(const struct host *scheduler, const struct user_job *job)
{
	return files_have(scheduler->files, blob_id_path(&job->interim.blob).s);
}

static bool is_on_any_disk(struct sim *s, const struct user_job *job)
{
	const struct host *worker = host_of_id(s, job->workers[0]);

	for (uint32_t i = 0; i < SCHEDULERS; i++)
		if (has_copy(&s->host[i], job))
			return true;
	return worker && files_have(worker->files, spool_path(job->interim.saved, RESULTS_FILE).s);
}

/* --- Watching jobs --- */

/* Files count as saved once the end of their attempt is recorded. */
static void watch_saves(struct sim *s, int number, const struct job *record)
{
	struct user_job *job = &history.jobs[number];
	struct interim_files *files = &job->interim;
	struct past_attempt attempts[ATTEMPT_HISTORY_MAX];
	const uint32_t count = attempt_history_list(record->history, attempts);

	for (const struct past_attempt *past = attempts; past < attempts + count; past++) {
		if (past->number <= files->saved.number || past->cause == ATTEMPT_LOST ||
		    !(files->saving_attempts & UINT64_C(1) << past->number))
			continue;
		files->saved = (struct attempt){.job = job->id, .number = past->number};
		files->blob = file_checks_blob_id(retention_archive(files->saved), job->uid);
		files->departure = SEEN_INTERIM_IN_PLACE;
		job->workers[0] = past->worker;
		job->story[0] = '\0';
		model_save(number);
		history_note(s, number, "saved");
	}
}

static void check_files_exist(struct sim *s, int number)
{
	const enum model_interim verdict = model_interim_verdict(number);

	if (verdict == MODEL_INTERIM_NONE || is_on_any_disk(s, &history.jobs[number]))
		return;
	if (verdict == MODEL_INTERIM_KEPT)
		history_fail(s, "the results of a waiting job are kept", number,
			     "no disk has them");
	model_lose(number);
	history_note(s, number, "no disk has its files");
}

void interim_watch_job(struct sim *s, int number)
{
	struct user_job *job = &history.jobs[number];
	struct job record;

	if (!truth_job(s, job->id, &record)) {
		history_fail(s, "the record of an unfinished job stays", number, "no such job");
		return;
	}
	watch_saves(s, number, &record);
	if (record.attempt > job->interim.started_attempt &&
	    record.attempt > job->interim.saved.number) {
		model_start(number);
		history_note(s, number, "started");
	}
	job->interim.started_attempt = record.attempt;
	/* Before model_wait(): the files may have been evicted in the attempt's last moment. */
	check_files_exist(s, number);
	if (job_state_is_assigned(record.state))
		return;
	if (model_interim_verdict(number) == MODEL_INTERIM_EVICTABLE)
		history_note(s, number, "saved nothing");
	model_wait(number);
	if (!job_state_is_ended(record.state))
		return;
	if (model_interim_verdict(number) == MODEL_INTERIM_NONE)
		model_lose(number);
	job->has_ended = true;
	job->ended_us = record.ended_us - WALL_BASE_US;
	model_end(number, record.state == JOB_FAILED ? MODEL_FAILED : MODEL_CANCELLED,
		  (double)job->ended_us / SECOND_US);
	history_note(s, number, "ended");
}

void interim_note_departure(struct sim *s, const struct host *worker, enum seen_event event)
{
	for (int number = 0; number < history.job_count; number++) {
		struct user_job *job = &history.jobs[number];

		if (!job->has_checkpoint || !id_equal(job->workers[0], worker->identity.id))
			continue;
		job->interim.departure = event;
		history_note(s, number, "its worker was deleted");
	}
}

/* --- Users --- */

/* JOB_NONE once the job has ended. */
static enum job_state state_of(const struct sim *s, int number)
{
	const struct user_job *job = &history.jobs[number];
	struct job record;

	return !job->has_ended && truth_job(s, job->id, &record) ? record.state : JOB_NONE;
}

static bool is_paused(const struct sim *s, int number)
{
	return state_of(s, number) == JOB_SCHEDULED || state_of(s, number) == JOB_STOPPED;
}

static bool is_running(const struct sim *s, int number)
{
	return state_of(s, number) == JOB_EXECUTING;
}

static bool waits_with_files(const struct sim *s, int number)
{
	(void)s;
	return model_interim_verdict(number) == MODEL_INTERIM_KEPT;
}

/* A random job that matches, or -1. */
static int pick(const struct sim *s, bool (*matches)(const struct sim *s, int number))
{
	int picked = -1;
	uint64_t count = 0;

	for (int number = 0; number < history.job_count; number++)
		if (matches(s, number) && rng_below(&history.rng, ++count) == 0)
			picked = number;
	return picked;
}

static void encode_failing_step(struct buffer *out)
{
	const uint64_t limit_ms = rng_below(&history.rng, 3) == 0 ? 600000 : 5000;
	AUTO_BUFFER command = BUFFER_INIT(JOB_TEXT_MAX);
	char duration_ms[24];

	snprintf(duration_ms, sizeof(duration_ms), "%" PRIu64,
		 rng_between(&history.rng, 1, limit_ms));
	must_ok(string_array_encode((const char *const[]){"work", duration_ms, "1"}, 3, &command));
	const struct job_step step = {.command = buffer_bytes(&command),
				      .retries = 20,
				      .backoff_ms = STEP_BACKOFF_MAX_MS};

	must_ok(job_steps_encode(&step, 1, out));
}

void interim_submit(struct sim *s)
{
	struct user_job job = {.uid = FIRST_UID,
			       .archive_count = 1,
			       .input = MODEL_NO_INPUT,
			       .has_checkpoint = true};
	struct job_spec spec = {.checkpoint = "state",
				.on_lost = ON_LOST_RESTART,
				.exec_options.files.download = BYTES("f\n")};
	AUTO_BUFFER steps = BUFFER_INIT(FRAME_MAX);
	uint32_t unended_count = 0;

	for (int number = 0; number < history.job_count; number++)
		unended_count += !history.jobs[number].has_ended;
	if (unended_count == UNENDED_MAX)
		return;
	encode_failing_step(&steps);
	spec.steps = buffer_bytes(&steps);
	job.id = retention_client_submit(s, job.uid, spec);
	if (id_is_none(job.id)) {
		sim_break(s, "a job is accepted", "with a checkpoint");
		return;
	}
	history.job_count++;
	history.jobs[model_submit(FIRST_UID, false, MODEL_NO_INPUT, false)] = job;
	events_seen[SEEN_INTERIM_SUBMITTED]++;
}

/* A stop and a resume skip the backoff. */
void interim_resume(struct sim *s)
{
	const int number = pick(s, is_paused);

	if (number < 0)
		return;
	(void)retention_client_act(s, FIRST_UID, history.jobs[number].id, JOB_ACTION_STOP);
	(void)retention_client_act(s, FIRST_UID, history.jobs[number].id, JOB_ACTION_RESUME);
}

void interim_requeue(struct sim *s)
{
	const int number = pick(s, is_running);

	if (number >= 0)
		(void)retention_client_requeue(s, FIRST_UID, history.jobs[number].id);
}

void interim_requeue_on(struct sim *s, const struct host *worker)
{
	struct job record;

	for (int number = 0; number < history.job_count; number++)
		if (is_running(s, number) && truth_job(s, history.jobs[number].id, &record) &&
		    id_equal(record.worker, worker->identity.id))
			(void)retention_client_requeue(s, FIRST_UID, record.id);
}

static void cancel_and_fetch(struct sim *s, int number)
{
	const struct user_job *job = &history.jobs[number];
	const bool was_waiting = waits_with_files(s, number);
	const bool was_queued = state_of(s, number) == JOB_QUEUED;

	(void)retention_client_cancel(s, job->uid, job->id);
	history_watch_jobs(s);
	if (!was_waiting || !job->has_ended)
		return;
	if (history_download(s, number, job->uid, DOWNLOAD_FAILED) != DOWNLOAD_COMPLETE)
		return;
	events_seen[SEEN_INTERIM_FETCHED]++;
	events_seen[job->interim.departure]++;
	if (job->interim.departure == SEEN_INTERIM_IN_PLACE)
		return;
	events_seen[SEEN_INTERIM_QUEUED] += was_queued;
	events_seen[SEEN_INTERIM_UNSAVED] +=
		job->interim.started_attempt > job->interim.saved.number;
}

void interim_cancel(struct sim *s)
{
	const int number = pick(s, waits_with_files);

	if (number >= 0)
		cancel_and_fetch(s, number);
}

void interim_cancel_all(struct sim *s)
{
	for (int number = 0; number < history.job_count && !s->broken; number++)
		if (!history.jobs[number].has_ended)
			cancel_and_fetch(s, number);
}

/* --- Eviction --- */

/* Recent uploads cannot evict each other, so the director first evicts everything else that it may. */
static void upload_until_refused(struct sim *s)
{
	static uint8_t content[UPLOAD_SIZE_MAX];
	size_t size = UPLOAD_SIZE_MAX;

	while (size >= UPLOAD_SIZE_MIN && !s->broken) {
		rng_fill(&history.rng, content, UPLOAD_SIZE_MIN);
		if (!retention_client_upload(s, FIRST_UID, bytes_of(content, size)))
			size /= 4;
		history_watch_jobs(s);
	}
}

static bool has_evictable_copy(const struct host *director, int number)
{
	return model_interim_verdict(number) == MODEL_INTERIM_EVICTABLE &&
	       has_copy(director, &history.jobs[number]);
}

static void check_copy_is_evicted(struct sim *s, const struct host *director, int number)
{
	const struct user_job *job = &history.jobs[number];
	const uint32_t attempt = job->interim.started_attempt;
	const uint64_t deadline_us = s->now_us + RELEASE_US;

	while (!s->broken && has_evictable_copy(director, number)) {
		if (s->now_us > deadline_us)
			history_fail(s, "the copy of a running job's results can be evicted",
				     number, "uploads are refused instead");
		upload_until_refused(s);
		history_pass_time(s, 5 * SECOND_US);
		if (!is_running(s, number) || job->interim.started_attempt != attempt ||
		    check_director(s) != director)
			return;
	}
	events_seen[SEEN_INTERIM_EVICTED]++;
	history_note(s, number, "the director evicted its copy");
}

void interim_fill_store(struct sim *s)
{
	const struct host *director = check_director(s);

	if (!director)
		return;
	for (int number = 0; number < history.job_count; number++)
		if (has_evictable_copy(director, number))
			check_copy_is_evicted(s, director, number);
	upload_until_refused(s);
	for (int number = 0; number < history.job_count; number++)
		events_seen[SEEN_INTERIM_SPARED] += waits_with_files(s, number) &&
						    !host_of_id(s, history.jobs[number].workers[0]);
}
