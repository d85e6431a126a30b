/* The director and a job's life beyond one attempt: the next step, the next try, what waits for its time or for the one
 * worker that has its directory; and what a person wants of a job. */
#include <stdio.h>
#include <string.h>

#include "core/base/must.h"
#include "core/base/text.h"
#include "sched/director/control/internal.h"

/* A clock that is set back by less is not looked at. */
#define CLOCK_SLACK_US UINT64_C(1000000)
/* Nobody tells us that the clock was set: while jobs wait for it we look this often. */
#define LOOK_US UINT64_C(1000000)
/* What was meant to begin so long ago is a mistake, and no submit that waited for a director. */
#define LATE_US (KEY_KEEP_S * UINT64_C(1000000))

/* --- what is taken on --- */

const char *jobs_refusal(const struct director *d, const struct task *task, uint8_t *code)
{
	*code = EXIT_USAGE;
	if (task->not_before_us && task->not_before_us + LATE_US < d->wall_us)
		return "the time at which it is to begin has passed";
	*code = EXIT_NO_DIRECTOR;
	if ((task_is_new(task) && d->level.state < LEVEL_STEPS) ||
	    (task_is_wide(task) && d->level.state < LEVEL_BLOCKS) ||
	    ((task->after.len > 0 || task->array.step > 0) && d->level.state < LEVEL_ARRAYS))
		return "not all nodes run a version that knows this kind of job: upgrade them, "
		       "then try again";
	return NULL;
}

/* --- from one attempt to the next --- */

/* The worker that has just ended an attempt may be given the next one of the same job, even while it takes no others. */
static bool may_go_on(const struct director *d, const struct hand *h)
{
	return role_assigns(d) && h && hand_is_sure(h) && !hand_is_overdue(d, h);
}

struct flight *jobs_finish(struct director *d, struct entry *e, struct job *job,
			   const struct report *r)
{
	struct hand *h = e->hand;
	bool goes_on = job_finish(job, r, director_stamp(d), &d->stepped);
	struct flight *flight;

	if (goes_on && !may_go_on(d, h)) {
		job_requeue(job, "its next step waits for the worker");
		goes_on = false;
	}
	if (goes_on)
		job->worker_boot = h->boot;
	if (job->state == JOB_SCHEDULED) /* not by our stamps, which never go back */
		job->due_us = d->wall_us + job_pause_us(job);
	flight = director_stage(d, e, job);
	if (goes_on)
		flight_promise(flight, &(struct promise){.kind = PROMISE_ORDER,
							 .about = job->id,
							 .attempt = job_attempt(job)});
	return flight;
}

bool jobs_is_over(const struct director *d, struct attempt run, struct id node, bool *known)
{
	const struct entry *e = ledger_find(&d->ledger, run.job);
	struct job job;

	*known = !e || entry_is_settled(e);
	if (!e || !*known || director_read(d, e, &job) != OK)
		return *known;
	return job.state == JOB_DONE || job.state == JOB_CANCELLED || !id_same(job.home, node) ||
	       job.run != run.number;
}

/* --- every turn --- */

static bool has_room(const struct director *d)
{
	return d->flights.bytes < FLIGHTS_MAX * FLIGHT_BYTES;
}

static void begin_due(struct director *d, struct entry *e)
{
	struct flight *flight;
	struct job job;
	enum err err = director_read(d, e, &job);

	must(err == OK); /* what waits was read from the map */
	job_due(&job);
	flight = director_stage(d, e, &job);
	if (entry_whole(e)->fresh)
		director_accept(d, entry_whole(e)->fresh, flight);
}

/* It would wait for longer than it was meant to. */
static bool waits_too_long(const struct director *d, const struct entry *e)
{
	struct job job;

	return e->retries && director_read(d, e, &job) == OK &&
	       job.due_us > d->wall_us + job_pause_us(&job) + CLOCK_SLACK_US;
}

void jobs_settled(struct director *d, const struct entry *e)
{
	sequels_again(&d->ledger.sequels, e->id);
	if (e->ended)
		sequels_ended(&d->ledger.sequels, e->id);
	if (ledger_elements(&d->ledger, e))
		arrays_due(&d->ledger.arrays, ledger_elements(&d->ledger, e));
	for (e = e->strand ? e->strand : e; e; e = e->strand)
		if (e->state == JOB_SCHEDULED && waits_too_long(d, e))
			d->ahead_us = UINT64_MAX; /* it was set back while this was on its way */
}

/* The clock was set back, or ours is behind that of the director before: who waits for the next try of a step goes on at
 * once, for one a little early harms nobody. */
