#include "test/sim/retention_checks.h"

#include <inttypes.h>

#include "core/base/minmax.h"
#include "net/node/internal.h"
#include "sched/director/director.h"
#include "sched/shared/api/problem.h"
#include "sched/shared/job/arrays/array.h"
#include "sched/shared/proto/exec/spool_path.h"
#include "test/sim/retention_interim.h"

uint64_t events_seen[SEEN_COUNT];
struct retention_history history;

enum model_verdict history_verdict(const struct sim *s, int job)
{
	return model_verdict(job, (double)s->now_us / SECOND_US);
}

void history_note(struct sim *s, int job, const char *what)
{
	char *story = history.jobs[job].story;
	const size_t len = strlen(story);

	snprintf(story + len, sizeof(history.jobs[job].story) - len, "; %s at %" PRIu64, what,
		 s->now_us / SECOND_US);
	if (s->loud)
		printf("[%.3f] job %s: %s\n", (double)s->now_us / SECOND_US,
		       id_text(history.jobs[job].id).s, what);
}

void history_fail(struct sim *s, const char *invariant, int job, const char *detail)
{
	sim_break(s, invariant, "job %s: %s%s", id_text(history.jobs[job].id).s, detail,
		  history.jobs[job].story);
}

/* --- Watching jobs --- */

static struct id archive_job(const struct user_job *job, uint32_t index)
{
	return job->archive_count > 1 ? job_array_element_id(job->id, index + 1) : job->id;
}

static bool has_lost_input(const struct user_job *job)
{
	return job->input != MODEL_NO_INPUT && history.jobs[job->input].is_lost;
}

static void count_dependent(struct sim *s, const struct user_job *job)
{
	const bool is_foreign = job->uid != history.jobs[job->input].uid;

	if (!job->has_succeeded) {
		history.jobs[job->input].has_failed_dependent = true;
		events_seen[SEEN_DEPENDENT_FAILED]++;
		history_note(s, job->input, "a dependent failed");
	} else if (is_foreign) {
		events_seen[SEEN_TOOK_FOREIGN]++;
		history_note(s, job->input, "another owner's dependent succeeded");
	} else {
		events_seen[job->takes_all_files ? SEEN_TOOK_ALL : SEEN_TOOK_SOME]++;
		history_note(s, job->input,
			     job->takes_all_files ? "a dependent took all"
						  : "a dependent took some");
	}
}

/* The owners and the admin. */
#define USERS (OWNERS + 1)

static uint32_t user_index(uint32_t uid)
{
	return uid == ADMIN_UID ? OWNERS : uid - FIRST_UID;
}

/* Results that are needed now were so at the assignment too, if their job had ended by then. The
 * simulated disks report no free space, so all of them count, but inputs not against a dependent. */
static void check_had_quota(struct sim *s, int number, const struct job *record)
{
	const bool is_dependent = history.jobs[number].input != MODEL_NO_INPUT;
	uint64_t bytes[USERS] = {0}, total = 0;
	uint32_t holders = 0;

	for (int other = 0; other < history.job_count; other++) {
		const struct user_job *job = &history.jobs[other];

		if (history_verdict(s, other) != MODEL_NEEDED ||
		    (is_dependent && job->may_be_copied) ||
		    WALL_BASE_US + job->ended_us + SECOND_US > record->assigned_us)
			continue;
		for (uint32_t i = 0; i < job->archive_count; i++)
			if (id_equal(job->workers[i], record->worker))
				bytes[user_index(job->uid)] +=
					retention_archive_size(archive_job(job, i));
	}
	for (uint32_t i = 0; i < USERS; i++) {
		total += bytes[i];
		holders += bytes[i] > 0;
	}
	const uint64_t own = bytes[user_index(history.jobs[number].uid)];

	if (own >= OWNER_QUOTA || (total >= SPOOL_MAX && own * holders >= SPOOL_MAX))
		history_fail(s, "new jobs wait while the quota is full", number,
			     own >= OWNER_QUOTA ? "its owner's was" : "its worker's was");
}

