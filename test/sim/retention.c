/* Each seed draws a subset of the actions below, and applies random ones to a cluster with a small
 * spool, a short history and a short output_keep_s. The model is told only what the users did, and
 * when their jobs ended. Results that it calls alive must be fetched with the right bytes, and those
 * that it calls freed must not keep other jobs waiting. */
#include "test/sim/retention.h"

#include <inttypes.h>

#include "core/base/minmax.h"
#include "core/base/must.h"
#include "sched/job/array.h"
#include "sched/proto/results_footer.h"
#include "sched/proto/spool_path.h"
#include "test/sim/database.h"
#include "test/sim/retention_client.h"
#include "test/sim/retention_model.h"

#define HOSTS         6u /* the last is the client, and never fails */
#define SCHEDULERS    3u
#define WORKERS       2u
#define SLOTS         2u
#define FIRST_UID     1000u
#define OWNERS        2u
#define KEEP_S        400u
#define HISTORY_JOBS  6u
#define SPOOL_MAX     (UINT64_C(2) << 20)
#define ELEMENTS      2u
#define ROUNDS        4u
#define ROUND_ACTIONS 40u
/* The most that one attempt leaves in the spool. */
#define OVERHEAD    (UINT64_C(20) << 10)
#define ATTEMPT_MAX (RESULTS_BLOCK_SIZE + (40u << 10) + OVERHEAD)
/* For the cluster to notice that results are freed, and to run the jobs that waited. */
#define GRACE_US (150 * SECOND_US)
#define NEVER_US (UINT64_MAX / 2)

#define EVENTS(X)                                                                                  \
	X(SUBMITTED, "jobs with results")                                                          \
	X(REPLICATING, "... with replicate")                                                       \
	X(ARRAY, "... arrays")                                                                     \
	X(FAILED, "... that failed")                                                               \
	X(RETRIED, "... and were retried")                                                         \
	X(CONFIRMED, "confirmed downloads")                                                        \
	X(FOREIGN, "complete downloads by an administrator")                                       \
	X(UNWRITTEN, "downloads that were not written")                                            \
	X(PARTIAL, "partial downloads")                                                            \
	X(OLD_COMPLETE, "complete downloads by released clients")                                  \
	X(OLD_PARTIAL, "partial downloads by released clients")                                    \
	X(DELETED, "deletions")                                                                    \
	X(DELETE_REFUSED, "deletions refused for a dependent")                                     \
	X(TOOK_ALL, "dependents that took all files")                                              \
	X(TOOK_SOME, "dependents that took some files")                                            \
	X(TOOK_FOREIGN, "dependents of an administrator")                                          \
	X(DEPENDENT_FAILED, "failed dependents")                                                   \
	X(CANCELLED, "cancelled dependents")                                                       \
	X(CHURN, "other jobs that entered the history")                                            \
	X(RECORD_GONE, "records of freed results that left it")                                    \
	X(EVICTED, "freed results evicted before their time")                                      \
	X(WAITED, "jobs that waited for a quota")                                                  \
	X(RESUMED, "... and started later")                                                        \
	X(EXPIRED, "results that expired unfetched")                                               \
	X(DRAINED, "drains")                                                                       \
	X(LEFT, "workers that left")                                                               \
	X(STAYED, "workers that stayed when asked to leave")                                       \
	X(REMOVED, "removals")                                                                     \
	X(REMOVAL_REFUSED, "refused removals")                                                     \
	X(RESTARTED, "killed agents")                                                              \
	X(POWER_CUT, "power cuts")                                                                 \
	X(FAILOVER, "killed directors")                                                            \
	X(DISK_LOST, "lost disks")                                                                 \
	X(FETCHED, "checks: alive results fetched")                                                \
	X(FETCHED_LATE, "... after output_keep_s, for a dependent")                                \
	X(FETCHED_MOVED, "... after their worker was gone")                                        \
	X(FETCHED_COPY, "checks: confirmed copies fetched")

#define EVENT_NAME(name, text) SEEN_##name,
#define EVENT_TEXT(name, text) text,
enum seen_event { EVENTS(EVENT_NAME) SEEN_COUNT };
static const char *const event_texts[] = {EVENTS(EVENT_TEXT)};
static uint64_t seen[SEEN_COUNT];

/* A user's view of a job. Its index is its number in the model. */
struct user_job {
	struct id id;
	uint32_t uid;
	uint32_t archive_count;
	int input;
	bool takes_all_files, replicate, fails;
	uint64_t not_before_us; /* in simulated time */

