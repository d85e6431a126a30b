/* Counts quick failures, and starts and ends the pauses that follow from them. */
#include "sched/director/control/workers/failing_workers.h"

#include <stdio.h>
#include <string.h>
#include <sys/param.h>

#include "core/base/text.h"
#include "sched/director/control/context.h"
#include "sched/director/control/queue/retry_waits.h"
#include "sched/director/control/txn.h"
#include "sched/director/control/workers/announce.h"
#include "sched/director/control/workers/pause_records.h"
#include "sched/director/placement/placement.h"
#include "sched/shared/auth/owner.h"
#include "sched/shared/job/cause_rules.h"
#include "sched/shared/job/parallel_steps.h"

#define QUICK_US        (60 * (uint64_t)SECOND_US)
#define FAILURES_MIN    3u
#define BLAMING_WORKERS 3u
#define FIRST_PAUSE_US  (10 * (uint64_t)SECOND_US)
/* A trial may cost a job. So that an array's losses are logarithmic in time, the pause for jobs that
 * have failed has no maximum. */
#define PAUSE_FACTOR 3
#define UNUSED_US    (3600 * (uint64_t)SECOND_US)
/* The other timer costs each submission at most one job. Waiting for it must not take longer than
 * submitting nothing until the pause is forgotten. */
#define LATER_PAUSE_MAX_US UNUSED_US
/* Nothing reports that a job has run for a minute, or that a trial was cancelled or lost. */
#define SWEEP_INTERVAL_US FIRST_PAUSE_US

struct failing_workers_state {
	uint64_t check_us; /* when some owner's streaks next need a review */
	uint64_t sweep_us; /* when all of them do */
	bool has_changed;  /* perhaps, since the pauses were stored */
};

static struct owner_entry *owner_of_entry(const struct job_entry *entry)
{
	return entry->flow->submitter->owner;
}

/* The commands of `witan exec` often test the machine, and are meant to fail on some. A job with `always` has
 * its own backoff. */
static bool is_ignored(const struct job_entry *entry)
{
	return entry->flow->job_class->size.never_preempts || entry->is_always;
}

static struct job_origin origin_of(const struct director *d, const struct job_entry *entry)
{
	const struct job_entry *root = entry->parent ? entry->parent : entry;
	const struct array_state *array = job_index_parent_array(&d->jobs, root);

	if (array && array->entry)
		return (struct job_origin){array->entry->submitted_us, true};
	return (struct job_origin){root->submitted_us, false};
}

static void request_review(struct director *d, struct owner_entry *owner)
{
	owner->streaks.needs_review = true;
	d->failing_workers->check_us = 0;
}

static void set_state(struct director *d, struct owner_entry *owner, struct failure_streak *streak,
		      enum streak_state state)
{
	if (state != streak->state)
		fair_queue_reconsider(&d->jobs.fair_queue);
	failure_streaks_set_state(&owner->streaks, streak, state);
}

static void end_streak(struct director *d, struct owner_entry *owner, struct failure_streak *streak)
{
	if (streak->state != STREAK_COUNTING)
		fair_queue_reconsider(&d->jobs.fair_queue);
	failure_streaks_remove(&owner->streaks, streak);
	request_review(d, owner); /* which frees an owner that is no longer needed */
}

/* --- Outcomes --- */

static bool is_exempt(const struct failure_streak *streak, struct job_origin origin)
{
	return streak->later_jobs_pass && job_origin_is_later(origin, streak->latest);
}

static void exempt_later_jobs(struct failure_streak *streak)
{
	streak->later_jobs_pass = true;
	streak->count = 0;
}

/* For a job that has passed. The worker may lack something that only the failing jobs need, so a
 * later job ends a pause only if it has had their trial, or none of them waits. */
static bool ends_streak(const struct director *d, const struct job_entry *entry,
			const struct failure_streak *streak, uint64_t assigned_us)
{
	return streak->state == STREAK_COUNTING ||
	       !job_origin_is_later(origin_of(d, entry), streak->latest) ||
	       assigned_us >= streak->any_job.due_us || owner_of_entry(entry)->queued == 0;
}

