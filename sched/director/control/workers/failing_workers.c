/* Counts quick failures, and starts and ends the pauses that follow from them. */
#include "sched/director/control/workers/failing_workers.h"

#include <stdio.h>
#include <string.h>
#include <sys/param.h>

#include "core/base/text.h"
#include "sched/auth/owner.h"
#include "sched/director/control/context.h"
#include "sched/director/placement/placement.h"
#include "sched/job/attempt_history.h"
#include "sched/job/parallel_steps.h"

#define QUICK_FAILURE_US (60 * (int64_t)SECOND_US)
/* A trial may cost a job, so each one that fails triples the pause. */
#define PAUSE_FACTOR       3
#define PAUSE_MIN_US       (10 * (int64_t)SECOND_US)
#define SHORT_PAUSE_MAX_US (60 * (int64_t)SECOND_US)
#define PAUSE_MAX_US       (12 * 3600 * (int64_t)SECOND_US)
/* A streak is forgotten if nothing happens for this long. */
#define IDLE_MAX_US (3600 * (int64_t)SECOND_US)
/* From the end of one job until the next has started, on a busy worker. */
#define START_DELAY_US INT64_C(50000)
/* The longest gap between the submissions of one loop. */
#define SUBMISSION_GAP_US UINT64_C(1000000)
#define REPLAY_JOBS_MAX   4096u
/* Until a pause keeps the job away, each refusal takes the worker from all owners for a second. */
#define FREE_REFUSALS_MAX 10u

/* How an attempt ended. */
struct outcome {
	struct id worker, job, array;
	uint64_t submitted_us;
	bool is_retry; /* it had failed there before, and has tries left */
	bool is_refusal;
	int64_t started_us, ended_us; /* by the worker's clock */
	int64_t seen_us;              /* the end, by the director's */
};

static int64_t now_us(const struct director *d)
{
	return (int64_t)d->now_us;
}

/* A replayed time is negative if it lies before this machine booted. */
static void schedule_check(struct director *d, int64_t at_us)
{
	d->failing_workers.check_us = MIN(d->failing_workers.check_us, (uint64_t)MAX(at_us, 0));
}

static void request_review(struct director *d, struct owner_entry *owner)
{
	owner->streaks.needs_review = true;
	schedule_check(d, now_us(d));
}

static void set_state(struct director *d, struct owner_entry *owner, struct failure_streak *streak,
		      enum streak_state state, int64_t due_us)
{
	if (state != streak->state)
		fair_queue_reconsider(&d->jobs.fair_queue);
	failure_streaks_set_state(&owner->streaks, streak, state);
	streak->due_us = due_us;
	schedule_check(d, due_us);
}

static void end_streak(struct director *d, struct owner_entry *owner, struct failure_streak *streak)
{
	if (streak->state != STREAK_COUNTING)
		fair_queue_reconsider(&d->jobs.fair_queue);
	failure_streaks_remove(&owner->streaks, streak);
	request_review(d, owner); /* which frees an owner that is no longer needed */
}

static struct owner_text name_of(const struct director *d, const struct owner_entry *owner)
{
	struct owner parsed;

	if (!owner_parse(d->map, owner->key, &parsed))
		memcpy(parsed.key, owner->key, sizeof(parsed.key));
	return owner_text(d->map, &parsed);
}

/* --- Evidence --- */

static bool belongs_to(const struct job_entry *entry, const struct owner_entry *owner)
{
	return entry->flow->submitter->owner == owner && !job_entry_is_preassigned(entry);
}

/* An attempt that lasts this long has not met whatever made the others fail. */
static int64_t survival_us(const struct failure_streak *streak)
{
	return (int64_t)SECOND_US + 4 * streak->longest_us;
}

/* Whether an attempt that started during the streak keeps running on its worker. */
static bool has_survivor(const struct director *d, const struct owner_entry *owner,
			 const struct failure_streak *streak)
{
	const struct worker_entry *worker = worker_table_find(&d->workers, streak->worker);
	const int64_t last_start_us = now_us(d) - streak->clock_offset_us - survival_us(streak);

	if (!worker || !worker_entry_is_attached(worker))
		return false;
	for (const struct job_entry *entry = worker_jobs_first(worker); entry;
	     entry = worker_jobs_next(entry))
		if (belongs_to(entry, owner) &&
		    entry->started_us > (uint64_t)streak->first_start_us &&
		    entry->started_us <= (uint64_t)MAX(last_start_us, 0))
			return true;
	return false;
}