	bool has_ended, has_succeeded;
	uint64_t ended_us;
	struct id workers[ELEMENTS]; /* of its archives */
	bool may_be_copied;          /* to the schedulers, which frees its worker's quota */
	bool is_reported_replicated;
	bool is_neglected; /* nobody uses it any more, so the checks follow it until it expires */
	bool is_lost, has_waited, is_counted_as_gone;
	char story[200];
};

static struct {
	struct user_job jobs[MODEL_JOBS_MAX];
	int job_count;
	uint32_t enabled_actions; /* a bit for each */
	bool has_small_store;     /* the schedulers have no room for copies */
	bool has_short_history;
	uint64_t watched_position; /* in the log */
	struct rng rng;
} run;

static bool one_in(uint64_t count)
{
	return rng_below(&run.rng, count) == 0;
}

static enum model_verdict verdict(const struct sim *s, int job)
{
	return model_verdict(job, (double)s->now_us / SECOND_US);
}

static void note(struct sim *s, int job, const char *what)
{
	char *story = run.jobs[job].story;
	const size_t len = strlen(story);

	snprintf(story + len, sizeof(run.jobs[job].story) - len, "; %s at %" PRIu64, what,
		 s->now_us / SECOND_US);
	if (s->loud)
		printf("[%.3f] job %s: %s\n", (double)s->now_us / SECOND_US,
		       id_text(run.jobs[job].id).s, what);
}

static void fail(struct sim *s, const char *invariant, int job, const char *detail)
{
	sim_break(s, invariant, "job %s: %s%s", id_text(run.jobs[job].id).s, detail,
		  run.jobs[job].story);
}

/* --- Watching jobs --- */

static struct id archive_job(const struct user_job *job, uint32_t index)
{
	return job->archive_count > 1 ? job_array_element_id(job->id, index + 1) : job->id;
}

static bool has_lost_input(const struct user_job *job)
{
	return job->input != MODEL_NO_INPUT && run.jobs[job->input].is_lost;
}

static void count_dependent(struct sim *s, const struct user_job *job)
{
	const bool is_foreign = job->uid != run.jobs[job->input].uid;

	if (!job->has_succeeded) {
		seen[SEEN_DEPENDENT_FAILED]++;
		note(s, job->input, "a dependent failed");
	} else if (is_foreign) {
		seen[SEEN_TOOK_FOREIGN]++;
		note(s, job->input, "another owner's dependent succeeded");
	} else {
		seen[job->takes_all_files ? SEEN_TOOK_ALL : SEEN_TOOK_SOME]++;
		note(s, job->input,
		     job->takes_all_files ? "a dependent took all" : "a dependent took some");
	}
}

static void record_end(struct sim *s, int number, const struct job *record)
{
	struct user_job *job = &run.jobs[number];
	const bool has_run = job->fails ? record->exit_code == 1 : job_succeeded(record);
	struct job element;

	job->has_ended = true;
	job->has_succeeded = job_succeeded(record);
	job->ended_us = record->ended_us - WALL_BASE_US;
	model_end(number, job->has_succeeded ? MODEL_SUCCEEDED : MODEL_FAILED,
		  (double)job->ended_us / SECOND_US);
	note(s, number, "ended");
	if (!has_run) {
		if (!has_lost_input(job))
			fail(s, "a job ends as its command did", number, record->reason);
		job->is_lost = true;
		model_lose(number);
		return;
	}
	for (uint32_t i = 0; i < job->archive_count; i++)
		if (truth_job(s, archive_job(job, i), &element))
			job->workers[i] = element.worker;
	seen[SEEN_FAILED] += job->fails;
	seen[SEEN_RESUMED] += job->has_waited;
	if (job->input != MODEL_NO_INPUT)
		count_dependent(s, job);
}

/* A result whose disk was lost is excused, unless the director had reported it as replicated. */
static void excuse_if_lost(struct sim *s, int number, struct id lost_worker)
{
	struct user_job *job = &run.jobs[number];
	struct job record;

	for (uint32_t i = 0; i < job->archive_count && !job->is_reported_replicated; i++) {
		if (!truth_job(s, archive_job(job, i), &record) ||
		    !job_state_is_ended(record.state) || !id_equal(record.worker, lost_worker))
			continue;
		job->is_lost = true;
		model_lose(number);
		note(s, number, "its disk was lost");
	}
}

