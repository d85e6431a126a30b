#include "sched/job/job.h"

#include <stdio.h>
#include <string.h>

#include "core/base/must.h"
#include "core/base/text.h"
#include "core/proto/rpc.h"
#include "sched/job/parallel_steps.h"

#define TO(state) (1u << (state))

_Static_assert(JOB_STATES <= 32, "a row of moves is one word");

/* One row for each state: its name and the states it may move to. */
static const struct {
	const char *name;
	uint32_t to;
} states[JOB_STATES] = {
	[JOB_NONE] = {"none", 0},
	[JOB_PENDING] = {"pending", TO(JOB_SCHEDULED) | TO(JOB_QUEUED) | TO(JOB_STOPPED) |
					    TO(JOB_EXECUTED) | TO(JOB_CANCELLED)},
	[JOB_SCHEDULED] = {"scheduled",
			   TO(JOB_QUEUED) | TO(JOB_STOPPED) | TO(JOB_EXECUTED) | TO(JOB_CANCELLED)},
	[JOB_QUEUED] = {"queued", TO(JOB_SCHEDULED) | TO(JOB_EXECUTING) | TO(JOB_STOPPED) |
					  TO(JOB_FAILING) | TO(JOB_FAILED) | TO(JOB_EXECUTED) |
					  TO(JOB_CANCELLED)},
	[JOB_EXECUTING] = {"executing", TO(JOB_SCHEDULED) | TO(JOB_QUEUED) | TO(JOB_STOPPING) |
						TO(JOB_STOPPED) | TO(JOB_FAILING) | TO(JOB_FAILED) |
						TO(JOB_ABORTING) | TO(JOB_EXECUTED) |
						TO(JOB_CANCELLING)},
	[JOB_STOPPING] = {"stopping", TO(JOB_EXECUTING) | TO(JOB_STOPPED) | TO(JOB_FAILING) |
					      TO(JOB_FAILED) | TO(JOB_ABORTING) | TO(JOB_EXECUTED) |
					      TO(JOB_CANCELLING)},
	[JOB_STOPPED] = {"stopped", TO(JOB_PENDING) | TO(JOB_SCHEDULED) | TO(JOB_QUEUED) |
					    TO(JOB_FAILING) | TO(JOB_FAILED) | TO(JOB_EXECUTED) |
					    TO(JOB_CANCELLED)},
	[JOB_FAILING] = {"failing",
			 TO(JOB_QUEUED) | TO(JOB_FAILED) | TO(JOB_ABORTING) | TO(JOB_CANCELLING)},
	[JOB_FAILED] = {"failed", TO(JOB_QUEUED) | TO(JOB_EXECUTED) | TO(JOB_DONE)},
	[JOB_ABORTING] = {"aborting", TO(JOB_ABORTED) | TO(JOB_EXECUTED) | TO(JOB_CANCELLING)},
	[JOB_ABORTED] = {"aborted", TO(JOB_QUEUED) | TO(JOB_EXECUTED) | TO(JOB_DONE)},
	[JOB_EXECUTED] = {"executed", TO(JOB_DONE) | TO(JOB_CANCELLED)},
	[JOB_DONE] = {"done", 0},
	[JOB_CANCELLING] = {"cancelling", TO(JOB_CANCELLED)},
	[JOB_CANCELLED] = {"cancelled", TO(JOB_DONE)},
};

#define ENDED                                                                                      \
	(TO(JOB_FAILED) | TO(JOB_ABORTED) | TO(JOB_EXECUTED) | TO(JOB_DONE) | TO(JOB_CANCELLED))
#define HELD                                                                                       \
	(TO(JOB_EXECUTING) | TO(JOB_STOPPING) | TO(JOB_FAILING) | TO(JOB_ABORTING) |               \
	 TO(JOB_CANCELLING))

const char *job_state_name(enum job_state state)
{
	must(state < JOB_STATES);
	return states[state].name;
}

bool job_may_move(enum job_state from, enum job_state to)
{
	must(from < JOB_STATES);
	must(to < JOB_STATES);
	return (states[from].to & TO(to)) != 0;
}

bool job_is_ended(enum job_state state)
{
	must(state < JOB_STATES);
	return (ENDED & TO(state)) != 0;
}

bool job_is_held(enum job_state state)
{
	must(state < JOB_STATES);
	return (HELD & TO(state)) != 0;
}

bool job_is_array(const struct job *job)
{
	return job->task.array.step > 0;
}

bool job_is_element(const struct job *job)
{
	return !id_is_none(job->array);
}

