/* Each seed draws a subset of the actions below, and applies random ones to a cluster with a small
 * spool, a short history and, in even seeds, a short output_keep_s. The model is told only what the users did, and
 * when their jobs ended. Results that it calls needed must be fetched with the right bytes, and those
 * that it calls freed must not keep other jobs waiting. */
#include "test/sim/retention.h"

#include <inttypes.h>

#include "core/base/must.h"
#include "test/sim/database.h"
#include "test/sim/retention_checks.h"
#include "test/sim/retention_cost.h"
#include "test/sim/retention_interim.h"
#include "test/sim/retention_rounds.h"

#define HISTORY_JOBS           6u
#define ROUNDS                 4u
#define ROUND_ACTIONS          40u
#define INTERIM_ACTIONS        80u
#define HOUR_US                (3600 * SECOND_US)
#define NEVER_US               (UINT64_MAX / 2)

#define EVENT_TEXT(name, text) text,
static const char *const event_texts[] = {EVENTS(EVENT_TEXT)};

static bool one_in(uint64_t count)
{
	return rng_below(&history.rng, count) == 0;
}

/* --- Users --- */

/* A random job with needed results, or -1. */
static int pick_needed(struct sim *s)
{
	int picked = -1;
	uint64_t count = 0;

	for (int number = 0; number < history.job_count; number++)
		if (history_verdict(s, number) == MODEL_NEEDED &&
		    !history.jobs[number].is_neglected && one_in(++count))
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
		snprintf(input, sizeof(input), "%s%s\n", id_text(history.jobs[job.input].id).s,
			 job.takes_all_files ? "" : ":log");
		spec.exec_options.files.inputs.text = bytes_str(input);
	}
	job.may_be_copied = job.replicate;
	job.id = retention_client_submit(s, job.uid, spec);
	history_watch_jobs(s);
	history.watched_position = 0; /* the new job may have ended already */
	if (id_is_none(job.id)) {
		if (job.input == MODEL_NO_INPUT || history_verdict(s, job.input) == MODEL_NEEDED)
			sim_break(s, "a job is accepted", "%s",
				  job.input == MODEL_NO_INPUT ? "" : history.jobs[job.input].story);
		return;
	}
	history.job_count++;
	history.jobs[model_submit((int)job.uid, job.replicate, job.input, job.takes_all_files)] =
		job;
	events_seen[SEEN_SUBMITTED]++;
	events_seen[SEEN_REPLICATING] += job.replicate;
	events_seen[SEEN_ARRAY] += job.archive_count > 1;
}