static void look_at_clock(struct director *d)
{
	uint64_t ahead_us = d->wall_us > d->now_us ? d->wall_us - d->now_us : 0;
	bool back = ahead_us + CLOCK_SLACK_US < d->ahead_us;

	d->ahead_us = ahead_us;
	for (uint32_t i = d->ledger.schedule.count; back && i > 0; i--) {
		struct entry *e = entry_of_due(d->ledger.schedule.heap[i]);

		if (waits_too_long(d, e)) {
			begin_due(d, e);
			i = d->ledger.schedule.count + 1; /* the heap has moved */
		}
	}
}

static bool is_lost(const struct director *d, const struct hand *h)
{
	return hand_is_overdue(d, h) ||
	       (!h->attached && d->now_us >= hand_lease_over_us(h, d->config.lease_ms));
}

/* Whoever waits for a worker that is lost: `on_lost` decides. */
static void lose_awaited(struct director *d, struct hand *h)
{
	char name[NAME_MAX_LEN + 1], why[JOB_WHY_MAX];
	struct place_in_queue *next;

	snprintf(why, sizeof(why), "worker %.64s was lost, and its directory with it",
		 hand_name(h, name));
	for (struct place_in_queue *p = hand_awaited(h); p; p = next) {
		struct entry *e = (struct entry *)p;
		struct job job;

		next = queue_after(h->homing, p);
		while (next && ((struct entry *)next)->whole == e->whole && e->whole)
			next = queue_after(h->homing, next); /* they go as one */
		if (e->on_lost == ON_LOST_HOLD || director_read(d, e, &job) != OK)
			continue;
		job_lose(&job, LOST_HOME, why, director_stamp(d), &d->stepped);
		(void)director_stage(d, e, &job);
	}
}

const char *jobs_home_why(const struct director *d, const struct entry *e, char out[WHY_MAX])
{
	const struct hand *h = crew_find(&d->crew, e->worker);
	const char *bar = h ? hand_bar(&d->crew, h) : "not known";
	char name[NAME_MAX_LEN + 1];

	snprintf(out, WHY_MAX, "worker %s, which has its directory, is %s",
		 h ? hand_name(h, name) : "", bar ? bar : "free: its turn comes next");
	return out;
}

/* The limits of groups hold for who comes back, too. */
static bool has_slot(const struct director *d, const struct place_in_queue *p)
{
	return !group_is_full(((const struct entry *)p)->line->class->group) &&
	       !group_is_full(d->crew.group[0]);
}

/* Jobs that go on where their directory is: they come before all others there. */
static void assign_awaited(struct director *d)
{
	struct hand **at = &d->crew.homes, *h;

	while ((h = *at)) {
		struct place_in_queue *first;

		while ((first = hand_awaited(h)) && role_assigns(d) && has_slot(d, first) &&
		       hand_may_go_on(&d->crew, h) && !hand_is_overdue(d, h) && has_room(d)) {
			struct entry *e = (struct entry *)first;
			struct job job;
			enum err err = director_read(d, e, &job);

			must(err == OK);
			(void)director_assign(d, e, h, &job);
		}
		if (first && is_lost(d, h))
			lose_awaited(d, h);
		if (hand_awaited(h)) {
			at = &h->homes_next;
			continue;
		}
		*at = h->homes_next;
		h->in_homes = false;
	}
}

void jobs_turn(struct director *d)
{
	struct appointment *a;

	look_at_clock(d);
	while ((a = schedule_first(&d->ledger.schedule)) && a->due_us <= d->wall_us && has_room(d))
		begin_due(d, entry_of_due(a));
	assign_awaited(d);
}

uint64_t jobs_due_us(const struct director *d)
{
	const struct appointment *a = schedule_first(&d->ledger.schedule);
	uint64_t at = UINT64_MAX;

	if (a)
		at = d->now_us + (a->due_us <= d->wall_us            ? 0
				  : a->due_us - d->wall_us > LOOK_US ? LOOK_US
								     : a->due_us - d->wall_us);
	for (const struct hand *h = d->crew.homes; h; h = h->homes_next) {
		uint64_t over_us = hand_lease_over_us(h, d->config.lease_ms);

		if (hand_awaited(h) && !h->attached && over_us > d->now_us && over_us < at)
			at = over_us;
	}
	return at;
}

/* --- what a person wants --- */

/* By its name, or its number from 1; none: the current one. The number of steps when there is none of that name. */
static uint32_t find_step(const struct job *job, const char *name)
{
	uint32_t count = task_steps(&job->task), number;

	if (!name[0])
		return job->step;
	for (uint32_t i = 0; i < count; i++) {
		struct step s = task_step(&job->task, i);

		if (strcmp(s.name, name) == 0)
			return i;
	}
	return text_to_u32(name, &number) == OK && number > 0 && number <= count ? number - 1
										 : count;
}