bool job_went_well(const struct job *job)
{
	return job->state == JOB_EXECUTED || (job->state == JOB_DONE && !job->in_vain);
}

struct attempt job_attempt(const struct job *job)
{
	return (struct attempt){.job = job->id, .step = job->step, .number = job->number};
}

static void say(struct job *job, const char *why)
{
	snprintf(job->why, sizeof(job->why), "%s", why);
}

static void say_due(struct job *job)
{
	snprintf(job->why, sizeof(job->why), "waits for %s", text_time(job->due_us).s);
}

void job_move(struct job *job, enum job_state to)
{
	must(job_may_move(job->state, to));
	job->state = to;
}

static void end(struct job *job, enum job_state to, const char *why, uint64_t stamp_us)
{
	job_move(job, to);
	must(job_is_ended(to));
	job->ended_us = stamp_us;
	say(job, why);
}

/* All its steps ended well, or were skipped. */
static void end_well(struct job *job, const char *why, uint64_t stamp_us)
{
	end(job, JOB_EXECUTED, why, stamp_us);
	if (!job->task.keep)
		job_move(job, JOB_DONE);
}

/* It is with no worker now. */
static void let_go(struct job *job, enum job_state to)
{
	job_move(job, to);
	job->worker = id_none;
	job->worker_boot = 0;
}

/* --- steps --- */

bool job_shares(const struct job *job)
{
	return task_steps(&job->task) > 1;
}

const char *job_step_text(const struct job *job, uint32_t step, char out[STEP_TEXT_MAX])
{
	struct step s = task_step(&job->task, step);

	if (s.name[0])
		snprintf(out, STEP_TEXT_MAX, "%s", s.name);
	else
		snprintf(out, STEP_TEXT_MAX, "%u", step + 1);
	return out;
}

bool job_roams(const struct job *job, uint32_t step)
{
	return job->task.steps.len > 0 && task_step(&job->task, step).on.len > 1;
}

const char *job_group(const struct job *job, uint32_t step)
{
	return job_roams(job, step) ? "" : job->task.group;
}

struct bytes job_on(const struct job *job, uint32_t step)
{
	return job_roams(job, step) ? task_step(&job->task, step).on : job->task.on;
}

uint32_t job_next_step(const struct job *job, uint32_t from)
{
	uint32_t count = task_steps(&job->task);

	while (from < count && stepped_get(job->stepped, from).state == STEP_SKIPPED)
		from++;
	return from;
}

bool job_has_begun(const struct job *job)
{
	uint32_t count = task_steps(&job->task);

	for (uint32_t i = 0; i < count; i++) {
		struct stepped s = stepped_get(job->stepped, i);

		if (s.state != STEP_WAITS && s.number >= job->run && id_same(s.worker, job->home))
			return true;
	}
	return false;
}

static void note_step(struct job *job, const struct report *r, struct buffer *room)
{
	struct stepped s = {.state = r->code == 0 && r->signal == 0 ? STEP_GOOD : STEP_FAILED,
			    .worker = job->worker,
			    .number = job->number,
			    .code = r->code,
			    .began_us = r->began_wall_us,
			    .ended_us = r->ended_wall_us,
			    .out_size = r->out_size,
			    .err_size = r->err_size};

	if (job_shares(job))
		job->stepped = stepped_set(job->stepped, job->step, &s, room);
}

bool job_lost_home(const struct job *job)
{
	uint32_t count = task_steps(&job->task);

	for (uint32_t i = 0; i < count && id_is_none(job->home); i++)
		if (stepped_get(job->stepped, i).state == STEP_GOOD && !job_roams(job, i))
			return true;
	return false;
}

void job_begin_anew(struct job *job, struct buffer *room)
{
	job->stepped = stepped_anew(job->stepped, room);
	job->step = job_next_step(job, 0);
	job->tries = 0;
	job->home = id_none;
	job->run = 0;
	job->strands = (struct bytes){0};
	job->anew = false;
	must(job->step < task_steps(&job->task));
}

/* --- an attempt's way --- */

static void say_paused(struct job *job)
{
	char text[STEP_TEXT_MAX];

	snprintf(job->why, sizeof(job->why), "paused before step %s: witan job resume %.8s",
		 job_step_text(job, job->step, text), id_text(job->id).s);
}

/* It waits for its time, a person, or a worker. */
static void set_out(struct job *job)
{
	if (task_step(&job->task, 0).pause) {
		job->state = JOB_STOPPED;
		say_paused(job);
	} else {
		job->state = job->due_us ? JOB_SCHEDULED : JOB_QUEUED;
		if (job->due_us)
			say_due(job);
	}
}