static void watch_jobs(struct sim *s)
{
	struct job record;

	if (run.watched_position == truth_position(s))
		return;
	run.watched_position = truth_position(s);
	for (int number = 0; number < run.job_count; number++) {
		struct user_job *job = &run.jobs[number];

		if (job->has_ended)
			continue;
		if (!truth_job(s, job->id, &record)) {
			/* Only a dependent that has lost its input may go this soon. */
			record = (struct job){.ended_us = WALL_BASE_US + s->now_us};
			record_end(s, number, &record);
		} else if (job_state_is_ended(record.state) || record.state == JOB_FAILED) {
			record_end(s, number, &record);
		}
	}
}

static void pass_time(struct sim *s, uint64_t duration_us)
{
	const uint64_t end_us = s->now_us + duration_us;

	while (s->now_us < end_us && !s->broken) {
		(void)sim_run(s, min_u64(end_us, s->now_us + SECOND_US / 2));
		watch_jobs(s);
	}
}

/* --- Checks --- */

static bool must_be_fetchable(const struct sim *s, int number)
{
	const struct user_job *job = &run.jobs[number];
	struct job record;

	if (verdict(s, number) == MODEL_COPIED)
		return truth_job(s, job->id, &record);
	return verdict(s, number) == MODEL_ALIVE;
}

/* A client starts again if the files have moved since it asked where they are. */
static enum download_result download(struct sim *s, int number, uint32_t uid,
				     enum download_kind kind)
{
	const struct user_job *job = &run.jobs[number];
	enum download_result result =
		retention_client_download(s, uid, job->id, job->archive_count, kind);

	watch_jobs(s);
	if (result == DOWNLOAD_NO_JOB && must_be_fetchable(s, number))
		fail(s, "the record of alive results stays", number, "no such job");
	if (result == DOWNLOAD_NO_FILES && must_be_fetchable(s, number))
		fail(s, "alive results can be fetched", number,
		     host_of_id(s, job->workers[0]) ? "no files" : "no files, and no worker");
	return result;
}

static void count_freed(struct sim *s, int number)
{
	struct user_job *job = &run.jobs[number];
	const struct host *worker = host_of_id(s, job->workers[0]);
	const struct attempt first = {.job = archive_job(job, 0), .number = 1};
	struct job record;

	if (job->is_counted_as_gone || truth_job(s, job->id, &record))
		return;
	job->is_counted_as_gone = true;
	seen[SEEN_RECORD_GONE]++;
	if (worker && s->now_us < job->ended_us + KEEP_S * SECOND_US)
		seen[SEEN_EVICTED] += !files_have(worker->files, spool_path(first, RESULTS_FILE).s);
}

static void check_alive_results(struct sim *s)
{
	for (int number = 0; number < run.job_count && !s->broken; number++) {
		const struct user_job *job = &run.jobs[number];
		const bool is_copy = verdict(s, number) == MODEL_COPIED;

		if (verdict(s, number) == MODEL_FREED)
			count_freed(s, number);
		if (!must_be_fetchable(s, number))
			continue;
		const enum download_result result = download(s, number, job->uid, DOWNLOAD_FAILED);

		if (result != DOWNLOAD_COMPLETE)
			continue;
		seen[is_copy ? SEEN_FETCHED_COPY : SEEN_FETCHED]++;
		seen[SEEN_FETCHED_LATE] += s->now_us > job->ended_us + KEEP_S * SECOND_US;
		seen[SEEN_FETCHED_MOVED] += !host_of_id(s, job->workers[0]);
	}
}

/* What counts against the quotas of a worker: at least, and at most. */
struct held_bytes {
	uint64_t min, max;
};

static struct held_bytes count_held_bytes(struct sim *s, const struct host *worker, uint32_t uid,
					  bool is_own)
{
	struct held_bytes held = {0};
	struct job record;

	for (int number = 0; number < run.job_count; number++) {
		const struct user_job *job = &run.jobs[number];
		const enum model_verdict state = verdict(s, number);
		const bool is_uncopied = state == MODEL_COPIED && run.has_small_store;

		if ((job->uid == uid) != is_own || state == MODEL_FREED ||
		    (state == MODEL_COPIED && !is_uncopied))
			continue;
		for (uint32_t i = 0; i < job->archive_count; i++) {
			const struct id id = archive_job(job, i);

			if (!truth_job(s, id, &record) || record.attempt == 0 ||
			    !id_equal(record.worker, worker->identity.id))
				continue;
			held.max += record.attempt * (retention_archive_size(id) + OVERHEAD);
			if (state == MODEL_ALIVE && !job->may_be_copied)
				held.min += retention_archive_size(id);
		}
	}
	return held;
}