static struct id array_of(const struct director *d, const struct job_entry *entry)
{
	const struct array_state *array =
		job_index_parent_array(&d->jobs, entry->parent ? entry->parent : entry);

	return array ? array->job : id_none;
}

/* From the weakest to the strongest. */
enum reference {
	REFERENCE_NONE,
	REFERENCE_UNRELATED,
	REFERENCE_OUTNUMBERED, /* related, but more workers fail the jobs than run them */
	REFERENCE_RELATED,
};

static bool is_related(const struct director *d, const struct job_entry *entry,
		       const struct failure_streak *streak)
{
	if (!id_is_none(streak->array))
		return id_equal(streak->array, array_of(d, entry));
	return entry->submitted_us + SUBMISSION_GAP_US >= streak->submitted_us;
}

/* After faulty jobs every worker has a streak, also the healthy ones. Those show by failing no more,
 * or they have gone on to another array. */
static bool has_left_streak(const struct director *d, const struct failure_streak *streak,
			    const struct job_entry *entry, struct id judged_array)
{
	if (streak->state != STREAK_COUNTING || entry->submitted_us < streak->submitted_us)
		return false;
	if (!id_is_none(streak->array) && !id_equal(streak->array, judged_array) &&
	    !id_equal(streak->array, array_of(d, entry)))
		return true;
	return now_us(d) > streak->last_failure_us + 2 * streak->longest_us + START_DELAY_US;
}

static enum reference reference_on(const struct director *d, const struct owner_entry *owner,
				   const struct failure_streak *streak,
				   const struct worker_entry *worker)
{
	const struct failure_streak *own = failure_streaks_find(&owner->streaks, worker->id);
	enum reference reference = REFERENCE_NONE;

	if (worker->member_state > MEMBER_SUSPECT)
		return REFERENCE_NONE;
	for (const struct job_entry *entry = worker_jobs_first(worker); entry;
	     entry = worker_jobs_next(entry)) {
		if (!belongs_to(entry, owner))
			continue;
		if (own && own->count >= STREAK_MIN &&
		    !has_left_streak(d, own, entry, streak->array))
			continue;
		if (is_related(d, entry, streak))
			return REFERENCE_RELATED;
		reference = REFERENCE_UNRELATED;
	}
	return reference;
}

static enum reference running_reference(const struct director *d, const struct owner_entry *owner,
					const struct failure_streak *streak,
					uint32_t failing_workers)
{
	enum reference best = REFERENCE_NONE;
	uint32_t related = 0;

	for (uint32_t i = 0; owner->running.slots > 0 && i < d->workers.count; i++) {
		const enum reference reference =
			reference_on(d, owner, streak, d->workers.entries[i]);

		if (reference == REFERENCE_RELATED && ++related >= failing_workers)
			return REFERENCE_RELATED;
		best = MAX(best, reference);
	}
	return MIN(best, REFERENCE_OUTNUMBERED);
}

static enum reference success_reference(const struct owner_entry *owner,
					const struct failure_streak *streak)
{
	const struct failure_streaks *streaks = &owner->streaks;

	if (id_is_none(streaks->success_worker) ||
	    failure_streaks_is_failing(&owner->streaks, streaks->success_worker) ||
	    streaks->success_us < streak->evidence_from_us)
		return REFERENCE_NONE;
	if (id_is_none(streak->array) || id_equal(streak->array, streaks->success_array))
		return REFERENCE_RELATED;
	return REFERENCE_UNRELATED;
}

/* The part of the evidence that the streaks of one array, or of no array, share. */
struct evidence {
	bool is_known;
	struct id array;
	enum reference running;
	uint32_t failing_workers;
};