/* An attempt from before the streak says nothing about the worker since. */
static void record_pass(struct director *d, const struct job_entry *entry, struct id worker,
			uint64_t assigned_us)
{
	struct owner_entry *owner = owner_of_entry(entry);
	struct failure_streak *streak = failure_streaks_find(&owner->streaks, worker);

	if (!streak || (streak->state != STREAK_COUNTING && assigned_us <= streak->first_stamp))
		return;
	if (ends_streak(d, entry, streak, assigned_us)) {
		end_streak(d, owner, streak);
		return;
	}
	exempt_later_jobs(streak);
	request_review(d, owner);
}

static void record_success(struct director *d, const struct job_entry *entry, struct id worker,
			   uint64_t assigned_us)
{
	struct failure_streaks *streaks = &owner_of_entry(entry)->streaks;

	streaks->success_worker = worker;
	streaks->success_origin = origin_of(d, entry);
	streaks->success_us = d->wall_us;
	streaks->blamed_stamp = 0;
	record_pass(d, entry, worker, assigned_us);
}

static struct trial_timer timer_of(const struct director *d, uint64_t length_us)
{
	return (struct trial_timer){length_us, d->wall_us + length_us};
}

static void await_next_trial(struct director *d, struct owner_entry *owner,
			     struct failure_streak *streak)
{
	streak->trial_stamp = txn_last_stamp(d);
	streak->may_be_repaired = false;
	set_state(d, owner, streak, STREAK_PAUSED);
}

/* Only a timer that has run out grows, so a pause never grows faster than time passes. */
static void lengthen_pause(const struct director *d, struct failure_streak *streak,
			   struct job_origin origin)
{
	struct trial_timer *timer = &streak->any_job;

	if (d->wall_us < timer->due_us && job_origin_is_later(origin, streak->latest))
		timer = &streak->later_job;
	if (d->wall_us < timer->due_us)
		return;
	const uint64_t max_us = timer == &streak->later_job ? LATER_PAUSE_MAX_US : UINT64_MAX;

	*timer = timer_of(d, MIN(PAUSE_FACTOR * timer->length_us, max_us));
	streak->is_logged = false;
}

/* Returns whether the attempt was a trial. `flow` is that of the whole job. */
static bool record_failure(struct director *d, const struct job_entry *entry,
			   const struct job_flow *flow, struct id worker)
{
	struct owner_entry *owner = owner_of_entry(entry);
	struct failure_streak *streak = failure_streaks_find(&owner->streaks, worker);
	const struct job_origin origin = origin_of(d, entry);

	if (!streak) {
		streak = failure_streaks_add(&owner->streaks, worker);
		streak->first = origin;
		streak->first_stamp = entry->assigned_us;
	}
	const bool is_trial =
		streak->state != STREAK_COUNTING && entry->assigned_us > streak->trial_stamp;

	streak->count += !id_equal(streak->last_job, entry->id);
	streak->last_job = entry->id;
	streak->used_us = d->wall_us;
	if (is_exempt(streak, origin)) {
		if (streak->count < FAILURES_MIN)
			return false;
		streak->later_jobs_pass = false;
		streak->later_job = timer_of(d, FIRST_PAUSE_US);
		await_next_trial(d, owner, streak);
	} else if (is_trial) {
		lengthen_pause(d, streak, origin);
		await_next_trial(d, owner, streak);
	} else if (streak->state == STREAK_COUNTING && streak->count >= FAILURES_MIN) {
		streak->paused_us = d->wall_us;
		streak->blaming_workers =
			placement_count_eligible(&d->workers, flow, BLAMING_WORKERS);
		streak->any_job = streak->later_job = timer_of(d, FIRST_PAUSE_US);
		await_next_trial(d, owner, streak);
	}
	if (origin.submitted_us > streak->latest.submitted_us)
		streak->latest = origin;
	request_review(d, owner);
	return is_trial;
}

/* Includes the tasks that have ended. */
static uint32_t list_tasks(const struct director *d, const struct job_entry *gang,
			   struct parallel_step tasks[STEPS_MAX])
{
	struct job job;

	return txn_read_job(d, gang, &job) == OK ? parallel_steps_list(&job, tasks) : 0;
}

/* The first task of a multi-node job often starts the work on all nodes, as with srun or mpirun. It
 * then fails whichever node is broken, and the other tasks succeed. */