/* An owner may fill 70% of a worker's spool, and all owners 90%. */
static bool has_quota(struct sim *s, uint32_t uid)
{
	for (uint32_t i = 0; i < WORKERS; i++) {
		const struct host *worker = &s->host[SCHEDULERS + i];
		const uint64_t own = count_held_bytes(s, worker, uid, true).max;
		const uint64_t others = count_held_bytes(s, worker, uid, false).max;

		if (own < SPOOL_MAX * 70 / 100 && own + others < SPOOL_MAX * 90 / 100)
			return true;
	}
	return false;
}

/* Jobs that had started when the quota filled may exceed it. */
static void check_promise_is_bounded(struct sim *s)
{
	for (uint32_t i = 0; i < WORKERS * OWNERS; i++) {
		const struct host *worker = &s->host[SCHEDULERS + i / OWNERS];
		const uint64_t own = count_held_bytes(s, worker, FIRST_UID + i % OWNERS, true).min;

		if (own > SPOOL_MAX * 70 / 100 + SLOTS * ATTEMPT_MAX)
			sim_break(s, "new jobs wait while their owner's quota is full",
				  "host %u holds %" PRIu64 " bytes", worker->index, own);
	}
}

static bool is_ready(const struct sim *s, const struct user_job *job)
{
	return !job->has_ended && job->not_before_us <= s->now_us && !has_lost_input(job) &&
	       (job->input == MODEL_NO_INPUT || run.jobs[job->input].has_succeeded);
}

/* The first job that could start, or -1. */
static int find_startable(struct sim *s)
{
	const bool admin_has_quota = has_quota(s, ADMIN_UID);
	const bool owner_has_quota[OWNERS] = {has_quota(s, FIRST_UID), has_quota(s, FIRST_UID + 1)};

	for (int number = 0; number < run.job_count; number++) {
		const struct user_job *job = &run.jobs[number];

		if (is_ready(s, job) &&
		    (job->uid == ADMIN_UID ? admin_has_quota
					   : owner_has_quota[job->uid - FIRST_UID]))
			return number;
	}
	return -1;
}

/* Wait until only jobs without quota are left. */
static void check_jobs_start(struct sim *s)
{
	uint64_t since_us = s->now_us;
	int previous = -1, number;
	struct job record = {0};

	while (!s->broken && (number = find_startable(s)) >= 0) {
		if (number != previous)
			since_us = s->now_us;
		previous = number;
		if (s->now_us > since_us + GRACE_US && truth_job(s, run.jobs[number].id, &record))
			fail(s, "freed results use no quota", number, record.reason);
		pass_time(s, SECOND_US);
	}
	pass_time(s, 5 * SECOND_US);
	for (number = 0; number < run.job_count; number++) {
		struct user_job *job = &run.jobs[number];

		if (job->has_waited || !is_ready(s, job) || has_quota(s, job->uid))
			continue;
		job->has_waited = true;
		seen[SEEN_WAITED]++;
	}
}

/* --- Users --- */

/* A random job with alive results, or -1. */
static int pick_alive(struct sim *s)
{
	int picked = -1;
	uint64_t count = 0;

	for (int number = 0; number < run.job_count; number++)
		if (verdict(s, number) == MODEL_ALIVE && !run.jobs[number].is_neglected &&
		    one_in(++count))
			picked = number;
	return picked;
}