static struct evidence gather_evidence(const struct director *d, const struct owner_entry *owner,
				       const struct failure_streak *streak)
{
	struct evidence evidence = {.is_known = true, .array = streak->array};
	const struct failure_streak *earliest = streak;

	for (uint32_t i = 0; i < owner->streaks.count; i++) {
		const struct failure_streak *other = &owner->streaks.items[i];

		if (!id_equal(other->array, streak->array))
			continue;
		/* Single jobs fail now and then on any worker. */
		if (id_is_none(other->array) && other->count < STREAK_MIN)
			continue;
		evidence.failing_workers++;
		if (other->submitted_us < earliest->submitted_us)
			earliest = other;
	}
	evidence.running = running_reference(d, owner, earliest, evidence.failing_workers);
	return evidence;
}

static enum reference find_reference(const struct director *d, const struct owner_entry *owner,
				     const struct failure_streak *streak, struct evidence *cached)
{
	if (!cached->is_known || !id_equal(cached->array, streak->array))
		*cached = gather_evidence(d, owner, streak);
	const enum reference best = MAX(cached->running, success_reference(owner, streak));

	return best == REFERENCE_UNRELATED && cached->failing_workers > 1 ? REFERENCE_NONE : best;
}

/* --- Outcomes --- */

static void record_success(struct director *d, struct owner_entry *owner,
			   const struct outcome *outcome)
{
	struct failure_streak *streak = failure_streaks_find(&owner->streaks, outcome->worker);

	owner->streaks.success_worker = outcome->worker;
	owner->streaks.success_array = outcome->array;
	owner->streaks.success_us = outcome->seen_us;
	/* A job that started before the streak says nothing about the worker since. */
	if (streak &&
	    (streak->state == STREAK_COUNTING || outcome->started_us >= streak->first_start_us))
		end_streak(d, owner, streak);
}

static void pause_from(struct director *d, struct owner_entry *owner, struct failure_streak *streak,
		       int64_t from_us, int64_t max_us)
{
	if (streak->state == STREAK_COUNTING)
		streak->pause_us = PAUSE_MIN_US;
	else if (streak->ends_with_retry) /* the job may be the cause */
		streak->pause_us = MIN(streak->pause_us, max_us);
	else
		streak->pause_us = MIN(PAUSE_FACTOR * streak->pause_us, max_us);
	streak->paused_us = from_us;
	set_state(d, owner, streak, STREAK_PAUSED, from_us + streak->pause_us);
}

/* Returns NULL if the failure does not count. */
static struct failure_streak *record_failure(struct director *d, struct owner_entry *owner,
					     const struct outcome *outcome)
{
	struct failure_streak *streak = failure_streaks_find(&owner->streaks, outcome->worker);
	const int64_t duration_us = outcome->ended_us - outcome->started_us;

	if (duration_us >= QUICK_FAILURE_US)
		return NULL;
	if (!streak) {
		streak = failure_streaks_add(&owner->streaks, outcome->worker);
		streak->array = outcome->array;
		streak->submitted_us = outcome->submitted_us;
		streak->first_start_us = outcome->started_us;
		streak->evidence_from_us = outcome->seen_us - QUICK_FAILURE_US;
	}
	streak->count += outcome->is_refusal || !id_equal(streak->last_job, outcome->job);
	streak->last_job = outcome->job;
	streak->last_failure_us = outcome->seen_us;
	streak->ends_with_retry = outcome->is_retry || outcome->is_refusal;
	if (!id_equal(streak->array, outcome->array))
		streak->array = id_none;
	streak->longest_us = MAX(streak->longest_us, duration_us);
	streak->clock_offset_us = outcome->seen_us - outcome->ended_us;
	streak->is_unjudged = streak->state != STREAK_PAUSED;
	if (streak->state == STREAK_COUNTING)
		streak->due_us = outcome->seen_us + IDLE_MAX_US;
	request_review(d, owner);
	return streak;
}

/* A worker's clock may hold any value. This keeps sums and differences from overflowing. */
static int64_t bounded_us(uint64_t wall_us)
{
	return (int64_t)MIN(wall_us, UINT64_C(1) << 60);
}

/* The job's own limits are the same on every worker. */
static bool exceeded_limit(const struct attempt_report *report)
{
	return strcmp(report->reason, END_TEXT_TIMEOUT) == 0 ||
	       end_text_is_out_of_memory(report->reason);
}