static bool record_failure_on_all_nodes(struct director *d, const struct job_entry *first_task)
{
	struct parallel_step tasks[STEPS_MAX];
	const uint32_t count = list_tasks(d, first_task->parent, tasks);
	bool is_trial = false;

	for (uint32_t rank = 0; rank < count; rank++)
		is_trial |=
			record_failure(d, first_task, first_task->parent->flow, tasks[rank].worker);
	return is_trial;
}

void failing_workers_observe_gang_success(struct director *d, const struct job_entry *gang)
{
	struct parallel_step tasks[STEPS_MAX];
	const uint32_t count = list_tasks(d, gang, tasks);

	for (uint32_t rank = 0; rank < count; rank++)
		record_success(d, gang, tasks[rank].worker, tasks[rank].assigned_us);
}

static bool is_task(const struct job_entry *entry)
{
	return entry->parent && entry->parent->flow->job_class->size.nodes > 0;
}

static bool marks_worker(const struct attempt_report *report)
{
	return cause_rule(cause_of_failure(report->end_reason, report->code, report->signal))
		->marks_worker;
}

/* A worker on which only a later step fails is failing too. */
static bool is_last_step(const struct job_entry *entry, const struct job *job)
{
	return !entry->resolves_image &&
	       job_next_step(job, job->step + 1) == job_spec_step_count(&job->spec);
}

static bool was_quick(const struct attempt_report *report)
{
	return report->ended_wall_us - MIN(report->started_wall_us, report->ended_wall_us) <
	       QUICK_US;
}

bool failing_workers_observe(struct director *d, const struct job_entry *entry,
			     const struct job *job, const struct attempt_report *report)
{
	if (is_ignored(entry))
		return false;
	if (report->code == 0 && report->signal == 0) {
		if (!is_task(entry) && is_last_step(entry, job))
			record_success(d, entry, entry->worker_id, entry->assigned_us);
		return false;
	}
	if (!was_quick(report)) {
		record_pass(d, entry, entry->worker_id, entry->assigned_us);
		return false;
	}
	if (entry->state != JOB_EXECUTING || !marks_worker(report))
		return false;
	const struct job_flow *flow = is_task(entry) ? entry->parent->flow : entry->flow;
	const bool is_trial = is_task(entry) && entry->step == 0
				      ? record_failure_on_all_nodes(d, entry)
				      : record_failure(d, entry, flow, entry->worker_id);

	return is_trial && job_retry_may_move(job) &&
	       placement_flow_requirements(&d->workers, flow).avoidance != AVOID_NONE;
}

bool failing_workers_observe_input_refusal(struct director *d, struct job_entry *entry,
					   const struct job *job)
{
	const struct job_entry *whole = is_task(entry) ? entry->parent : entry;

	(void)record_failure(d, entry, whole->flow, entry->worker_id);
	return failing_workers_add_refuser(d, entry, job);
}

bool failing_workers_add_refuser(struct director *d, struct job_entry *entry, const struct job *job)
{
	struct job_entry *whole = is_task(entry) ? entry->parent : entry;

	if (!is_task(entry) && (job_workdir_exists(job) || parallel_sibling_uses_workdir(job)))
		return false;
	job_index_add_refuser(&d->jobs, whole, entry->worker_id);
	return placement_flow_requirements(&d->workers, whole->flow).avoidance == AVOID_FOR_RETRY;
}

void failing_workers_assigned(struct director *d, const struct job_entry *entry)
{
	struct owner_entry *owner = owner_of_entry(entry);
	struct failure_streak *pause =
		failure_streaks_find_pause(&owner->streaks, entry->worker_id);

	owner->streaks.was_used = true;
	if (pause && !is_ignored(entry) && !is_exempt(pause, origin_of(d, entry)))
		set_state(d, owner, pause, STREAK_ON_TRIAL);
}

/* --- Reviews --- */

static bool counts_for(const struct job_entry *entry, const struct owner_entry *owner)
{
	return owner_of_entry(entry) == owner && !is_ignored(entry);
}