static void submit(struct sim *s, struct user_job job)
{
	struct job_spec spec = {.replicate = job.replicate, .on_lost = ON_LOST_RESTART};
	char input[ID_TEXT_LEN + 8];

	/* Runs for 200 ms, and exits with the last word. */
	spec.command = job.fails ? BYTES("\x93\xa4work\xa3"
					 "200\xa1"
					 "1")
				 : BYTES("\x92\xa4work\xa3"
					 "200");
	if (job.not_before_us > 0)
		spec.not_before_us = WALL_BASE_US + job.not_before_us;
	spec.exec_options.files.download = BYTES("f\n");
	if (job.archive_count > 1)
		spec.array = (struct job_array){.first = 1, .last = job.archive_count, .step = 1};
	if (job.input != MODEL_NO_INPUT) {
		snprintf(input, sizeof(input), "%s%s\n", id_text(run.jobs[job.input].id).s,
			 job.takes_all_files ? "" : ":log");
		spec.exec_options.files.inputs.text = bytes_str(input);
	}
	job.may_be_copied = job.replicate;
	job.id = retention_client_submit(s, job.uid, spec);
	watch_jobs(s);
	run.watched_position = 0; /* the new job may have ended already */
	if (id_is_none(job.id)) {
		if (job.input == MODEL_NO_INPUT || verdict(s, job.input) == MODEL_ALIVE)
			sim_break(s, "a job is accepted", "%s",
				  job.input == MODEL_NO_INPUT ? "" : run.jobs[job.input].story);
		return;
	}
	run.job_count++;
	run.jobs[model_submit((int)job.uid, job.replicate, job.input, job.takes_all_files)] = job;
	seen[SEEN_SUBMITTED]++;
	seen[SEEN_REPLICATING] += job.replicate;
	seen[SEEN_ARRAY] += job.archive_count > 1;
}

static void submit_producers(struct sim *s)
{
	for (uint64_t left = rng_between(&run.rng, 1, 3); left > 0; left--) {
		const bool is_array = one_in(6);

		submit(s, (struct user_job){.uid = FIRST_UID + one_in(4),
					    .archive_count = is_array ? ELEMENTS : 1,
					    .input = MODEL_NO_INPUT,
					    .replicate = one_in(6),
					    .fails = !is_array && one_in(8)});
	}
}

static void submit_dependent(struct sim *s, struct user_job job)
{
	job.input = pick_alive(s);
	if (job.input < 0 || !run.jobs[job.input].has_succeeded)
		return;
	if (run.has_small_store)
		job.not_before_us = NEVER_US;
	job.uid = one_in(6) ? ADMIN_UID : run.jobs[job.input].uid;
	job.archive_count = 1;
	run.jobs[job.input].may_be_copied = true;
	run.jobs[job.input].is_neglected = one_in(3);
	submit(s, job);
}

static void take_all_files(struct sim *s)
{
	submit_dependent(s, (struct user_job){.takes_all_files = true, .fails = one_in(4)});
}

static void take_some_files(struct sim *s)
{
	submit_dependent(s, (struct user_job){0});
}

static void take_files_late(struct sim *s)
{
	const uint64_t delay_s = rng_between(&run.rng, KEEP_S / 2, 2 * KEEP_S);

	submit_dependent(s, (struct user_job){.takes_all_files = true,
					      .not_before_us = s->now_us + delay_s * SECOND_US});
}

/* Also of jobs whose results are confirmed or deleted. */
static void retry_failed_job(struct sim *s)
{
	struct job before, after;

	for (int number = run.job_count; number-- > 0;) {
		struct user_job *job = &run.jobs[number];

		if (!job->fails || !job->has_ended || job->input != MODEL_NO_INPUT ||
		    !truth_job(s, job->id, &before) || one_in(2))
			continue;
		(void)retention_client_retry(s, job->uid, job->id);
		if (!truth_job(s, job->id, &after) ||
		    (after.state == JOB_FAILED && after.attempt == before.attempt))
			return;
		job->has_ended = job->is_lost = job->has_waited = false;
		model_retry(number);
		run.watched_position = 0;
		seen[SEEN_RETRIED]++;
		note(s, number, "retried");
		return;
	}
}

static void cancel(struct sim *s, int number)
{
	struct user_job *job = &run.jobs[number];

	job->has_ended = job->is_lost = true; /* it has saved nothing */
	model_end(number, MODEL_CANCELLED, (double)s->now_us / SECOND_US);
	model_lose(number);
	(void)retention_client_cancel(s, job->uid, job->id);
	seen[SEEN_CANCELLED]++;
	note(s, job->input, "a dependent was cancelled");
}

static void cancel_held_dependents(struct sim *s)
{
	for (int number = 0; number < run.job_count; number++)
		if (!run.jobs[number].has_ended && run.jobs[number].not_before_us == NEVER_US)
			cancel(s, number);
}

static void hold_or_cancel_dependent(struct sim *s)
{
	if (one_in(2))
		cancel_held_dependents(s);
	submit_dependent(s, (struct user_job){.takes_all_files = true, .not_before_us = NEVER_US});
}

