#include "sched/job/parallel_steps.h"

#include <stdio.h>
#include <string.h>

#include "core/base/must.h"

enum { STRAND_FIELDS = 9 };

/* --- bytes: [anew, strand, strand…] --- */

static struct strand get_one(struct unpack *u)
{
	struct strand s = {0};
	uint32_t n = unpack_array(u, STRAND_FIELDS), state;

	s.step = unpack_u32(u);
	state = unpack_u32(u);
	s.number = unpack_u32(u);
	s.worker = unpack_id(u);
	s.worker_boot = unpack_u64(u);
	s.refusals = unpack_u32(u);
	s.assigned_us = unpack_u64(u);
	s.tries = unpack_u32(u);
	s.due_us = unpack_u64(u);
	if (unpack_err(u) == OK)
		unpack_rest(u, n - STRAND_FIELDS);
	if (s.step >= STEPS_MAX || state == JOB_NONE || state >= JOB_STATES)
		unpack_refuse(u, ERR_MALFORMED);
	if (unpack_err(u) != OK)
		return (struct strand){0};
	s.state = (enum job_state)state;
	if (job_is_held(s.state) && (s.number == 0 || id_is_none(s.worker)))
		unpack_refuse(u, ERR_MALFORMED);
	if (s.state == JOB_SCHEDULED && (s.tries == 0 || s.due_us == 0))
		unpack_refuse(u, ERR_MALFORMED);
	return s;
}

struct bytes strands_take(struct unpack *u, bool *anew)
{
	struct bytes from = u->left;
	uint32_t n = unpack_array(u, 0), after = 0;

	if (n > STEPS_MAX + 1)
		unpack_refuse(u, ERR_TOO_BIG);
	*anew = n > 0 && unpack_bool(u);
	for (uint32_t i = 1; i < n && unpack_err(u) == OK; i++) {
		struct strand s = get_one(u);

		if (s.step < after)
			unpack_refuse(u, ERR_MALFORMED);
		after = s.step + 1;
	}
	if (n == 1)
		unpack_refuse(u, ERR_MALFORMED);
	if (unpack_err(u) != OK || n == 0)
		return (struct bytes){0};
	from.len -= u->left.len;
	return from;
}

static struct bytes put_all(bool anew, const struct strand *each, uint32_t n, struct buffer *out)
{
	struct pack p;

	buffer_clear(out);
	pack_init(&p, out);
	pack_array(&p, n + 1);
	pack_bool(&p, anew);
	for (uint32_t i = 0; i < n; i++) {
		const struct strand *s = &each[i];

		pack_array(&p, STRAND_FIELDS);
		pack_u64(&p, s->step);
		pack_u64(&p, s->state);
		pack_u64(&p, s->number);
		pack_id(&p, s->worker);
		pack_u64(&p, s->worker_boot);
		pack_u64(&p, s->refusals);
		pack_u64(&p, s->assigned_us);
		pack_u64(&p, s->tries);
		pack_u64(&p, s->due_us);
	}
	must(pack_err(&p) == OK);
	return buffer_bytes(out);
}

bool strand_find(struct bytes strands, uint32_t step, struct strand *out)
{
	struct strand s = {.step = step + 1};
	struct unpack u;
	uint32_t n;

	if (strands.len == 0)
		return false;
	unpack_init(&u, strands);
	n = unpack_array(&u, 2);
	(void)unpack_bool(&u);
	for (uint32_t i = 1; i < n && s.step != step; i++)
		s = get_one(&u);
	if (s.step == step)
		*out = s;
	return s.step == step;
}

/* --- which steps --- */

/* The first behind the block that the job is in. */
static uint32_t end_of(const struct job *job)
{
	return task_block_end(&job->task, job->step);
}

uint32_t block_strands(const struct job *job, struct strand out[STEPS_MAX])
{
	uint32_t n = 0, end;
	struct unpack u;

	if (job->strands.len > 0) {
		unpack_init(&u, job->strands);
		n = unpack_array(&u, 2) - 1;
		(void)unpack_bool(&u);
		for (uint32_t i = 0; i < n; i++)
			out[i] = get_one(&u);
		must(unpack_err(&u) == OK); /* strands_take has read them all */
		return n;
	}
	end = end_of(job);
	for (uint32_t i = job->step; i < end; i++)
		if (stepped_get(job->stepped, i).state != STEP_SKIPPED)
			out[n++] = (struct strand){.step = i, .state = JOB_QUEUED};
	return n;
}