/* Returns whether a job that has run for a minute ends the streak. */
static bool check_lasting_jobs(const struct director *d, const struct owner_entry *owner,
			       struct failure_streak *streak, const struct worker_entry *worker)
{
	if (!worker_entry_is_attached(worker))
		return false;
	for (const struct job_entry *entry = worker_jobs_first(worker); entry;
	     entry = worker_jobs_next(entry)) {
		if (!counts_for(entry, owner) || entry->assigned_us <= streak->first_stamp ||
		    entry->started_us == 0 ||
		    MAX(entry->assigned_us, entry->started_us) > d->wall_us - QUICK_US)
			continue;
		if (ends_streak(d, entry, streak, entry->assigned_us))
			return true;
		if (!streak->later_jobs_pass)
			exempt_later_jobs(streak);
	}
	return false;
}

static bool has_trial(const struct director *d, const struct owner_entry *owner,
		      const struct failure_streak *streak, const struct worker_entry *worker)
{
	for (const struct job_entry *entry = worker_jobs_first(worker); entry;
	     entry = worker_jobs_next(entry))
		if (counts_for(entry, owner) && entry->assigned_us > streak->trial_stamp &&
		    !is_exempt(streak, origin_of(d, entry)))
			return true;
	return false;
}

/* Undo the effect of a clock that has been set back. */
static void follow_clock(const struct director *d, struct failure_streak *streak)
{
	streak->first_stamp = MIN(streak->first_stamp, txn_last_stamp(d));
	streak->trial_stamp = MIN(streak->trial_stamp, txn_last_stamp(d));
	streak->latest.submitted_us = MIN(streak->latest.submitted_us, txn_last_stamp(d));
	streak->paused_us = MIN(streak->paused_us, d->wall_us);
	streak->any_job.due_us =
		MIN(streak->any_job.due_us, d->wall_us + streak->any_job.length_us);
	streak->later_job.due_us =
		MIN(streak->later_job.due_us, d->wall_us + streak->later_job.length_us);
}

static enum streak_state state_of_pause(const struct director *d, const struct owner_entry *owner,
					const struct failure_streak *streak,
					const struct worker_entry *worker)
{
	if (has_trial(d, owner, streak, worker))
		return STREAK_ON_TRIAL;
	if (streak->may_be_repaired || streak->any_job.due_us <= d->wall_us)
		return STREAK_AWAITING_TRIAL;
	return streak->later_job.due_us <= d->wall_us ? STREAK_AWAITING_LATER_JOB : STREAK_PAUSED;
}

static void review_streak(struct director *d, struct owner_entry *owner,
			  struct failure_streak *streak)
{
	const struct worker_entry *worker = worker_table_find(&d->workers, streak->worker);

	if (owner->queued > 0 || owner->streaks.was_used || streak->used_us > d->wall_us)
		streak->used_us = d->wall_us;
	follow_clock(d, streak);
	if (!worker || streak->used_us + UNUSED_US <= d->wall_us ||
	    (streak->later_jobs_pass && owner->queued == 0) ||
	    check_lasting_jobs(d, owner, streak, worker)) {
		end_streak(d, owner, streak);
		return;
	}
	if (streak->state == STREAK_COUNTING)
		return;
	set_state(d, owner, streak, state_of_pause(d, owner, streak, worker));
	/* That depends on the first job of each flow, which changes without notice. */
	if (streak->state == STREAK_AWAITING_LATER_JOB && owner->queued > 0)
		fair_queue_reconsider(&d->jobs.fair_queue);
}

/* A recent success counts too, because a worker with very short jobs is often between two. */
static bool runs_elsewhere(const struct director *d, const struct owner_entry *owner,
			   struct job_origin origin)
{
	const struct failure_streaks *streaks = &owner->streaks;

	if (streaks->success_us + QUICK_US > d->wall_us &&
	    job_origin_is_related(streaks->success_origin, origin) &&
	    !failure_streaks_find_pause(streaks, streaks->success_worker))
		return true;
	for (uint32_t i = 0; owner->running.slots > 0 && i < d->workers.count; i++) {
		const struct worker_entry *worker = d->workers.entries[i];

		if (failure_streaks_find_pause(streaks, worker->id))
			continue;
		for (const struct job_entry *entry = worker_jobs_first(worker); entry;
		     entry = worker_jobs_next(entry))
			if (counts_for(entry, owner) &&
			    job_origin_is_related(origin_of(d, entry), origin))
				return true;
	}
	return false;
}

/* The last few of the jobs that were at fault are too few to fail on enough workers again. */
static bool is_from_last_blamed_jobs(const struct owner_entry *owner,
				     const struct failure_streak *streak)
{
	return owner->queued == 0 && streak->latest.submitted_us <= owner->streaks.blamed_stamp;
}