void job_submit(struct job *job)
{
	must(job->state == JOB_NONE);
	job->due_us = job->task.not_before_us;
	job->tally.next = job->task.array.first;
	if (job->task.after.len > 0)
		job->state = JOB_PENDING;
	else
		set_out(job);
}

void job_release(struct job *job)
{
	must(job->state == JOB_PENDING);
	must(job->task.after.len == 0);
	say(job, "");
	set_out(job);
}

void job_due(struct job *job)
{
	job_move(job, JOB_QUEUED);
	job->due_us = 0;
	if (job->number == 0)
		say(job, "");
}

/* Of what begins now: counted over the whole job, whichever step it is of. */
static uint32_t next_number(struct job *job)
{
	uint32_t *last = job->beside ? &job->last : &job->number;

	must(*last < UINT32_MAX);
	return ++*last;
}

void job_assign(struct job *job, struct id worker, uint64_t worker_boot, uint64_t stamp_us)
{
	must(!id_is_none(worker));
	job_move(job, JOB_EXECUTING);
	job->number = next_number(job);
	job->worker = worker;
	job->worker_boot = worker_boot;
	job->assigned_us = stamp_us;
	if (job_shares(job) && id_is_none(job->home) && !job_roams(job, job->step)) {
		job->home = worker;
		job->run = job->number;
	}
	say(job, "");
}

/* Where no step ended nothing binds it. */
static void leave_home(struct job *job)
{
	if (job_has_begun(job) || block_is_at_home(job))
		return;
	job->home = id_none;
	job->run = 0;
}

void job_requeue(struct job *job, const char *why)
{
	must(job->number > 0);
	must(why[0] != '\0');
	let_go(job, job->state == JOB_STOPPING ? JOB_STOPPED : JOB_QUEUED);
	leave_home(job);
	say(job, why);
}

void job_lose(struct job *job, enum lost lost, const char *why, uint64_t stamp_us,
	      struct buffer *room)
{
	bool elsewhere = job_roams(job, job->step) && !id_same(job->worker, job->home);
	bool all = lost == LOST_HOME && !elsewhere;

	must(why[0] != '\0');
	if (job->state == JOB_CANCELLING) {
		job_give_up(job, why, stamp_us);
	} else if (job->state == JOB_ABORTING) {
		end(job, JOB_ABORTED, why, stamp_us);
	} else if (job->task.on_lost != ON_LOST_RESTART) {
		job_fail(job, why, stamp_us);
	} else {
		if (all && !job->beside)
			job_begin_anew(job, room);
		leave_home(job);
		if (job_is_held(job->state))
			let_go(job, job->state == JOB_STOPPING ? JOB_STOPPED : JOB_QUEUED);
		say(job, why);
	}
	if (all && job->beside) {
		job->anew = job->state != JOB_CANCELLED; /* when the others have ended */
	} else if (all && job_is_ended(job->state)) {
		job->home = id_none;
		job->run = 0;
	}
}

/* Twice as long before each try, and never too long. */
uint64_t job_pause_us(const struct job *job)
{
	uint64_t ms = task_step(&job->task, job->step).backoff_ms;

	must(job->tries > 0);
	for (uint32_t i = 1; i < job->tries && ms < STEP_PAUSE_MAX_MS; i++)
		ms *= 2;
	return (ms < STEP_PAUSE_MAX_MS ? ms : STEP_PAUSE_MAX_MS) * 1000;
}

/* A step failed: it is tried again, at once or later, or that was all. */
static bool try_again(struct job *job, const char *why, uint64_t stamp_us)
{
	struct step s = task_step(&job->task, job->step);
	char text[STEP_TEXT_MAX];

	if (job->state == JOB_ABORTING || job->tries >= s.retries) {
		end(job, job->state == JOB_ABORTING ? JOB_ABORTED : JOB_FAILED, why, stamp_us);
		return false;
	}
	job->tries++;
	snprintf(job->why, sizeof(job->why), "try %u of %u%s%s ended with code %d", job->tries,
		 s.retries + 1, job_shares(job) ? " of step " : "",
		 job_shares(job) ? job_step_text(job, job->step, text) : "", job->code);
	if (job->state == JOB_STOPPING) {
		let_go(job, JOB_STOPPED);
	} else if (job_pause_us(job) > 0) {
		let_go(job, JOB_SCHEDULED);
	} else {
		job->number = next_number(job);
		job->assigned_us = stamp_us;
		return true;
	}
	return false;
}