static void record_end(struct sim *s, int number, const struct job *record)
{
	struct user_job *job = &history.jobs[number];
	const bool has_run = job->fails ? record->exit_code == 1 : job_succeeded(record);
	struct job element;

	job->has_ended = true;
	job->has_succeeded = job_succeeded(record);
	job->ended_us = record->ended_us - WALL_BASE_US;
	model_end(number, job->has_succeeded ? MODEL_SUCCEEDED : MODEL_FAILED,
		  (double)job->ended_us / SECOND_US);
	history_note(s, number, "ended");
	if (!has_run) {
		if (!has_lost_input(job))
			history_fail(s, "a job ends as its command did", number, record->reason);
		job->is_lost = true;
		model_lose(number);
		return;
	}
	for (uint32_t i = 0; i < job->archive_count; i++)
		if (truth_job(s, archive_job(job, i), &element))
			job->workers[i] = element.worker;
	if (job->archive_count == 1 && record->attempt == 1) /* a job that has started may finish */
		check_had_quota(s, number, record);
	events_seen[SEEN_FAILED] += job->fails;
	events_seen[SEEN_RESUMED] += job->has_waited;
	if (job->input != MODEL_NO_INPUT)
		count_dependent(s, job);
}

/* A result whose disk was lost is excused, unless the director had reported it as replicated. */
void history_excuse_if_lost(struct sim *s, int number, struct id lost_worker)
{
	struct user_job *job = &history.jobs[number];
	struct job record;

	for (uint32_t i = 0; i < job->archive_count && !job->is_reported_replicated; i++) {
		if (!truth_job(s, archive_job(job, i), &record) ||
		    !job_state_is_ended(record.state) || !id_equal(record.worker, lost_worker))
			continue;
		job->is_lost = true;
		model_lose(number);
		history_note(s, number, "its disk was lost");
	}
}