static const char *skip(struct director *d, struct job *job, const char *name)
{
	uint32_t step = find_step(job, name);

	if (step == task_steps(&job->task))
		return "the job has no such step: see `witan job show`";
	if (job->strands.len == 0)
		return job_skip(job, step, director_stamp(d), &d->stepped);
	if (!name[0])
		return "several of its steps are under way: say which";
	return block_skip(job, step, director_stamp(d), director_room(d));
}

/* Where its steps share a directory it would wait in vain. */
static bool has_lost_home(const struct director *d, const struct job *job)
{
	const struct hand *h = crew_find(&d->crew, job->home);

	if (id_is_none(job->home) || job->task.on_lost == ON_LOST_HOLD)
		return job_lost_home(job);
	return !h || is_lost(d, h);
}

void jobs_retry(struct director *d, struct job *job)
{
	if (has_lost_home(d, job))
		job_begin_anew(job, &d->stepped);
	if (job->strands.len > 0)
		block_act(job, ACT_RETRY, director_stamp(d), director_room(d));
	else
		job_retry(job);
	if (job_is_array(job))
		job->tally.retried_us = director_stamp(d);
}

/* A sentence when it can not be. */
static const char *act(struct director *d, struct job *job, const struct act_ask *ask)
{
	if (ask->act == ACT_SKIP)
		return skip(d, job, ask->step);
	if (ask->act == ACT_RETRY) {
		jobs_retry(d, job);
		return NULL;
	}
	if (job->strands.len > 0) {
		block_act(job, ask->act, director_stamp(d), director_room(d));
		return NULL;
	}
	switch (ask->act) {
	case ACT_STOP:
		job_stop(job);
		break;
	case ACT_ABORT:
		job_abort(job);
		break;
	case ACT_RESUME:
		job_resume(job);
		break;
	case ACT_ARCHIVE:
		job_archive(job);
		break;
	case ACT_RETRY:
	case ACT_SKIP:
	case ACT_CANCEL:
	case ACTS:
		must(false); /* done elsewhere */
	}
	return NULL;
}

void jobs_promise_end(struct flight *flight, const struct entry *e)
{
	for (e = e->strand ? e->strand : e; e; e = e->strand)
		if (e->state == JOB_ABORTING || e->state == JOB_CANCELLING)
			flight_promise(flight, &(struct promise){.kind = PROMISE_END,
								 .about = e->id,
								 .attempt = entry_attempt(e)});
}

void jobs_act(struct director *d, struct entry *e, const struct act_ask *ask,
	      const struct reply *to, struct outbox *o)
{
	struct flight *flight;
	char text[WHY_MAX];
	const char *why, *unknown, *whole;
	struct job job;

	must(entry_is_settled(e));
	if (director_read(d, e, &job) != OK) {
		call_refuse(d, to, EXIT_OTHER, "the job is no longer known", o);
		return;
	}
	why = act_refusal(ask->act, job.state);
	unknown = why && why[0] ? NULL : hand_refusal(d, e, text);
	why = unknown ? unknown : why; /* who knows whether it is so already */
	whole = array_whole_refusal(d, e, &job, ask->act);
	why = whole ? whole : why;
	if (why && !why[0]) {
		call_answer(o, to, EXIT_GOOD, (struct bytes){0}, "");
		return;
	}
	why = why ? why : array_act_refusal(d, e, ask->act);
	if (!why)
		why = act(d, &job, ask);
	if (why) {
		call_refuse(d, to, EXIT_OTHER, why, o);
		return;
	}
	flight = director_stage(d, e, &job);
	flight_promise(flight, &(struct promise){.kind = PROMISE_GOOD, .about = job.id, .to = *to});
	jobs_promise_end(flight, e);
}

void jobs_call(struct director *d, const struct call *c, const struct reply *to, struct outbox *o)
{
	struct act_ask ask;
	struct entry *e;

	if (act_get(c->arguments, &ask) != OK || ask.act == ACT_CANCEL) {
		call_refuse(d, to, EXIT_USAGE, "the question can not be read", o);
		return;
	}
	if (d->level.state < LEVEL_STEPS) {
		call_refuse(
			d, to, EXIT_NO_DIRECTOR,
			"not all nodes run a version that knows this: upgrade them, then try again",
			o);
		return;
	}
	e = call_find(d, ask.prefix, to, o);
	if (e && entry_is_settled(e))
		jobs_act(d, e, &ask, to, o);
	else if (e)
		call_put_off(d, e, &ask, to, o);
}