/* A worker on which only a later step fails is failing too. */
static bool is_last_step(const struct job_entry *entry, const struct job *job)
{
	return !entry->resolves_image &&
	       job_next_step(job, job->step + 1) == job_spec_step_count(&job->spec);
}

/* The first task of a multi-node job often starts the work on all nodes, as with srun or mpirun. It
 * then fails whichever node is broken, and the other tasks succeed. */
static void record_on_all_nodes(struct director *d, const struct job_entry *entry,
				struct outcome outcome, bool succeeded)
{
	struct owner_entry *owner = entry->flow->submitter->owner;
	struct parallel_step tasks[STEPS_MAX];
	struct job gang;

	if (txn_read_job(d, entry->parent, &gang) != OK)
		return;
	const uint32_t count = parallel_steps_list(&gang, tasks);

	for (uint32_t rank = 0; rank < count; rank++) {
		outcome.worker = tasks[rank].worker;
		if (succeeded)
			record_success(d, owner, &outcome);
		else
			(void)record_failure(d, owner, &outcome);
	}
}

static bool has_failed(const struct past_attempt *attempt)
{
	return attempt->cause == ATTEMPT_EXIT_CODE || attempt->cause == ATTEMPT_SIGNAL;
}

static bool any_failed_on(const struct past_attempt *attempts, uint32_t count, struct id worker)
{
	for (uint32_t i = 0; i < count; i++)
		if (has_failed(&attempts[i]) && id_equal(attempts[i].worker, worker))
			return true;
	return false;
}

static struct outcome outcome_of(const struct director *d, const struct job_entry *entry,
				 const struct job *job, const struct attempt_report *report)
{
	return (struct outcome){.worker = entry->worker_id,
				.job = job->id,
				.array = job->array_id,
				.submitted_us = job->submitted_us,
				.started_us = bounded_us(report->started_wall_us),
				.ended_us = bounded_us(report->ended_wall_us),
				.seen_us = now_us(d)};
}

void failing_workers_observe_gang_success(struct director *d, const struct job_entry *last_task,
					  const struct job *job,
					  const struct attempt_report *report)
{
	record_on_all_nodes(d, last_task, outcome_of(d, last_task, job, report), true);
}

void failing_workers_observe(struct director *d, const struct job_entry *entry,
			     const struct job *job, const struct attempt_report *report)
{
	struct owner_entry *owner = entry->flow->submitter->owner;
	struct outcome outcome = outcome_of(d, entry, job, report);
	const bool is_task = entry->parent && job_spec_is_gang(&job->spec);

	/* Such commands often test the machine, and are meant to fail on some. */
	if (job_spec_is_exec(&job->spec))
		return;
	if (report->code == 0 && report->signal == 0) {
		if (!is_task && is_last_step(entry, job))
			record_success(d, owner, &outcome);
	} else if (entry->state == JOB_EXECUTING && !exceeded_limit(report)) {
		struct past_attempt attempts[ATTEMPT_HISTORY_MAX];
		const uint32_t count = attempt_history_list(job->history, attempts);
		const bool ends_job =
			job->failed_tries >= job_spec_step(&job->spec, job->step).retries;

		outcome.is_retry = !ends_job && any_failed_on(attempts, count, entry->worker_id);
		if (is_task && entry->step == 0)
			record_on_all_nodes(d, entry, outcome, false);
		else
			(void)record_failure(d, owner, &outcome);
	}
}

static bool may_run_elsewhere(const struct director *d, const struct job_entry *entry,
			      const struct job *job)
{
	if (job_spec_is_gang(&job->spec))
		entry = entry->parent ? entry->parent : entry;
	else if (job_workdir_exists(job) || parallel_sibling_uses_workdir(job))
		return false;
	return placement_can_avoid_failing(&d->workers, entry->flow);
}