static bool jobs_are_at_fault(const struct director *d, const struct owner_entry *owner)
{
	const struct failure_streak *oldest = NULL;

	for (uint32_t i = 0; i < owner->streaks.count; i++) {
		const struct failure_streak *streak = &owner->streaks.items[i];

		if (streak->state == STREAK_COUNTING)
			continue;
		if (owner->streaks.count < streak->blaming_workers &&
		    !is_from_last_blamed_jobs(owner, streak))
			return false;
		if (!oldest || streak->first_stamp < oldest->first_stamp)
			oldest = streak;
	}
	return oldest && !runs_elsewhere(d, owner, oldest->first);
}

static void log_pause(struct director *d, const struct owner_entry *owner,
		      struct failure_streak *streak)
{
	const struct worker_entry *worker = worker_table_find(&d->workers, streak->worker);
	const uint64_t length_us = streak->any_job.length_us;
	char name[NAME_MAX_LEN + 1];

	streak->is_logged = true;
	if (!outbox_has_space(d->outbox))
		return;
	/* A few faulty jobs cause short pauses on healthy workers too. */
	outbox_log(d->outbox, length_us > QUICK_US ? LOG_LEVEL_WARN : LOG_LEVEL_INFO,
		   "jobs fail quickly on a worker, pausing it for their owner: id=%s name=%s "
		   "owner=%s failures=%u seconds=%llu",
		   id_text(worker->id).s, worker_entry_name(worker, name), owner->key,
		   streak->count, (unsigned long long)(length_us / SECOND_US));
}

static void review(struct director *d, struct owner_entry *owner)
{
	struct failure_streaks *streaks = &owner->streaks;

	for (uint32_t i = streaks->count; i-- > 0;)
		review_streak(d, owner, &streaks->items[i]);
	if (jobs_are_at_fault(d, owner)) {
		streaks->blamed_stamp = txn_last_stamp(d);
		while (streaks->count > 0)
			end_streak(d, owner, &streaks->items[streaks->count - 1]);
	}
	for (uint32_t i = 0; i < streaks->count; i++)
		if (streaks->items[i].state != STREAK_COUNTING && !streaks->items[i].is_logged)
			log_pause(d, owner, &streaks->items[i]);
	streaks->needs_review = streaks->was_used = false;
}

/* When a timer will change the state of one of the pauses, on the wall clock. */
static uint64_t next_trial_us(const struct failure_streaks *streaks)
{
	uint64_t due_us = UINT64_MAX;

	for (uint32_t i = 0; streaks->paused_count > 0 && i < streaks->count; i++) {
		const struct failure_streak *streak = &streaks->items[i];

		if (streak->state == STREAK_PAUSED)
			due_us = MIN(due_us, streak->later_job.due_us);
		if (streak->state == STREAK_PAUSED || streak->state == STREAK_AWAITING_LATER_JOB)
			due_us = MIN(due_us, streak->any_job.due_us);
	}
	return due_us;
}

static void schedule_sweep(struct director *d)
{
	struct failing_workers_state *state = d->failing_workers;

	state->sweep_us = MIN(state->sweep_us, d->now_us + SWEEP_INTERVAL_US);
	state->check_us = MIN(state->check_us, state->sweep_us);
}

static void failing_workers_turn(struct director *d)
{
	struct failing_workers_state *state = d->failing_workers;
	struct owner_table *owners = &d->jobs.fair_queue.owners;
	const bool sweeps = d->now_us >= state->sweep_us;
	uint64_t trial_us = UINT64_MAX;
	bool has_streaks = false;

	if (d->now_us < state->check_us)
		return;
	for (uint32_t i = owners->count; i-- > 0;) {
		struct owner_entry *owner = owners->entries[i];
		const bool is_due = owner->streaks.needs_review ||
				    (sweeps && owner->streaks.count > 0) ||
				    next_trial_us(&owner->streaks) <= d->wall_us;

		if (is_due)
			review(d, owner);
		trial_us = MIN(trial_us, next_trial_us(&owner->streaks));
		has_streaks |= owner->streaks.count > 0;
		if (is_due)
			owner_table_remove_if_unused(owners, owner);
	}
	if (sweeps)
		state->sweep_us = UINT64_MAX;
	state->check_us = state->sweep_us;
	if (trial_us != UINT64_MAX)
		state->check_us = MIN(state->check_us, d->now_us + (trial_us - d->wall_us));
	if (has_streaks)
		schedule_sweep(d);
	state->has_changed = true;
}