static void download_job(struct sim *s, int number, enum download_kind kind, enum seen_event event)
{
	if (number < 0)
		return;
	const uint32_t uid = event == SEEN_FOREIGN ? ADMIN_UID : run.jobs[number].uid;
	const bool is_whole = download(s, number, uid, kind) == DOWNLOAD_COMPLETE;

	if (is_whole && kind == DOWNLOAD_OLD_PARTIAL)
		event = SEEN_OLD_COMPLETE; /* it had only one block */
	model_download(number, (int)uid,
		       is_whole && kind != DOWNLOAD_FAILED && kind != DOWNLOAD_PARTIAL);
	seen[event]++;
	note(s, number, event_texts[event]);
}

static void download_and_confirm(struct sim *s)
{
	download_job(s, pick_alive(s), DOWNLOAD_CONFIRMED, SEEN_CONFIRMED);
}

static void download_as_admin(struct sim *s)
{
	download_job(s, pick_alive(s), DOWNLOAD_CONFIRMED, SEEN_FOREIGN);
}

static void download_without_confirming(struct sim *s)
{
	if (one_in(2))
		download_job(s, pick_alive(s), DOWNLOAD_FAILED, SEEN_UNWRITTEN);
	else
		download_job(s, pick_alive(s), DOWNLOAD_PARTIAL, SEEN_PARTIAL);
}

static void download_with_old_client(struct sim *s)
{
	if (one_in(3))
		download_job(s, pick_alive(s), DOWNLOAD_OLD_COMPLETE, SEEN_OLD_COMPLETE);
	else
		download_job(s, pick_alive(s), DOWNLOAD_OLD_PARTIAL, SEEN_OLD_PARTIAL);
}

static void delete_results(struct sim *s)
{
	const int number = pick_alive(s);

	if (number < 0)
		return;
	const struct user_job *job = &run.jobs[number];
	const bool was_needed = model_is_needed(number);
	const bool is_deleted = retention_client_delete(s, job->uid, job->id);

	watch_jobs(s);
	if (is_deleted)
		model_delete(number);
	seen[SEEN_DELETED] += is_deleted;
	seen[SEEN_DELETE_REFUSED] += !is_deleted && was_needed;
	note(s, number, is_deleted ? "deleted" : "not deleted");
	if (!is_deleted && !job->may_be_copied && verdict(s, number) == MODEL_ALIVE)
		fail(s, "an owner can delete results", number, "refused");
}

/* Results that are confirmed at once push out everything that a worker does not protect. */
static void fill_spools(struct sim *s)
{
	const uint32_t uid = FIRST_UID + 1;

	for (uint32_t i = 0; i < 24 && !s->broken && has_quota(s, uid); i++) {
		const int number = run.job_count;

		submit(s,
		       (struct user_job){.uid = uid, .archive_count = 1, .input = MODEL_NO_INPUT});
		for (uint32_t waited = 0; waited < 10 && !run.jobs[number].has_ended; waited++)
			pass_time(s, SECOND_US / 2);
		if (s->broken || !run.jobs[number].has_ended)
			return;
		download_job(s, number, DOWNLOAD_CONFIRMED, SEEN_CONFIRMED);
	}
}

/* These jobs have no results, and the model never hears of them. */
static void fill_history(struct sim *s)
{
	const struct job_spec succeeds = {.command = BYTES("\x91\xa4work")};
	const struct job_spec fails = {.command = BYTES("\x93\xa4work\xa1"
							"1\xa1"
							"1")};

	for (uint32_t i = 0; i < 3 * HISTORY_JOBS; i++) {
		const struct id id =
			retention_client_submit(s, FIRST_UID + 1, i % 2 ? fails : succeeds);

		seen[SEEN_CHURN] += !id_is_none(id);
		watch_jobs(s);
	}
}

/* --- Administrators and faults --- */

static struct host *any_worker(struct sim *s)
{
	return &s->host[SCHEDULERS + rng_below(&run.rng, WORKERS)];
}

static void expect_moves(void)
{
	for (int number = 0; number < run.job_count; number++)
		run.jobs[number].may_be_copied = true;
}

static void await_members(struct sim *s)
{
	const uint64_t deadline_us = s->now_us + GRACE_US;

	while (!s->broken && s->now_us < deadline_us && check_views_agree(s) < HOSTS)
		pass_time(s, SECOND_US);
}