bool failing_workers_observe_no_room(struct director *d, const struct job_entry *entry,
				     const struct job *job)
{
	struct owner_entry *owner = entry->flow->submitter->owner;
	const int64_t ended_us = bounded_us(d->wall_us);
	const int64_t waited_us = MAX(ended_us - bounded_us(job->assigned_us), 0);
	const struct outcome outcome = {.worker = entry->worker_id,
					.job = job->id,
					.array = job->array_id,
					.submitted_us = job->submitted_us,
					.is_refusal = true,
					.started_us =
						ended_us - MIN(waited_us, QUICK_FAILURE_US / 2),
					.ended_us = ended_us,
					.seen_us = now_us(d)};
	const struct failure_streak *streak = record_failure(d, owner, &outcome);

	if (!streak || !may_run_elsewhere(d, entry, job))
		return false;
	if (streak->count < STREAK_MIN && job->attempt > FREE_REFUSALS_MAX)
		return false;
	return find_reference(d, owner, streak, &(struct evidence){0}) != REFERENCE_NONE;
}

void failing_workers_assigned(struct director *d, const struct job_entry *entry)
{
	struct owner_entry *owner = entry->flow->submitter->owner;

	if (failure_streaks_state(&owner->streaks, entry->worker_id) != STREAK_AWAITING_TRIAL)
		return;
	struct failure_streak *streak = failure_streaks_find(&owner->streaks, entry->worker_id);

	/* One more second lets the job start. */
	set_state(d, owner, streak, STREAK_ON_TRIAL,
		  now_us(d) + survival_us(streak) + (int64_t)SECOND_US);
}

/* --- Reviews --- */

static void start_pause(struct director *d, struct owner_entry *owner,
			struct failure_streak *streak, enum reference reference)
{
	const struct worker_entry *worker = worker_table_find(&d->workers, streak->worker);
	char name[NAME_MAX_LEN + 1];

	pause_from(d, owner, streak, now_us(d),
		   reference == REFERENCE_RELATED ? PAUSE_MAX_US : SHORT_PAUSE_MAX_US);
	/* A few faulty jobs cause short pauses on healthy workers too. */
	const enum log_level level =
		streak->pause_us > SHORT_PAUSE_MAX_US ? LOG_LEVEL_WARN : LOG_LEVEL_INFO;

	if (worker && outbox_has_space(d->outbox))
		outbox_log(
			d->outbox, level,
			"jobs fail quickly on a worker, pausing it for their owner: id=%s name=%s "
			"owner=%s failures=%u seconds=%lld",
			id_text(worker->id).s, worker_entry_name(worker, name), owner->key,
			streak->count,
			(long long)((streak->due_us - now_us(d)) / (int64_t)SECOND_US));
}

/* A new director has assumed a related reference worker, or that worker is gone. */
static void shorten_pause(struct director *d, struct owner_entry *owner,
			  struct failure_streak *streak)
{
	if (streak->state != STREAK_PAUSED || streak->pause_us <= SHORT_PAUSE_MAX_US)
		return;
	streak->pause_us = SHORT_PAUSE_MAX_US;
	set_state(d, owner, streak, STREAK_PAUSED, streak->paused_us + streak->pause_us);
}

/* Compare the worker with the others. */
static void judge(struct director *d, struct owner_entry *owner, struct failure_streak *streak,
		  struct evidence *evidence)
{
	const bool has_grown = streak->is_unjudged;

	streak->is_unjudged = false;
	if (streak->count < STREAK_MIN || (streak->state == STREAK_COUNTING && !has_grown))
		return;
	if (has_grown && streak->state != STREAK_COUNTING)
		streak->evidence_from_us = streak->paused_us; /* each pause needs new evidence */
	const enum reference reference = find_reference(d, owner, streak, evidence);

	if (reference == REFERENCE_NONE)
		set_state(d, owner, streak, STREAK_COUNTING, now_us(d) + IDLE_MAX_US);
	else if (has_grown)
		start_pause(d, owner, streak, reference);
	else if (reference != REFERENCE_RELATED)
		shorten_pause(d, owner, streak);
}

static void expire_state(struct director *d, struct owner_entry *owner,
			 struct failure_streak *streak)
{
	if (streak->state == STREAK_AWAITING_TRIAL)
		streak->evidence_from_us = now_us(d) - IDLE_MAX_US;
	set_state(d, owner, streak, STREAK_AWAITING_TRIAL, now_us(d) + IDLE_MAX_US);
}