static void submit_producers(struct sim *s)
{
	for (uint64_t left = rng_between(&history.rng, 1, 3); left > 0; left--) {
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
	job.input = pick_needed(s);
	if (job.input < 0 || !history.jobs[job.input].has_succeeded)
		return;
	if (history.has_small_store)
		job.not_before_us = NEVER_US;
	job.uid = one_in(3) ? ADMIN_UID : history.jobs[job.input].uid;
	job.archive_count = 1;
	history.jobs[job.input].may_be_copied = true;
	history.jobs[job.input].is_neglected = one_in(job.uid == ADMIN_UID ? 2 : 3);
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
	const uint64_t delay_s = rng_between(&history.rng, KEEP_S / 2, 2 * KEEP_S);

	submit_dependent(s, (struct user_job){.takes_all_files = true,
					      .not_before_us = s->now_us + delay_s * SECOND_US});
}

/* Also of jobs whose results are confirmed or deleted. */
static void retry_failed_job(struct sim *s)
{
	struct job before, after;

	for (int number = history.job_count; number-- > 0;) {
		struct user_job *job = &history.jobs[number];

		if (!job->fails || !job->has_ended || job->input != MODEL_NO_INPUT ||
		    !truth_job(s, job->id, &before) || one_in(2))
			continue;
		(void)retention_client_act(s, job->uid, job->id, JOB_ACTION_RETRY);
		if (!truth_job(s, job->id, &after) ||
		    (after.state == JOB_FAILED && after.attempt == before.attempt))
			return;
		job->has_ended = job->is_lost = job->has_waited = job->is_seen_freed = false;
		model_retry(number);
		history.watched_position = 0;
		events_seen[SEEN_RETRIED]++;
		history_note(s, number, "retried");
		return;
	}
}

static void cancel(struct sim *s, int number)
{
	struct user_job *job = &history.jobs[number];

	job->has_ended = job->is_lost = true; /* it has saved nothing */
	model_end(number, MODEL_CANCELLED, (double)s->now_us / SECOND_US);
	model_lose(number);
	(void)retention_client_cancel(s, job->uid, job->id);
	events_seen[SEEN_CANCELLED]++;
	history_note(s, job->input, "a dependent was cancelled");
}

static void cancel_held_dependents(struct sim *s)
{
	for (int number = 0; number < history.job_count; number++)
		if (!history.jobs[number].has_ended &&
		    history.jobs[number].not_before_us == NEVER_US)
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
	const uint32_t uid = event == SEEN_FOREIGN ? ADMIN_UID : history.jobs[number].uid;
	const double started_s = (double)s->now_us / SECOND_US;
	const bool is_whole = history_download(s, number, uid, kind) == DOWNLOAD_COMPLETE;

	if (is_whole && kind == DOWNLOAD_OLD_PARTIAL)
		event = SEEN_OLD_COMPLETE; /* it had only one block */
	if (is_whole && kind == DOWNLOAD_SENT)
		model_read(number, (int)uid, MODEL_READ_SENT, started_s);
	else if (is_whole && kind == DOWNLOAD_READ)
		model_read(number, (int)uid, MODEL_READ_UNCONFIRMED, started_s);
	else if (kind != DOWNLOAD_FAILED && kind != DOWNLOAD_PARTIAL)
		model_download(number, (int)uid, is_whole);
	events_seen[event]++;
	history_note(s, number, event_texts[event]);
}

static void download_and_confirm(struct sim *s)
{
	download_job(s, pick_needed(s), DOWNLOAD_CONFIRMED, SEEN_CONFIRMED);
}

static void download_as_admin(struct sim *s)
{
	download_job(s, pick_needed(s), DOWNLOAD_CONFIRMED, SEEN_FOREIGN);
}

static void download_without_confirming(struct sim *s)
{
	if (one_in(2))
		download_job(s, pick_needed(s), DOWNLOAD_FAILED, SEEN_UNWRITTEN);
	else
		download_job(s, pick_needed(s), DOWNLOAD_PARTIAL, SEEN_PARTIAL);
}

static void read_through_api(struct sim *s)
{
	if (one_in(2))
		download_job(s, pick_needed(s), DOWNLOAD_SENT, SEEN_SENT);
	else
		download_job(s, pick_needed(s), DOWNLOAD_READ, SEEN_READ);
}

static void download_with_old_client(struct sim *s)
{
	if (one_in(3))
		download_job(s, pick_needed(s), DOWNLOAD_OLD_COMPLETE, SEEN_OLD_COMPLETE);
	else
		download_job(s, pick_needed(s), DOWNLOAD_OLD_PARTIAL, SEEN_OLD_PARTIAL);
}

static void delete_results(struct sim *s)
{
	const int number = pick_needed(s);

	if (number < 0)
		return;
	const struct user_job *job = &history.jobs[number];
	const bool was_needed = model_is_input(number);
	const bool is_deleted = retention_client_delete(s, job->uid, job->id);

	history_watch_jobs(s);
	if (is_deleted)
		model_delete(number);
	events_seen[SEEN_DELETED] += is_deleted;
	events_seen[SEEN_DELETE_REFUSED] += !is_deleted && was_needed;
	history_note(s, number, is_deleted ? "deleted" : "not deleted");
	if (!is_deleted && !was_needed && !job->has_failed_dependent &&
	    history_verdict(s, number) == MODEL_NEEDED)
		history_fail(s, "an owner can delete results", number, "refused");
}

/* Results that are confirmed at once push out everything that a worker does not protect. */
static void fill_spools(struct sim *s)
{
	const uint32_t uid = FIRST_UID + 1;

	for (uint32_t i = 0; i < 24 && !s->broken && history_has_quota(s, uid); i++) {
		const int number = history.job_count;

		submit(s,
		       (struct user_job){.uid = uid, .archive_count = 1, .input = MODEL_NO_INPUT});
		for (uint32_t waited = 0; waited < 10 && !history.jobs[number].has_ended; waited++)
			history_pass_time(s, SECOND_US / 2);
		if (s->broken || !history.jobs[number].has_ended)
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

		events_seen[SEEN_CHURN] += !id_is_none(id);
		history_watch_jobs(s);
	}
}

/* --- Administrators and faults --- */

static struct host *any_worker(struct sim *s)
{
	return &s->host[SCHEDULERS + rng_below(&history.rng, WORKERS)];
}

static void expect_moves(void)
{
	for (int number = 0; number < history.job_count; number++)
		history.jobs[number].may_be_copied = true;
}

static void replace_machine(struct sim *s, struct host *h)
{
	uint8_t seed[32];

	rng_fill(&history.rng, seed, sizeof(seed));
	host_renew(s, h, seed);
	snprintf(h->config.name, sizeof(h->config.name), "h%u-%" PRIu64, h->index, s->now_us);
	h->away_until_us = 0;
	host_start(s, h);
	history_await_members(s);
}

static void drain_worker(struct sim *s)
{
	struct host *h = any_worker(s);

	expect_moves();
	events_seen[SEEN_DRAINED] += retention_client_administer(s, h, "drain", false);
	history_pass_time(s, rng_below(&history.rng, 5 * SECOND_US));
	(void)retention_client_administer(s, h, "enable", false);
}

/* A script deletes the machine once the node has left. */
static void leave_and_delete(struct sim *s, struct host *h)
{
	expect_moves();
	leave(s, h);
	for (uint32_t i = 0; i < 30 && h->node; i++)
		history_pass_time(s, SECOND_US);
	if (h->away_until_us == UINT64_MAX) {
		events_seen[SEEN_LEFT]++;
		interim_note_departure(s, h, SEEN_INTERIM_LEFT);
		replace_machine(s, h);
		return;
	}
	events_seen[SEEN_STAYED]++;
	host_kill(s, h);
	host_start(s, h);
	(void)retention_client_administer(s, h, "enable", false);
}

static void make_worker_leave(struct sim *s)
{
	leave_and_delete(s, any_worker(s));
}

static void requeue_and_leave(struct sim *s)
{
	struct host *h = any_worker(s);

	(void)retention_client_administer(s, h, "disable", false);
	interim_requeue_on(s, h);
	leave_and_delete(s, h);
}

/* A script deletes the machine once its drain has succeeded. */
static void drain_and_delete(struct sim *s)
{
	struct host *h = any_worker(s);

	expect_moves();
	if (!retention_client_administer(s, h, "drain", false))
		return;
	events_seen[SEEN_DRAINED]++;
	interim_requeue_on(s, h);
	for (uint32_t i = 0; i < 30; i++) {
		history_pass_time(s, SECOND_US / 2);
		if (retention_client_is_drained(h)) {
			interim_note_departure(s, h, SEEN_INTERIM_DRAINED);
			host_power(s, h);
			replace_machine(s, h);
			return;
		}
	}
	(void)retention_client_administer(s, h, "enable", false);
}

/* The same once a stopped node is removed. */
static void remove_worker(struct sim *s)
{
	struct host *h = any_worker(s);

	expect_moves();
	if (one_in(2) && retention_client_administer(s, h, "drain", false))
		history_pass_time(s, 5 * SECOND_US);
	host_kill(s, h);
	history_pass_time(s, 20 * SECOND_US);
	if (retention_client_administer(s, h, "remove", false)) {
		events_seen[SEEN_REMOVED]++;
		replace_machine(s, h);
		return;
	}
	events_seen[SEEN_REMOVAL_REFUSED]++;
	host_start(s, h);
	(void)retention_client_administer(s, h, "enable", false);
}

static void lose_disk(struct sim *s)
{
	struct host *h = any_worker(s);

	if (!one_in(3))
		return;
	for (int number = 0; number < history.job_count; number++) {
		struct user_job *job = &history.jobs[number];
		const enum model_verdict verdict = history_verdict(s, number);

		job->is_reported_replicated =
			job->may_be_copied &&
			(verdict == MODEL_NEEDED || verdict == MODEL_COPIED) &&
			retention_client_is_replicated(s, job->id);
	}
	host_power(s, h);
	for (uint32_t i = 0; i < 20; i++) {
		(void)sim_run(s, s->now_us + SECOND_US);
		for (int number = 0; number < history.job_count; number++)
			if (!history.jobs[number].is_lost)
				history_excuse_if_lost(s, number, h->identity.id);
		history_watch_jobs(s);
	}
	for (uint32_t i = 0; !s->broken && !retention_client_administer(s, h, "remove", true);
	     i++) {
		if (i == 120)
			sim_break(s, "a removal can be forced", "host %u", h->index);
		history_pass_time(s, SECOND_US);
	}
	events_seen[SEEN_DISK_LOST]++;
	replace_machine(s, h);
}

static void restart(struct sim *s, struct host *h)
{
	const bool cuts_power = one_in(2);

	if (h < &s->host[SCHEDULERS])
		model_interrupt((double)s->now_us / SECOND_US, (double)s->now_us / SECOND_US);
	events_seen[cuts_power ? SEEN_POWER_CUT : SEEN_RESTARTED]++;
	if (cuts_power)
		host_power(s, h);
	else
		host_kill(s, h);
	history_pass_time(s, rng_below(&history.rng, 3 * SECOND_US));
	host_start(s, h);
}

static void restart_any(struct sim *s)
{
	restart(s, one_in(3) ? &s->host[rng_below(&history.rng, SCHEDULERS)] : any_worker(s));
}

/* The attempts save nothing, and their jobs queue unless the other worker has room. */
static void interrupt_attempts(struct sim *s)
{
	struct host *h = any_worker(s);

	(void)retention_client_administer(s, h, "disable", false);
	events_seen[SEEN_POWER_CUT]++;
	host_power(s, h);
	host_start(s, h);
}

static void enable_worker(struct sim *s)
{
	(void)retention_client_administer(s, any_worker(s), "enable", false);
}

static void kill_director(struct sim *s)
{
	struct host *director = check_director(s);

	if (!director)
		return;
	events_seen[SEEN_FAILOVER]++;
	restart(s, director);
}

/* For longer than output_keep_s. The machines return with clocks that are `error_us` ahead. */
static void switch_cluster_off(struct sim *s, uint64_t error_us)
{
	const uint64_t from_us = s->now_us, to_us = from_us + 2 * KEEP_S * SECOND_US;

	history_watch_jobs(s);
	for (uint32_t i = 0; i < HOSTS - 1; i++)
		host_power(s, &s->host[i]);
	(void)sim_run(s, to_us);
	model_interrupt((double)from_us / SECOND_US, (double)to_us / SECOND_US);
	for (uint32_t i = 0; i < HOSTS; i++)
		s->host[i].wall_offset_us = error_us;
	for (uint32_t i = 0; i < HOSTS - 1; i++)
		host_start(s, &s->host[i]);
	events_seen[SEEN_OUTAGE]++;
	history_await_members(s);
}

static void interrupt_cluster(struct sim *s)
{
	if (one_in(2))
		switch_cluster_off(s, 0);
}

/* --- Histories --- */

struct action {
	void (*apply)(struct sim *s);
	uint32_t weight;
	bool is_optional; /* half of the seeds leave it out */
};

static const struct action result_actions[] = {
	{submit_producers, 10, false},
	{download_and_confirm, 8, false},
	{download_as_admin, 2, true},
	{download_without_confirming, 6, true},
	{read_through_api, 4, true},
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
	{interrupt_cluster, 1, true},
	{0},
};

static const struct action interim_actions[] = {
	{interim_submit, 10, false},   {interim_resume, 6, false},
	{interim_cancel, 4, false},    {interim_fill_store, 2, false},
	{delete_results, 3, false},    {drain_and_delete, 2, false},
	{requeue_and_leave, 2, false}, {interrupt_attempts, 3, false},
	{enable_worker, 4, false},     {interim_requeue, 3, true},
	{drain_worker, 2, true},       {restart_any, 2, true},
	{kill_director, 2, true},      {0},
};

struct scenario {
	void (*run)(struct sim *s);
	const struct action *actions; /* ends with an empty one */
	enum archive_sizes archive_sizes;
	uint64_t files_max;       /* of the schedulers; 0 for the default */
	uint64_t small_files_max; /* the same in a quarter of the seeds */
};

static void apply_any_action(struct sim *s, const struct action *actions)
{
	const struct action *picked = NULL;
	uint32_t total = 0;

	for (uint32_t i = 0; actions[i].apply; i++) {
		if (!(history.enabled_actions & (1u << i)))
			continue;
		total += actions[i].weight;
		if (rng_below(&history.rng, total) < actions[i].weight)
			picked = &actions[i];
	}
	must(picked);
	picked->apply(s);
	/* Short pauses let the next action meet the messages of this one. */
	history_pass_time(s, rng_below(&history.rng, one_in(2) ? 20000 : 2 * SECOND_US));
	history_check_disks(s);
}

/* Nobody fetches anything, so waiting jobs can start only as results expire. */
static void let_results_expire(struct sim *s)
{
	for (int number = 0; number < history.job_count; number++)
		events_seen[SEEN_EXPIRED] +=
			history_verdict(s, number) == MODEL_NEEDED && !model_is_input(number);
	for (uint32_t i = 0; i < 4 && !s->broken; i++) {
		history_pass_time(s, KEEP_S * SECOND_US / 4);
		history_check_cluster(s);
	}
}

/* Results without a term outlast it. */
static void let_short_terms_end(struct sim *s)
{
	const int number = pick_needed(s);

	download_job(s, number, DOWNLOAD_SENT, SEEN_SENT);
	for (uint32_t i = 0; i < 4 && !s->broken; i++) {
		history_pass_time(s, HOUR_US / 4);
		history_check_cluster(s);
	}
	history_pass_time(s, 2 * GRACE_US);
	history_check_cluster(s);
	events_seen[SEEN_TERM_ENDED] += number >= 0 && history_verdict(s, number) == MODEL_CACHE;
}

static void start_cluster(struct sim *s, const struct scenario *scenario)
{
	const uint64_t files_max =
		history.has_small_store ? scenario->small_files_max : scenario->files_max;

	for (uint32_t i = 0; i < HOSTS; i++) {
		struct config *config = &s->host[i].config;

		config->slots = SLOTS;
		config->output_keep_s = history.keep_s;
		config->spool_max = SPOOL_MAX;
		if (history.has_short_history)
			config->history_jobs = config->history_failed_jobs = HISTORY_JOBS;
		if (i < SCHEDULERS && files_max > 0)
			config->files_max = files_max;
		host_start(s, &s->host[i]);
	}
	history_pass_time(s, 30 * SECOND_US);
	retention_client_open(s, scenario->archive_sizes);
	for (uint32_t i = 0; i < HOSTS; i++)
		if (i < SCHEDULERS || i == HOSTS - 1)
			(void)retention_client_administer(s, &s->host[i], "disable", false);
}

static void run_random_history(struct sim *s)
{
	for (uint32_t round = 0; round < ROUNDS && !s->broken; round++) {
		for (uint32_t i = 0; i < ROUND_ACTIONS && !s->broken; i++)
			apply_any_action(s, result_actions);
		fill_spools(s);
		history_check_cluster(s);
	}
	retention_cost_check(s);
	if (history.keep_s > 0)
		let_results_expire(s);
}

/* No job ends after the clocks have gone wrong, so the model can go on taking times from records. */
static void run_outage(struct sim *s)
{
	retention_cost_check(s);
	submit_producers(s);
	history_check_cluster(s);
	switch_cluster_off(s, 30 * 24 * HOUR_US);
	history_pass_time(s, 30 * SECOND_US);
	history_check_cluster(s);
	if (history.keep_s > 0)
		let_results_expire(s);
	else
		let_short_terms_end(s);
}

static void run_interim_history(struct sim *s)
{
	for (uint32_t i = 0; i < INTERIM_ACTIONS && !s->broken; i++)
		apply_any_action(s, interim_actions);
	interim_cancel_all(s);
	interim_fill_store(s);
	history_check_cluster(s);
}

static const struct scenario scenarios[] = {
	{retention_rounds_run, result_actions, ARCHIVES_MIXED, 0, RESULTS_BLOCK_SIZE},
	{run_random_history, result_actions, ARCHIVES_MIXED, 0, RESULTS_BLOCK_SIZE},
	{run_interim_history, interim_actions, ARCHIVES_SMALL, 512u << 10, 128u << 10},
};

static const struct scenario outage = {run_outage, result_actions, ARCHIVES_SMALL, 0,
				       RESULTS_BLOCK_SIZE};

static bool run_scenario(const struct scenario *scenario, uint64_t seed, const char *store,
			 bool loud)
{
	struct sim *s = sim_open(seed, HOSTS, SCHEDULERS);

	s->loud = loud;
	s->checks_retention = true;
	if (store && !sim_database_open(s, store))
		sim_break(s, "the store is known", "%s", store);
	history.keep_s = seed % 2 == 0 ? KEEP_S : 0;
	model_reset(history.keep_s);
	rng_init(&history.rng, ~seed);
	history.job_count = 0;
	history.watched_position = 0;
	history.has_small_store = one_in(4);
	history.has_short_history = !one_in(4);
	history.enabled_actions = 0;
	for (uint32_t i = 0; scenario->actions[i].apply; i++)
		if (!scenario->actions[i].is_optional || one_in(2))
			history.enabled_actions |= 1u << i;
	start_cluster(s, scenario);
	scenario->run(s);
	retention_client_close();

	const bool passed = !s->broken;

	if (!passed)
		printf("seed %" PRIu64 ": at %.0f s: %s: %s\n", seed, (double)s->now_us / SECOND_US,
		       s->broken, s->broken_text);
	sim_close(s);
	return passed;
}

static bool run_seed(uint64_t seed, const char *store, bool loud)
{
	for (size_t i = 0; i < sizeof(scenarios) / sizeof(*scenarios); i++)
		if (!run_scenario(&scenarios[i], seed, store, loud))
			return false;
	/* It takes long and varies little, so ten seeds have it once for each output_keep_s. */
	return seed % 10 < 8 || run_scenario(&outage, seed, store, loud);
}

bool retention_run(uint64_t first_seed, uint64_t seed_count, const char *store, bool loud)
{
	uint64_t failed = 0;
	bool lacks_events = false;

	for (uint64_t i = 0; i < seed_count; i++)
		failed += !run_seed(first_seed + i, store, loud);
	for (uint32_t i = 0; i < SEEN_COUNT && seed_count > 1; i++) {
		printf("%8" PRIu64 " %s\n", events_seen[i], event_texts[i]);
		lacks_events |= events_seen[i] == 0 && seed_count >= 10;
	}
	printf("sim: %" PRIu64 " passed, %" PRIu64 " failed%s\n", seed_count - failed, failed,
	       lacks_events ? ", but some events never occurred" : "");
	return failed == 0 && !lacks_events;
}