void failing_workers_store(struct director *d)
{
	if (!d->failing_workers->has_changed)
		return;
	d->failing_workers->has_changed = false;
	if (pause_records_store(d, d->wall_us - FIRST_PAUSE_US))
		schedule_sweep(d); /* the commit may fail */
}

static uint64_t failing_workers_deadline_us(const struct director *d)
{
	return d->failing_workers->check_us;
}

static void failing_workers_start(struct director *d)
{
	const uint64_t due_us = pause_records_load(d) ? 0 : UINT64_MAX;

	*d->failing_workers =
		(struct failing_workers_state){.check_us = due_us, .sweep_us = due_us};
}

static void failing_workers_stop(struct director *d)
{
	struct owner_table *owners = &d->jobs.fair_queue.owners;

	for (uint32_t i = owners->count; i-- > 0;) {
		failure_streaks_fini(&owners->entries[i]->streaks);
		owner_table_remove_if_unused(owners, owners->entries[i]);
	}
}

/* --- Operators --- */

void failing_workers_try_again(struct director *d, const struct worker_entry *worker)
{
	const struct owner_table *owners = &d->jobs.fair_queue.owners;

	for (uint32_t i = 0; i < owners->count; i++) {
		struct owner_entry *owner = owners->entries[i];
		struct failure_streak *pause =
			failure_streaks_find_pause(&owner->streaks, worker->id);

		if (!pause)
			continue;
		pause->may_be_repaired = true;
		request_review(d, owner);
	}
}

void failing_workers_forget(struct director *d, struct worker_entry *worker)
{
	const struct owner_table *owners = &d->jobs.fair_queue.owners;

	for (uint32_t i = 0; i < owners->count; i++) {
		struct owner_entry *owner = owners->entries[i];
		struct failure_streak *streak = failure_streaks_find(&owner->streaks, worker->id);

		if (streak)
			end_streak(d, owner, streak);
	}
	retry_waits_end(d, worker->id);
	if (worker_entry_is_attached(worker) && worker->unhealthy)
		announce_to_worker(d, worker);
}

static struct owner_text name_of(const struct director *d, const struct owner_entry *owner)
{
	struct owner parsed;

	if (!owner_parse(d->map, owner->key, &parsed))
		memcpy(parsed.key, owner->key, sizeof(parsed.key));
	return owner_text(d->map, &parsed);
}

bool failing_workers_describe(const struct director *d, const struct worker_entry *worker,
			      char out[WORKER_ENTRY_REASON_MAX])
{
	const struct owner_table *owners = &d->jobs.fair_queue.owners;
	const struct owner_entry *first = NULL;
	uint32_t count = 0;
	char others[32] = "", next[64] = "it will be tried with the next one";

	for (uint32_t i = 0; i < owners->count; i++) {
		if (!failure_streaks_find_pause(&owners->entries[i]->streaks, worker->id))
			continue;
		first = first ? first : owners->entries[i];
		count++;
	}
	if (!first)
		return false;
	const struct failure_streak *pause = failure_streaks_find(&first->streaks, worker->id);
	const uint64_t wait_us = MAX(pause->any_job.due_us, d->wall_us + 1) - d->wall_us;

	if (count > 1)
		snprintf(others, sizeof(others), " and %u more", count - 1);
	if (pause->state == STREAK_ON_TRIAL)
		snprintf(next, sizeof(next), "one more is being tried");
	else if (pause->state != STREAK_AWAITING_TRIAL)
		snprintf(next, sizeof(next), "next try in %s",
			 text_duration(roundup(wait_us, SECOND_US)).s);
	snprintf(out, WORKER_ENTRY_REASON_MAX, "jobs of %s%s fail quickly here; %s",
		 name_of(d, first).s, others, next);
	return true;
}

const struct director_module failing_workers_module = {
	.state = MODULE_STATE(failing_workers),
	.start = failing_workers_start,
	.stop = failing_workers_stop,
	.turn = failing_workers_turn,
	.deadline_us = failing_workers_deadline_us,
};