static void replace_machine(struct sim *s, struct host *h)
{
	uint8_t seed[32];

	rng_fill(&run.rng, seed, sizeof(seed));
	host_renew(s, h, seed);
	snprintf(h->config.name, sizeof(h->config.name), "h%u-%" PRIu64, h->index, s->now_us);
	h->away_until_us = 0;
	host_start(s, h);
	await_members(s);
}

static void drain_worker(struct sim *s)
{
	struct host *h = any_worker(s);

	expect_moves();
	seen[SEEN_DRAINED] += retention_client_administer(s, h, "drain", false);
	pass_time(s, rng_below(&run.rng, 5 * SECOND_US));
	(void)retention_client_administer(s, h, "enable", false);
}

/* A script deletes the machine once the node has left. */
static void make_worker_leave(struct sim *s)
{
	struct host *h = any_worker(s);

	expect_moves();
	leave(s, h);
	for (uint32_t i = 0; i < 30 && h->node; i++)
		pass_time(s, SECOND_US);
	if (h->away_until_us == UINT64_MAX) {
		seen[SEEN_LEFT]++;
		replace_machine(s, h);
		return;
	}
	seen[SEEN_STAYED]++;
	host_kill(s, h);
	host_start(s, h);
	(void)retention_client_administer(s, h, "enable", false);
}

/* The same once a stopped node is removed. */
static void remove_worker(struct sim *s)
{
	struct host *h = any_worker(s);

	expect_moves();
	if (one_in(2) && retention_client_administer(s, h, "drain", false))
		pass_time(s, 5 * SECOND_US);
	host_kill(s, h);
	pass_time(s, 20 * SECOND_US);
	if (retention_client_administer(s, h, "remove", false)) {
		seen[SEEN_REMOVED]++;
		replace_machine(s, h);
		return;
	}
	seen[SEEN_REMOVAL_REFUSED]++;
	host_start(s, h);
	(void)retention_client_administer(s, h, "enable", false);
}

static void lose_disk(struct sim *s)
{
	struct host *h = any_worker(s);

	if (!one_in(3))
		return;
	for (int number = 0; number < run.job_count; number++)
		if (run.jobs[number].may_be_copied && verdict(s, number) == MODEL_ALIVE)
			run.jobs[number].is_reported_replicated =
				retention_client_is_replicated(s, run.jobs[number].id);
		else
			run.jobs[number].is_reported_replicated = false;
	host_power(s, h);
	for (uint32_t i = 0; i < 20; i++) {
		(void)sim_run(s, s->now_us + SECOND_US);
		for (int number = 0; number < run.job_count; number++)
			if (!run.jobs[number].is_lost)
				excuse_if_lost(s, number, h->identity.id);
		watch_jobs(s);
	}
	for (uint32_t i = 0; !s->broken && !retention_client_administer(s, h, "remove", true);
	     i++) {
		if (i == 120)
			sim_break(s, "a removal can be forced", "host %u", h->index);
		pass_time(s, SECOND_US);
	}
	seen[SEEN_DISK_LOST]++;
	replace_machine(s, h);
}

static void restart(struct sim *s, struct host *h)
{
	const bool cuts_power = one_in(2);

	seen[cuts_power ? SEEN_POWER_CUT : SEEN_RESTARTED]++;
	if (cuts_power)
		host_power(s, h);
	else
		host_kill(s, h);
	pass_time(s, rng_below(&run.rng, 3 * SECOND_US));
	host_start(s, h);
}

static void restart_any(struct sim *s)
{
	restart(s, one_in(3) ? &s->host[rng_below(&run.rng, SCHEDULERS)] : any_worker(s));
}

static void kill_director(struct sim *s)
{
	struct host *director = check_director(s);

	if (!director)
		return;
	seen[SEEN_FAILOVER]++;
	restart(s, director);
}

/* --- Histories --- */

static const struct action {
	void (*apply)(struct sim *s);
	uint32_t weight;
	bool is_optional; /* half of the seeds leave it out */
} actions[] = {
	{submit_producers, 10, false},
	{download_and_confirm, 8, false},
	{download_as_admin, 2, true},
	{download_without_confirming, 6, true},
	{download_with_old_client, 6, true},
	{delete_results, 3, true},
	{take_all_files, 3, true},
	{take_some_files, 3, true},
	{take_files_late, 1, true},
	{hold_or_cancel_dependent, 3, true},
	{retry_failed_job, 2, true},
	{fill_history, 2, true},
	{drain_worker, 1, true},
	{make_worker_leave, 1, true},
	{remove_worker, 1, true},
	{lose_disk, 1, true},
	{restart_any, 3, true},
	{kill_director, 2, true},
};