bool block_is_wide(const struct job *job)
{
	uint32_t count = 0, end;

	if (job->task.steps.len == 0 || job->beside)
		return false;
	if (job->strands.len > 0)
		return true;
	end = end_of(job);
	for (uint32_t i = job->step; i < end; i++)
		count += stepped_get(job->stepped, i).state != STEP_SKIPPED;
	return count > 1;
}

bool block_is_at_home(const struct job *job)
{
	struct strand each[STEPS_MAX];
	uint32_t n = job->beside && job->strands.len > 0 ? block_strands(job, each) : 0;

	for (uint32_t i = 0; i < n; i++)
		if (each[i].step != job->step && job_is_held(each[i].state) &&
		    each[i].number >= job->run && id_same(each[i].worker, job->home))
			return true;
	return false;
}

/* --- the whole --- */

/* By what its strands are: the first that applies. EXECUTED: each ended well. */
static enum job_state state_of(enum job_state was, const struct strand *each, uint32_t n)
{
	uint32_t of[JOB_STATES] = {0};
	bool aborts = was == JOB_ABORTING || was == JOB_ABORTED;

	for (uint32_t i = 0; i < n; i++)
		of[each[i].state]++;
	if (of[JOB_CANCELLING])
		return JOB_CANCELLING;
	if (of[JOB_ABORTING])
		return JOB_ABORTING;
	if (of[JOB_STOPPING])
		return JOB_STOPPING;
	if (of[JOB_CANCELLED])
		return JOB_CANCELLED;
	if (of[JOB_ABORTED] || (aborts && of[JOB_STOPPED] + of[JOB_FAILED]))
		return JOB_ABORTED;
	if (of[JOB_FAILED] && of[JOB_EXECUTING] + of[JOB_QUEUED] + of[JOB_SCHEDULED])
		return JOB_FAILING;
	if (of[JOB_EXECUTING])
		return JOB_EXECUTING;
	if (of[JOB_STOPPED])
		return JOB_STOPPED;
	if (of[JOB_QUEUED])
		return JOB_QUEUED;
	if (of[JOB_SCHEDULED])
		return JOB_SCHEDULED;
	return of[JOB_FAILED] ? JOB_FAILED : JOB_EXECUTED;
}

/* Nothing begins any more until the others have ended. */
static void halt(struct strand *each, uint32_t n)
{
	for (uint32_t i = 0; i < n; i++)
		if (each[i].state == JOB_QUEUED || each[i].state == JOB_SCHEDULED)
			each[i].state = JOB_STOPPED;
}

static void end(struct job *job, enum job_state state, uint64_t stamp_us)
{
	job_move(job, state);
	job->ended_us = stamp_us;
}

/* Its directory is lost, and nothing of it runs any more. */
static void restart(struct job *job, uint64_t stamp_us, struct block_room room)
{
	bool aborts = job->state == JOB_ABORTING;

	if (aborts || job->task.on_lost != ON_LOST_RESTART) {
		job->strands = (struct bytes){0}; /* a retry begins anew, when somebody wants it */
		job->anew = false;
		job->home = id_none;
		job->run = 0;
		end(job, aborts ? JOB_ABORTED : JOB_FAILED, stamp_us);
		return;
	}
	job_begin_anew(job, room.stepped);
	if (job->state == JOB_STOPPING)
		job_move(job, JOB_STOPPED);
	else if (job->state != JOB_QUEUED)
		job_move(job, JOB_QUEUED);
}

/* Whatever waits says why. */
static void explain(struct job *job, const struct strand *each, uint32_t n)
{
	char text[STEP_TEXT_MAX];
	uint32_t i = 0;

	if (job->state == JOB_STOPPED)
		snprintf(job->why, sizeof(job->why), "stopped: witan job resume %.8s",
			 id_text(job->id).s);
	if (job->state != JOB_SCHEDULED)
		return;
	while (i < n && each[i].state != JOB_SCHEDULED)
		i++;
	must(i < n);
	snprintf(job->why, sizeof(job->why), "try %u of %u of step %s failed", each[i].tries,
		 task_step(&job->task, each[i].step).retries + 1,
		 job_step_text(job, each[i].step, text));
}