static bool is_idle(const struct owner_entry *owner, const struct failure_streak *streak)
{
	return streak->state == STREAK_COUNTING ||
	       (streak->state == STREAK_AWAITING_TRIAL && owner->queued == 0);
}

static void review(struct director *d, struct owner_entry *owner)
{
	struct failure_streaks *streaks = &owner->streaks;
	struct evidence evidence = {0};

	for (uint32_t i = streaks->count; i-- > 0;) {
		struct failure_streak *streak = &streaks->items[i];
		const bool is_due = streak->due_us <= now_us(d);

		if ((is_due && is_idle(owner, streak)) || has_survivor(d, owner, streak))
			end_streak(d, owner, streak);
		else if (is_due)
			expire_state(d, owner, streak);
	}
	for (uint32_t i = 0; i < streaks->count; i++)
		judge(d, owner, &streaks->items[i], &evidence);
	streaks->needs_review = false;
}

static int64_t first_due_us(const struct failure_streaks *streaks)
{
	int64_t due_us = INT64_MAX;

	for (uint32_t i = 0; i < streaks->count; i++)
		due_us = MIN(due_us, streaks->items[i].due_us);
	return due_us;
}

void failing_workers_turn(struct director *d)
{
	struct owner_table *owners = &d->jobs.fair_queue.owners;
	int64_t next_us = INT64_MAX;

	if (d->now_us < d->failing_workers.check_us)
		return;
	for (uint32_t i = owners->count; i-- > 0;) {
		struct owner_entry *owner = owners->entries[i];
		const bool is_due =
			owner->streaks.needs_review || first_due_us(&owner->streaks) <= now_us(d);

		if (is_due)
			review(d, owner);
		next_us = MIN(next_us, first_due_us(&owner->streaks));
		if (is_due)
			owner_table_remove_if_unused(owners, owner);
	}
	d->failing_workers.check_us = UINT64_MAX;
	if (next_us != INT64_MAX)
		schedule_check(d, next_us);
}

uint64_t failing_workers_deadline_us(const struct director *d)
{
	return d->failing_workers.check_us;
}

/* --- Operators --- */

void failing_workers_try_again(struct director *d, const struct worker_entry *worker)
{
	const struct owner_table *owners = &d->jobs.fair_queue.owners;

	for (uint32_t i = 0; i < owners->count; i++) {
		struct owner_entry *owner = owners->entries[i];

		if (failure_streaks_state(&owner->streaks, worker->id) == STREAK_PAUSED)
			expire_state(d, owner, failure_streaks_find(&owner->streaks, worker->id));
	}
}

void failing_workers_forget(struct director *d, const struct worker_entry *worker)
{
	const struct owner_table *owners = &d->jobs.fair_queue.owners;

	for (uint32_t i = 0; i < owners->count; i++) {
		struct owner_entry *owner = owners->entries[i];
		struct failure_streak *streak = failure_streaks_find(&owner->streaks, worker->id);

		if (streak)
			end_streak(d, owner, streak);
	}
}

bool failing_workers_describe(const struct director *d, const struct worker_entry *worker,
			      char out[WORKER_ENTRY_REASON_MAX])
{
	const struct owner_table *owners = &d->jobs.fair_queue.owners;
	const struct owner_entry *first = NULL;
	uint32_t count = 0;
	char others[32] = "", next[64] = "one more is being tried";

	for (uint32_t i = 0; i < owners->count; i++) {
		if (failure_streaks_state(&owners->entries[i]->streaks, worker->id) ==
		    STREAK_COUNTING)
			continue;
		first = first ? first : owners->entries[i];
		count++;
	}
	if (!first)
		return false;
	const struct failure_streak *streak = failure_streaks_find(&first->streaks, worker->id);

	if (count > 1)
		snprintf(others, sizeof(others), " and %u more", count - 1);
	if (streak->state == STREAK_PAUSED)
		snprintf(next, sizeof(next), "next try in %s",
			 text_duration((uint64_t)roundup(MAX(streak->due_us - now_us(d), 1),
							 (int64_t)SECOND_US))
				 .s);
	else if (streak->state == STREAK_AWAITING_TRIAL)
		snprintf(next, sizeof(next), "it will be tried with the next one");
	snprintf(out, WORKER_ENTRY_REASON_MAX, "jobs of %s%s fail quickly here; %s",
		 name_of(d, first).s, others, next);
	return true;
}