#define ACTION_COUNT (sizeof(actions) / sizeof(*actions))

static void apply_any_action(struct sim *s)
{
	const struct action *picked = NULL;
	uint32_t total = 0;

	for (uint32_t i = 0; i < ACTION_COUNT; i++) {
		if (!(run.enabled_actions & (1u << i)))
			continue;
		total += actions[i].weight;
		if (rng_below(&run.rng, total) < actions[i].weight)
			picked = &actions[i];
	}
	must(picked);
	picked->apply(s);
	/* Short pauses let the next action meet the messages of this one. */
	pass_time(s, rng_below(&run.rng, one_in(2) ? 20000 : 2 * SECOND_US));
}

static void check_cluster(struct sim *s)
{
	await_members(s);
	check_jobs_start(s);
	check_promise_is_bounded(s);
	check_alive_results(s);
}

/* Nobody fetches anything, so waiting jobs can start only as results expire. */
static void let_results_expire(struct sim *s)
{
	for (int number = 0; number < run.job_count; number++)
		seen[SEEN_EXPIRED] += verdict(s, number) == MODEL_ALIVE && !model_is_needed(number);
	for (uint32_t i = 0; i < 4 && !s->broken; i++) {
		pass_time(s, KEEP_S * SECOND_US / 4);
		check_cluster(s);
	}
}

static void start_cluster(struct sim *s)
{
	for (uint32_t i = 0; i < HOSTS; i++) {
		struct config *config = &s->host[i].config;

		config->slots = SLOTS;
		config->output_keep_s = KEEP_S;
		config->spool_max = SPOOL_MAX;
		if (run.has_short_history)
			config->history_jobs = config->history_failed_jobs = HISTORY_JOBS;
		if (i < SCHEDULERS && run.has_small_store)
			config->files_max = RESULTS_BLOCK_SIZE;
		host_start(s, &s->host[i]);
	}
	pass_time(s, 30 * SECOND_US);
	retention_client_open(s);
	for (uint32_t i = 0; i < HOSTS; i++)
		if (i < SCHEDULERS || i == HOSTS - 1)
			(void)retention_client_administer(s, &s->host[i], "disable", false);
}

static bool run_seed(uint64_t seed, const char *store, bool loud)
{
	struct sim *s = sim_open(seed, HOSTS, SCHEDULERS);

	s->loud = loud;
	s->checks_retention = true;
	if (store && !sim_database_open(s, store))
		sim_break(s, "the store is known", "%s", store);
	model_reset(KEEP_S);
	rng_init(&run.rng, ~seed);
	run.job_count = 0;
	run.watched_position = 0;
	run.has_small_store = one_in(4);
	run.has_short_history = !one_in(4);
	run.enabled_actions = 0;
	for (uint32_t i = 0; i < ACTION_COUNT; i++)
		if (!actions[i].is_optional || one_in(2))
			run.enabled_actions |= 1u << i;
	start_cluster(s);
	for (uint32_t round = 0; round < ROUNDS && !s->broken; round++) {
		for (uint32_t i = 0; i < ROUND_ACTIONS && !s->broken; i++)
			apply_any_action(s);
		fill_spools(s);
		check_cluster(s);
	}
	let_results_expire(s);
	retention_client_close();

	const bool passed = !s->broken;

	if (!passed)
		printf("seed %" PRIu64 ": at %.0f s: %s: %s\n", seed, (double)s->now_us / SECOND_US,
		       s->broken, s->broken_text);
	sim_close(s);
	return passed;
}

bool retention_run(uint64_t first_seed, uint64_t seed_count, const char *store, bool loud)
{
	uint64_t failed = 0;
	bool lacks_events = false;

	for (uint64_t i = 0; i < seed_count; i++)
		failed += !run_seed(first_seed + i, store, loud);
	for (uint32_t i = 0; i < SEEN_COUNT && seed_count > 1; i++) {
		printf("%8" PRIu64 " %s\n", seen[i], event_texts[i]);
		lacks_events |= seen[i] == 0 && seed_count >= 10;
	}
	printf("sim: %" PRIu64 " passed, %" PRIu64 " failed%s\n", seed_count - failed, failed,
	       lacks_events ? ", but some events never occurred" : "");
	return failed == 0 && !lacks_events;
}