void history_watch_jobs(struct sim *s)
{
	struct job record;

	/* An eviction is not in the log. */
	for (int number = 0; number < history.job_count; number++)
		if (history.jobs[number].has_checkpoint && !history.jobs[number].has_ended)
			interim_watch_job(s, number);
	if (history.watched_position == truth_position(s))
		return;
	history.watched_position = truth_position(s);
	for (int number = 0; number < history.job_count; number++) {
		struct user_job *job = &history.jobs[number];

		if (job->has_ended || job->has_checkpoint)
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

void history_pass_time(struct sim *s, uint64_t duration_us)
{
	const uint64_t end_us = s->now_us + duration_us;

	while (s->now_us < end_us && !s->broken) {
		(void)sim_run(s, min_u64(end_us, s->now_us + SECOND_US / 2));
		history_watch_jobs(s);
	}
}

/* --- Checks --- */

static bool is_deleted_by_worker(struct sim *s, struct id id)
{
	struct job record;

	if (!truth_job(s, id, &record))
		return false;
	const struct host *worker = host_of_id(s, record.worker);
	const struct attempt attempt = job_attempt(&record);

	return worker && !files_have(worker->files, spool_path(attempt, RESULTS_FILE).s);
}

void history_check_disks(struct sim *s)
{
	for (int number = 0; number < history.job_count; number++) {
		const struct user_job *job = &history.jobs[number];

		if (job->has_checkpoint || history_verdict(s, number) != MODEL_NEEDED)
			continue;
		for (uint32_t i = 0; i < job->archive_count; i++)
			if (is_deleted_by_worker(s, archive_job(job, i)))
				history_fail(s, "no worker deletes a needed file", number,
					     "it is gone");
	}
}

static bool must_be_fetchable(const struct sim *s, int number)
{
	const struct user_job *job = &history.jobs[number];
	struct job record;

	if (history_verdict(s, number) == MODEL_COPIED)
		return truth_job(s, job->id, &record);
	return history_verdict(s, number) == MODEL_NEEDED;
}

enum download_result history_download(struct sim *s, int number, uint32_t uid,
				      enum download_kind kind)
{
	const struct user_job *job = &history.jobs[number];
	enum download_result result =
		job->has_checkpoint
			? retention_client_download_attempt(s, uid, job->interim.saved)
			: retention_client_download(s, uid, job->id, job->archive_count, kind);

	history_watch_jobs(s);
	if (result == DOWNLOAD_NO_JOB && must_be_fetchable(s, number))
		history_fail(s, "the record of needed results stays", number, "no such job");
	if (result == DOWNLOAD_NO_FILES && must_be_fetchable(s, number))
		history_fail(s, "needed results can be fetched", number,
			     host_of_id(s, job->workers[0]) ? "no files"
							    : "no files, and no worker");
	return result;
}

static void count_freed(struct sim *s, int number)
{
	struct user_job *job = &history.jobs[number];
	const struct host *worker = host_of_id(s, job->workers[0]);
	const struct attempt first = {.job = archive_job(job, 0), .number = 1};
	struct job record;

	if (job->is_counted_as_gone || truth_job(s, job->id, &record))
		return;
	job->is_counted_as_gone = true;
	events_seen[SEEN_RECORD_GONE]++;
	if (worker && s->now_us < job->ended_us + KEEP_S * SECOND_US)
		events_seen[SEEN_EVICTED] +=
			!files_have(worker->files, spool_path(first, RESULTS_FILE).s);
}

/* The record of an evicted job no longer tells the worker anything. Its results then count until the
 * quota is full, which check_jobs_start() covers. */
static void check_quota_is_freed(struct sim *s, int number)
{
	struct user_job *job = &history.jobs[number];
	const struct host *worker = host_of_id(s, job->workers[0]);
	const uint64_t deadline_us = s->now_us + GRACE_US;
	struct job record;

	if (!worker || job->is_seen_freed)
		return;
	while (!s->broken && truth_job(s, job->id, &record) &&
	       retention_client_is_held(worker, archive_job(job, 0))) {
		if (s->now_us > deadline_us)
			history_fail(s, "freed results use no quota", number,
				     "they are still listed");
		history_pass_time(s, 5 * SECOND_US);
	}
	job->is_seen_freed = true;
	events_seen[SEEN_FREED]++;
}

static void check_needed_results(struct sim *s)
{
	for (int number = 0; number < history.job_count && !s->broken; number++) {
		const struct user_job *job = &history.jobs[number];
		const bool is_copy = history_verdict(s, number) == MODEL_COPIED;

		if (history_verdict(s, number) == MODEL_CACHE) {
			check_quota_is_freed(s, number);
			count_freed(s, number);
		}
		if (!must_be_fetchable(s, number))
			continue;
		const enum download_result result =
			history_download(s, number, job->uid, DOWNLOAD_FAILED);

		if (result != DOWNLOAD_COMPLETE)
			continue;
		events_seen[is_copy ? SEEN_FETCHED_COPY : SEEN_FETCHED]++;
		events_seen[SEEN_FETCHED_LATE] += s->now_us > job->ended_us + KEEP_S * SECOND_US;
		events_seen[SEEN_FETCHED_MOVED] += !host_of_id(s, job->workers[0]);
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

	for (int number = 0; number < history.job_count; number++) {
		const struct user_job *job = &history.jobs[number];
		const enum model_verdict state = history_verdict(s, number);

		if ((job->uid == uid) != is_own || state == MODEL_CACHE || state == MODEL_COPIED)
			continue;
		for (uint32_t i = 0; i < job->archive_count; i++) {
			const struct id id = archive_job(job, i);

			if (!truth_job(s, id, &record) || record.attempt == 0 ||
			    !id_equal(record.worker, worker->identity.id))
				continue;
			held.max += record.attempt * (retention_archive_size(id) + OVERHEAD);
			if (state == MODEL_NEEDED && !job->may_be_copied && record.attempt == 1)
				held.min += retention_archive_size(id);
		}
	}
	return held;
}

bool history_has_quota(struct sim *s, uint32_t uid)
{
	for (uint32_t i = 0; i < WORKERS; i++) {
		const struct host *worker = &s->host[SCHEDULERS + i];
		const uint64_t own = count_held_bytes(s, worker, uid, true).max;
		const uint64_t others = count_held_bytes(s, worker, uid, false).max;

		if (own < OWNER_QUOTA && (own + others < SPOOL_MAX || own < SPOOL_MAX / USERS))
			return true;
	}
	return false;
}

/* Jobs that had started when the quota filled may exceed it. */
static void check_need_is_bounded(struct sim *s)
{
	for (uint32_t i = 0; i < WORKERS * OWNERS; i++) {
		const struct host *worker = &s->host[SCHEDULERS + i / OWNERS];
		const uint64_t own = count_held_bytes(s, worker, FIRST_UID + i % OWNERS, true).min;

		if (own > OWNER_QUOTA + SLOTS * ATTEMPT_MAX)
			sim_break(s, "new jobs wait while their owner's quota is full",
				  "host %u holds %" PRIu64 " bytes", worker->index, own);
	}
}

static bool is_ready(const struct sim *s, const struct user_job *job)
{
	return !job->has_ended && job->not_before_us <= s->now_us && !has_lost_input(job) &&
	       (job->input == MODEL_NO_INPUT || history.jobs[job->input].has_succeeded);
}

/* The first job that could start, or -1. */
static int find_startable(struct sim *s)
{
	const bool admin_has_quota = history_has_quota(s, ADMIN_UID);
	const bool owner_has_quota[OWNERS] = {history_has_quota(s, FIRST_UID),
					      history_has_quota(s, FIRST_UID + 1)};

	for (int number = 0; number < history.job_count; number++) {
		const struct user_job *job = &history.jobs[number];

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
		if (s->now_us > since_us + GRACE_US &&
		    truth_job(s, history.jobs[number].id, &record))
			history_fail(s, "freed results use no quota", number, record.reason);
		history_pass_time(s, SECOND_US);
	}
	history_pass_time(s, 5 * SECOND_US);
	for (number = 0; number < history.job_count; number++) {
		struct user_job *job = &history.jobs[number];

		if (job->has_waited || !is_ready(s, job) || history_has_quota(s, job->uid))
			continue;
		job->has_waited = true;
		events_seen[SEEN_WAITED]++;
	}
}

static bool may_hold_results(const struct sim *s, uint32_t uid)
{
	for (int number = 0; number < history.job_count; number++) {
		const enum model_verdict verdict = history_verdict(s, number);

		if (history.jobs[number].uid == uid && verdict != MODEL_NOT_ENDED &&
		    verdict != MODEL_CACHE)
			return true;
	}
	return false;
}

static bool names_owner(const char *text, uint32_t uid)
{
	char name[16];

	snprintf(name, sizeof(name), "uid %u", uid);
	return strstr(text, name) || (uid == ADMIN_UID && strstr(text, "root"));
}

static bool is_wait_explained(struct sim *s, uint32_t uid)
{
	const struct host *director = check_director(s);
	AUTO_PROBLEMS problems = {0};

	if (director)
		director_list_problems(director->node->director, &problems);
	problem_list_finish(&problems);
	for (uint32_t i = 0; i < problems.count; i++) {
		const struct problem *problem = &problems.items[i];

		if (!names_owner(problem->subject, uid))
			continue;
		if (problem->kind == PROBLEM_NO_WORKER)
			return true;
		if (problem->kind == PROBLEM_RESULTS_FULL && may_hold_results(s, uid)) {
			events_seen[SEEN_NAMED]++;
			return true;
		}
	}
	return false;
}

static void check_waits_are_explained(struct sim *s)
{
	struct job record;

	for (int number = 0; number < history.job_count; number++) {
		const struct user_job *job = &history.jobs[number];
		const uint64_t deadline_us = s->now_us + GRACE_US;

		while (!s->broken && is_ready(s, job) && truth_job(s, job->id, &record) &&
		       record.state == JOB_QUEUED && !is_wait_explained(s, job->uid)) {
			if (s->now_us > deadline_us)
				history_fail(s,
					     "a job starts, or a problem names who can make room",
					     number, record.reason);
			history_pass_time(s, SECOND_US);
		}
	}
}

void history_await_members(struct sim *s)
{
	const uint64_t deadline_us = s->now_us + GRACE_US;

	while (!s->broken && s->now_us < deadline_us && check_views_agree(s) < HOSTS)
		history_pass_time(s, SECOND_US);
}

void history_check_cluster(struct sim *s)
{
	history_await_members(s);
	check_jobs_start(s);
	check_waits_are_explained(s);
	check_need_is_bounded(s);
	history_check_disks(s);
	check_needed_results(s);
}