/* --- A new director --- */

/* Assumes that the previous director had a reference worker, and that a failure after a pause was a trial. */
static void replay_failure(struct director *d, struct owner_entry *owner,
			   const struct outcome *outcome)
{
	struct failure_streak *streak = failure_streaks_find(&owner->streaks, outcome->worker);

	if (streak && streak->due_us + IDLE_MAX_US <= outcome->seen_us)
		end_streak(d, owner, streak);
	streak = record_failure(d, owner, outcome);
	if (!streak || streak->count < STREAK_MIN)
		return;
	streak->is_unjudged = false;
	if (streak->state == STREAK_COUNTING || outcome->seen_us >= streak->due_us)
		pause_from(d, owner, streak, outcome->seen_us, PAUSE_MAX_US);
}

static struct outcome past_outcome(const struct director *d, const struct job *job,
				   const struct past_attempt *attempt)
{
	const int64_t ended_us = bounded_us(attempt->ended_us);

	return (struct outcome){.worker = attempt->worker,
				.job = job->id,
				.array = job->array_id,
				.submitted_us = job->submitted_us,
				.started_us = bounded_us(attempt->started_us),
				.ended_us = ended_us,
				.seen_us = now_us(d) - MAX(bounded_us(d->wall_us) - ended_us, 0)};
}

static bool first_task_failed(const struct past_attempt *attempts, uint32_t count, uint32_t number)
{
	for (uint32_t i = 0; i < count; i++)
		if (attempts[i].number == number && attempts[i].step == 0)
			return has_failed(&attempts[i]);
	return false;
}

static void replay_job(struct director *d, const struct job *job)
{
	struct owner_table *owners = &d->jobs.fair_queue.owners;
	struct owner_entry *owner = owner_table_add(owners, OWNER_OF(d->map, job).key);
	struct past_attempt attempts[ATTEMPT_HISTORY_MAX];
	const uint32_t count = attempt_history_list(job->history, attempts);
	const bool is_gang = job_spec_is_gang(&job->spec);

	request_review(d, owner);
	if (job_spec_is_exec(&job->spec))
		return;
	for (uint32_t i = 0; i < count; i++) {
		struct outcome outcome = past_outcome(d, job, &attempts[i]);
		const bool ends_job = i + 1 == count && job->state == JOB_FAILED;

		outcome.is_retry = !ends_job && any_failed_on(attempts, i, attempts[i].worker);
		if (has_failed(&attempts[i]) ||
		    (is_gang && first_task_failed(attempts, count, attempts[i].number)))
			replay_failure(d, owner, &outcome);
		else if (is_gang && job_succeeded(job) && attempts[i].number == job->attempt)
			record_success(d, owner, &outcome);
	}
	if (!job_succeeded(job) || id_is_none(job->worker))
		return;
	const struct past_attempt last = {
		.worker = job->worker, .started_us = job->assigned_us, .ended_us = job->ended_us};
	const struct outcome outcome = past_outcome(d, job, &last);

	record_success(d, owner, &outcome);
}

static bool has_run(const struct job_entry *entry)
{
	return entry && entry->attempt > 0;
}

/* Jobs start in about the order of their submission. */
void failing_workers_start(struct director *d)
{
	const struct job_order *order = &d->jobs.order;
	uint32_t first = order->count;
	struct job job;

	d->failing_workers.check_us = UINT64_MAX;
	for (uint32_t left = REPLAY_JOBS_MAX; first > 0 && left > 0; first--)
		left -= has_run(order->slots[first - 1].entry);
	for (uint32_t i = first; i < order->count; i++)
		if (has_run(order->slots[i].entry) &&
		    txn_read_job(d, order->slots[i].entry, &job) == OK)
			replay_job(d, &job);
}

void failing_workers_stop(struct director *d)
{
	struct owner_table *owners = &d->jobs.fair_queue.owners;

	for (uint32_t i = owners->count; i-- > 0;) {
		failure_streaks_fini(&owners->entries[i]->streaks);
		owner_table_remove_if_unused(owners, owners->entries[i]);
	}
}