/* The whole follows its strands. */
static void settle(struct job *job, struct strand *each, uint32_t n, uint64_t stamp_us,
		   struct block_room room)
{
	char why[JOB_WHY_MAX];
	enum job_state state;
	uint32_t held = 0;

	while (held < n && !job_is_held(each[held].state))
		held++;
	if (job->anew && held < n)
		halt(each, n);
	state = state_of(job->state, each, n);
	if (held < n || !job_is_ended(state))
		job->worker = held < n ? each[held].worker : id_none;
	if (job->anew && held == n) {
		restart(job, stamp_us, room);
		return;
	}
	job->strands = (struct bytes){0};
	if (state == JOB_EXECUTED) {
		memcpy(why, job->why, sizeof(why));
		job->worker = id_none;
		(void)job_go_on(job, end_of(job), why, stamp_us);
		return;
	}
	if (state != job->state && job_is_ended(state))
		end(job, state, stamp_us);
	else if (state != job->state)
		job_move(job, state);
	explain(job, each, n);
	if (state != JOB_CANCELLED)
		job->strands = put_all(job->anew, each, n, room.strands);
}

/* --- one of them --- */

void block_as(struct job *job, const struct strand *s)
{
	must(!job->beside);
	job->beside = true;
	job->last = job->number;
	job->step = s->step;
	job->state = s->state;
	job->number = s->number;
	job->worker = s->worker;
	job->worker_boot = s->worker_boot;
	job->refusals = s->refusals;
	job->assigned_us = s->assigned_us;
	job->tries = s->tries;
	job->due_us = s->due_us;
}

bool block_look(struct job *job, uint32_t step)
{
	struct strand each[STEPS_MAX];
	uint32_t n = block_strands(job, each), i = 0;

	while (i < n && each[i].step != step)
		i++;
	if (i < n)
		block_as(job, &each[i]);
	return i < n;
}

static struct strand strand_of(const struct job *one)
{
	return (struct strand){.step = one->step,
			       .state = one->state,
			       .number = one->number,
			       .worker = one->worker,
			       .worker_boot = one->worker_boot,
			       .refusals = one->refusals,
			       .assigned_us = one->assigned_us,
			       .tries = one->tries,
			       .due_us = one->state == JOB_SCHEDULED ? one->due_us : 0};
}

static void take_result(struct job *all, const struct job *one)
{
	all->code = one->code;
	all->signal = one->signal;
	all->began_us = one->began_us;
	all->out_size = one->out_size;
	all->err_size = one->err_size;
	all->out_tail = one->out_tail;
	all->err_tail = one->err_tail;
	memcpy(all->why, one->why, sizeof(all->why));
}

void block_join(struct job *all, const struct job *one, uint64_t stamp_us, struct block_room room)
{
	struct strand each[STEPS_MAX];
	uint32_t n = block_strands(all, each);
	bool failed = false, found = false;

	must(one->beside && !all->beside);
	for (uint32_t i = 0; i < n; i++) {
		if (each[i].step != one->step) {
			failed = failed || each[i].state == JOB_FAILED;
			continue;
		}
		each[i] = strand_of(one);
		found = true;
	}
	must(found);
	if (one->last > all->number)
		all->assigned_us = one->assigned_us;
	all->number = one->last;
	all->stepped = one->stepped;
	all->home = one->home;
	all->run = one->run;
	all->anew = one->anew;
	if (!failed) /* the first that failed says why the job did */
		take_result(all, one);
	settle(all, each, n, stamp_us, room);
	if (all->state == JOB_EXECUTED || all->state == JOB_DONE)
		all->step = one->step; /* whose result it has */
}

/* --- a person's acts --- */

static enum job_state moved(enum job_act act, enum job_state state)
{
	bool waits = state == JOB_QUEUED || state == JOB_SCHEDULED;
	bool held = job_is_held(state);