/* The next one, unless somebody wants to look first. A block waits for its slots, as many as there are. */
bool job_go_on(struct job *job, uint32_t behind, const char *why, uint64_t stamp_us)
{
	uint32_t next = job_next_step(job, behind);
	char text[STEP_TEXT_MAX];
	bool pause;

	if (next == task_steps(&job->task)) {
		end_well(job, why, stamp_us);
		return false;
	}
	job->step = next;
	job->tries = 0;
	job->refusals = 0;
	job_step_text(job, next, text);
	pause = task_step(&job->task, next).pause;
	if (job->state == JOB_ABORTING) {
		end(job, JOB_ABORTED, "", stamp_us);
		snprintf(job->why, sizeof(job->why), "aborted before step %s", text);
	} else if (job->state == JOB_STOPPING || pause) {
		pause = job->state != JOB_STOPPING;
		let_go(job, JOB_STOPPED);
		snprintf(job->why, sizeof(job->why), "%s before step %s: witan job resume %.8s",
			 pause ? "paused" : "stopped", text, id_text(job->id).s);
	} else if (id_is_none(job->worker) || !id_same(job->worker, job->home) ||
		   job_roams(job, next) || block_is_wide(job)) {
		let_go(job, JOB_QUEUED);
		snprintf(job->why, sizeof(job->why), "goes on with step %s", text);
	} else {
		job->assigned_us = stamp_us;
		say(job, "");
		return true;
	}
	return false;
}

bool job_finish(struct job *job, const struct report *report, uint64_t stamp_us,
		struct buffer *room)
{
	must(attempt_same(report->attempt, job_attempt(job)));
	must(report->kind == REPORT_ENDED);
	job->code = report->code;
	job->signal = report->signal;
	job->began_us = report->began_wall_us;
	job->out_size = report->out_size;
	job->err_size = report->err_size;
	job->out_tail = report->out_tail;
	job->err_tail = report->err_tail;
	note_step(job, report, room);
	if (job->state == JOB_CANCELLING) { /* by whom it says already */
		job_move(job, JOB_CANCELLED);
		job->ended_us = stamp_us;
		return false;
	}
	if (report->code != 0 || report->signal != 0)
		return try_again(job, report->why, stamp_us);
	if (job->beside) {
		end(job, JOB_EXECUTED, report->why, stamp_us);
		return false;
	}
	return job_go_on(job, job->step + 1, report->why, stamp_us);
}

void job_complete(struct job *job, const char *why, uint64_t stamp_us)
{
	must(job_is_array(job));
	end_well(job, why, stamp_us);
}

void job_fail(struct job *job, const char *why, uint64_t stamp_us)
{
	must(why[0] != '\0');
	end(job, JOB_FAILED, why, stamp_us);
	job->code = EXIT_RUN_FAILED;
}

void job_cancel(struct job *job, const char *why, uint64_t stamp_us)
{
	if (job_is_held(job->state)) {
		job_move(job, JOB_CANCELLING);
		say(job, why);
	} else {
		end(job, JOB_CANCELLED, why, stamp_us);
	}
}

void job_give_up(struct job *job, const char *why, uint64_t stamp_us)
{
	must(job->state == JOB_CANCELLING);
	end(job, JOB_CANCELLED, why, stamp_us);
}

/* --- a person's acts --- */

const char *act_name(enum job_act act)
{
	static const char *const name[ACTS] = {"cancel", "stop", "abort",  "resume",
					       "retry",  "skip", "archive"};

	must(act < ACTS);
	return name[act];
}

#define MAY           NULL
#define IS_SO         ""
#define IDLE          "the job does not run: `witan job cancel` gives it up"
#define ENDED_ALREADY "the job has ended already"
#define LIVES         "the job has not ended: `witan job cancel` gives it up"
#define GOES          "the job is being ended: wait for that"
#define FAILS         "the job has failed: `witan job retry` begins that step again"
#define STILL         "the job is stopped: `witan job resume` lets it go on"