	switch (act) {
	case ACT_CANCEL:
		return held ? JOB_CANCELLING : job_is_ended(state) ? state : JOB_CANCELLED;
	case ACT_ABORT:
		return held ? JOB_ABORTING : waits ? JOB_STOPPED : state;
	case ACT_STOP:
		return held ? JOB_STOPPING : waits ? JOB_STOPPED : state;
	case ACT_RESUME:
		return held ? JOB_EXECUTING : state == JOB_STOPPED ? JOB_QUEUED : state;
	case ACT_RETRY:
		return state == JOB_EXECUTED ? state : JOB_QUEUED;
	case ACT_SKIP:
	case ACT_ARCHIVE:
	case ACTS:
		break;
	}
	must(false);
	return state;
}

static void move(struct strand *s, enum job_act act)
{
	enum job_state to = moved(act, s->state);

	if (to == s->state)
		return;
	must(job_may_move(s->state, to));
	s->state = to;
	s->due_us = 0;
	if (act == ACT_RETRY)
		s->tries = s->refusals = 0;
	if (to == JOB_QUEUED)
		s->worker = id_none;
}

void block_act(struct job *job, enum job_act act, uint64_t stamp_us, struct block_room room)
{
	static const char *const says[ACTS] = {
		[ACT_CANCEL] = "cancelled", [ACT_RESUME] = "resumed", [ACT_RETRY] = "tried again"};
	struct strand each[STEPS_MAX];
	uint32_t n = block_strands(job, each);

	must(job->strands.len > 0);
	if (act == ACT_ARCHIVE) {
		job_archive(job);
		job->strands = (struct bytes){0};
		return;
	}
	for (uint32_t i = 0; i < n; i++)
		move(&each[i], act);
	if (act == ACT_ABORT)
		job_move(job, JOB_ABORTING);
	else if (act == ACT_CANCEL && job_is_held(job->state))
		job_move(job, JOB_CANCELLING);
	if (act == ACT_CANCEL)
		job->anew = false;
	if (act == ACT_RETRY)
		job->ended_us = 0;
	if (says[act])
		snprintf(job->why, sizeof(job->why), "%s", says[act]);
	settle(job, each, n, stamp_us, room);
}

const char *block_skip(struct job *job, uint32_t step, uint64_t stamp_us, struct block_room room)
{
	struct stepped s = stepped_get(job->stepped, step);
	struct strand each[STEPS_MAX];
	uint32_t n = block_strands(job, each), at = 0, good = 0;
	const char *why;

	must(job->strands.len > 0);
	while (at < n && each[at].step != step)
		at++;
	why = job_skip_refusal(s.state, at < n && job_is_held(each[at].state));
	if (why)
		return why[0] ? why : NULL;
	s.state = STEP_SKIPPED;
	job->stepped = stepped_set(job->stepped, step, &s, room.stepped);
	if (at == n)
		return NULL; /* one that is still to come */
	n--;
	memmove(&each[at], &each[at + 1], (n - at) * sizeof(*each));
	for (uint32_t i = 0; i < n; i++)
		good += each[i].state == JOB_EXECUTED;
	if (good < n) {
		settle(job, each, n, stamp_us, room);
		return NULL;
	}
	job->strands = (struct bytes){0};
	if (job->state == JOB_SCHEDULED)
		job_move(job, JOB_QUEUED);
	job_pass(job, end_of(job), stamp_us);
	return NULL;
}

void block_give_up(struct job *job, uint32_t step, uint64_t stamp_us, struct block_room room)
{
	struct strand each[STEPS_MAX];
	uint32_t n = block_strands(job, each);

	for (uint32_t i = 0; i < n; i++)
		if (each[i].step == step && each[i].state == JOB_CANCELLING)
			each[i].state = JOB_CANCELLED;
	settle(job, each, n, stamp_us, room);
}

/* --- a record's --- */

bool block_fits(const struct job *job)
{
	struct strand each[STEPS_MAX];
	uint32_t n, end, held = 0;

	if (job->strands.len == 0)
		return true;
	n = block_strands(job, each);
	end = end_of(job);
	for (uint32_t i = 0; i < n; i++) {
		if (each[i].step < job->step || each[i].step >= end || each[i].number > job->number)
			return false;
		held += job_is_held(each[i].state);
	}
	return job->state != JOB_EXECUTED && state_of(job->state, each, n) == job->state &&
	       (held > 0 || !job->anew);
}