const char *act_refusal(enum job_act act, enum job_state state)
{
	static const char *const answer[JOB_STATES][ACTS] = {
		/*                  cancel         stop           abort */
		/*                  resume         retry          skip           archive */
		[JOB_NONE] = {ENDED_ALREADY, ENDED_ALREADY, ENDED_ALREADY, ENDED_ALREADY,
			      ENDED_ALREADY, ENDED_ALREADY, ENDED_ALREADY},
		[JOB_PENDING] = {MAY, MAY, IDLE, IS_SO, IS_SO, MAY, LIVES},
		[JOB_SCHEDULED] = {MAY, MAY, IDLE, IS_SO, IS_SO, MAY, LIVES},
		[JOB_QUEUED] = {MAY, MAY, IDLE, IS_SO, IS_SO, MAY, LIVES},
		[JOB_EXECUTING] = {MAY, MAY, MAY, IS_SO, IS_SO, MAY, LIVES},
		[JOB_STOPPING] = {MAY, IS_SO, MAY, MAY, STILL, MAY, LIVES},
		[JOB_STOPPED] = {MAY, IS_SO, IDLE, MAY, STILL, MAY, LIVES},
		[JOB_FAILING] = {MAY, GOES, MAY, GOES, GOES, GOES, GOES},
		[JOB_FAILED] = {ENDED_ALREADY, ENDED_ALREADY, ENDED_ALREADY, FAILS, MAY, MAY, MAY},
		[JOB_ABORTING] = {MAY, GOES, IS_SO, GOES, GOES, GOES, GOES},
		[JOB_ABORTED] = {ENDED_ALREADY, ENDED_ALREADY, IS_SO, FAILS, MAY, MAY, MAY},
		[JOB_EXECUTED] = {MAY, ENDED_ALREADY, ENDED_ALREADY, ENDED_ALREADY, ENDED_ALREADY,
				  ENDED_ALREADY, MAY},
		[JOB_DONE] = {ENDED_ALREADY, ENDED_ALREADY, ENDED_ALREADY, ENDED_ALREADY,
			      ENDED_ALREADY, ENDED_ALREADY, IS_SO},
		[JOB_CANCELLING] = {IS_SO, GOES, GOES, GOES, GOES, GOES, GOES},
		[JOB_CANCELLED] = {IS_SO, ENDED_ALREADY, ENDED_ALREADY, ENDED_ALREADY,
				   ENDED_ALREADY, ENDED_ALREADY, MAY},
	};

	must(act < ACTS);
	must(state < JOB_STATES);
	return answer[state][act];
}

void job_stop(struct job *job)
{
	if (job->state == JOB_EXECUTING) {
		job_move(job, JOB_STOPPING);
		return;
	}
	job_move(job, JOB_STOPPED);
	snprintf(job->why, sizeof(job->why), "stopped: witan job resume %.8s", id_text(job->id).s);
}

void job_abort(struct job *job)
{
	job_move(job, JOB_ABORTING);
}

void job_resume(struct job *job)
{
	if (job->state == JOB_STOPPING) {
		job_move(job, JOB_EXECUTING);
		return;
	}
	if (job->tries > 0)
		job->due_us = 0; /* the rest before the next try was long enough */
	if (job->task.after.len > 0) {
		job_move(job, JOB_PENDING);
		say(job, "");
		return;
	}
	job_move(job, job->due_us ? JOB_SCHEDULED : JOB_QUEUED);
	if (job->due_us)
		say_due(job);
	else
		say(job, "resumed");
}

void job_retry(struct job *job)
{
	let_go(job, JOB_QUEUED);
	job->tries = 0;
	job->refusals = 0;
	job->ended_us = 0;
	say(job, "tried again");
}

void job_archive(struct job *job)
{
	job->in_vain = !job_went_well(job);
	job_move(job, JOB_DONE);
}

void job_pass(struct job *job, uint32_t behind, uint64_t stamp_us)
{
	bool rests = job->tries > 0; /* before its next try, which there will not be */
	uint32_t next = job_next_step(job, behind);

	job->tries = 0;
	if (rests)
		job->due_us = 0;
	if (next < task_steps(&job->task)) {
		job->step = next;
		if (rests && job->state == JOB_SCHEDULED)
			job_move(job, JOB_QUEUED);
		if (job->state == JOB_QUEUED && task_step(&job->task, next).pause) {
			job_move(job, JOB_STOPPED);
			say_paused(job);
		}
		return;
	}
	job->code = 0;
	job->signal = 0;
	end_well(job, "what was left of it was skipped", stamp_us);
}

const char *job_skip_refusal(enum step_state state, bool runs)
{
	if (state == STEP_SKIPPED)
		return "";
	if (state == STEP_GOOD)
		return "this step ended well already";
	return runs ? "this step runs: `witan job abort` ends it" : NULL;
}

const char *job_skip(struct job *job, uint32_t step, uint64_t stamp_us, struct buffer *room)
{
	struct stepped s = stepped_get(job->stepped, step);
	const char *why;

	must(step < task_steps(&job->task));
	why = job_skip_refusal(s.state, step == job->step && job_is_held(job->state));
	if (why)
		return why[0] ? why : NULL;
	s.state = STEP_SKIPPED;
	job->stepped = stepped_set(job->stepped, step, &s, room);
	if (step == job->step)
		job_pass(job, step, stamp_us);
	return NULL;
}
