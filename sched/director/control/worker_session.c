/* The director and its workers: who is attached and what it holds, results, leases, and what is lost. */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "core/base/must.h"
#include "sched/director/control/internal.h"

#define DIRECT_AGAIN_US UINT64_C(1000000)
#define WHY_DRAINED     "its worker is drained" /* of an attempt ended for that: its on_lost decides */

static void post(struct outbox *o, const struct hand *h, uint8_t type, const struct buffer *body)
{
	outbox_post(o, &h->peer, PURPOSE_RPC, type, 0, buffer_bytes(body));
}

/* What can not fail: the bodies of our own frames fit their buffer. */
static void sure(enum err err)
{
	must(err == OK);
}

/* --- words to a worker --- */

void work_direct(struct director *d, struct hand *h, struct outbox *o)
{
	struct direct direct = {.fence = d->fence};

	must(d->serving);
	if (!h->linked)
		h->peer = (struct peer){.id = h->id, .addr = h->addr};
	buffer_clear(&d->body);
	sure(direct_put(&direct, &d->body));
	post(o, h, FRAME_DIRECT, &d->body);
}

void work_direct_all(struct director *d, struct outbox *o)
{
	d->directs = true;
	d->direct_after = (struct id){0};
	work_direct_on(d, o);
}

/* It lives, and does not obey us yet. */
static bool is_to_be_told(const struct hand *h)
{
	bool there = h->has_facts ? h->member == MEMBER_ALIVE : h->linked;

	return !h->attached && there && (h->is_worker || h->registered);
}

/* A few in a turn: those told first attach, and get work, while the others are being told. */
void work_direct_on(struct director *d, struct outbox *o)
{
	uint32_t left = DIRECTS_TURN;

	for (uint32_t i = crew_after(&d->crew, d->direct_after); i < d->crew.count; i++) {
		struct hand *h = d->crew.hand[i];

		if (!is_to_be_told(h))
			continue;
		if (left-- == 0)
			return;
		work_direct(d, h, o);
		d->direct_after = h->id;
	}
	d->directs = false;
}

void work_direct_again(struct director *d, struct outbox *o)
{
	uint32_t left = DIRECTS_TURN;

	for (uint32_t i = 0; i < d->crew.count; i++) {
		struct hand *h = d->crew.hand[i];

		if (!h->untold)
			continue;
		if (left-- == 0)
			return;
		h->untold = false;
		if (is_to_be_told(h))
			work_direct(d, h, o);
	}
	d->told_us = 0;
}

/* At workers that are silent, and at leases. */
static void look_again(struct director *d, uint64_t at_us)
{
	if (at_us < d->due_us)
		d->due_us = at_us;
}

/* From now the hand may hold a lease that began with what is sent. */
void work_lease_begins(struct director *d, struct hand *h)
{
	hand_lease(h, d->now_us);
	look_again(d, hand_lease_over_us(h, d->config.lease_ms));
}

static void wake_rested(struct director *d, const struct hand *h)
{
	if (h->rest_us > d->now_us && (!d->rest_us || h->rest_us < d->rest_us))
		d->rest_us = h->rest_us;
}

/* It never began there: another attempt, unless too many were refused. */
static void refuse(struct director *d, struct entry *e, const struct report *r,
		   const struct peer *peer)
{
	char why[JOB_WHY_MAX];
	struct flight *flight;
	struct job job;

	if (director_read(d, e, &job) != OK)
		return;
	if (e->hand) {
		hand_rest(e->hand, r->code == CODE_MACHINE ? r->why : "", d->now_us);
		wake_rested(d, e->hand);
	}
	snprintf(why, sizeof(why), "a worker refused it: %.100s", r->why[0] ? r->why : "no reason");
	job.refusals += r->code != CODE_MACHINE;
	if (job.state == JOB_CANCELLING || job.state == JOB_ABORTING)
		job_lose(&job, r->code == CODE_NO_DIRECTORY ? LOST_HOME : LOST_ATTEMPT, why,
			 director_stamp(d), &d->stepped);
	else if (job.refusals >= JOB_REFUSALS_MAX)
		job_fail(&job, why, director_stamp(d));
	else if (r->code == CODE_NO_DIRECTORY)
		job_lose(&job, LOST_HOME, why, director_stamp(d), &d->stepped);
	else
		job_requeue(&job, why);
	flight = director_stage(d, e, &job);
	flight_promise(flight, &(struct promise){.kind = PROMISE_REPORTED,
						 .attempt = r->attempt,
						 .to.peer = *peer});
}

void work_order(struct director *d, struct entry *e, struct outbox *o)
{
	struct hand *h = e->hand;
	struct order order;
	struct step step;
	struct job job;
	const char *why;

	if (!h || !h->accepted || h->again ||
	    (e->state != JOB_EXECUTING && e->state != JOB_STOPPING) ||
	    director_read(d, e, &job) != OK)
		return; /* it attaches again, and then its inventory decides */
	must(job.state == e->state);
	must(id_same(job.worker, h->id));
	if (!behind_passes(d, e))
		return;
	step = task_step(&job.task, job.step);
	order = (struct order){
		.fence = d->fence,
		.serial = h->serial,
		.attempt = job_attempt(&job),
		.on_lost = job.task.on_lost,
		.kill_after_ms = job.task.kill_after_ms,
		.timeout_ms = step.timeout_ms ? step.timeout_ms : job.task.timeout_ms,
		.max_output = job.task.max_output,
		.command = step.command,
		.env = job.task.env,
		.run = job.task.directory[0] || !id_same(job.worker, job.home) ? 0 : job.run,
		.begins = !job_has_begun(&job),
		.noop = job.task.noop,
		.terms = job.task.terms};
	if (job_roams(&job, job.step))
		order.run = 0; /* a directory of its own, wherever it lands */
	why = terms_refusal(&order.terms, h->can_hold);
	if (why) { /* an older program would run it without them */
		struct report r = {.attempt = order.attempt, .kind = REPORT_REFUSED};
		snprintf(r.why, sizeof(r.why), "%s", why);
		refuse(d, e, &r, &h->peer);
		return;
	}
	memcpy(order.user, job.task.user, sizeof(order.user));
	memcpy(order.directory, job.task.directory, sizeof(order.directory));
	buffer_clear(&d->body);
	sure(order_put(&order, &d->body));
	post(o, h, FRAME_ORDER, &d->body);
	work_lease_begins(d, h);
	d->figures.assigned++;
}

static void end_attempt(struct director *d, const struct hand *h, struct attempt attempt,
			bool force, const char *why, struct outbox *o)
{
	struct end end = {.fence = d->fence, .attempt = attempt, .force = force};

	if (!h->accepted)
		return;
	snprintf(end.why, sizeof(end.why), "%s", why);
	buffer_clear(&d->body);
	sure(end_put(&end, &d->body));
	post(o, h, FRAME_END, &d->body);
}

void work_end(struct director *d, const struct entry *e, bool force, struct outbox *o)
{
	if (e->hand && (e->state == JOB_ABORTING || e->state == JOB_CANCELLING))
		end_attempt(d, e->hand, entry_attempt(e), force,
			    e->state == JOB_ABORTING ? "aborted" : "cancelled", o);
}

void work_drain(struct director *d, const struct entry *e, struct outbox *o)
{
	if (e->hand && (e->state == JOB_EXECUTING || e->state == JOB_STOPPING))
		end_attempt(d, e->hand, entry_attempt(e), false, WHY_DRAINED, o);
}

static void acknowledge(struct director *d, const struct peer *to, struct attempt attempt,
			bool over, struct outbox *o)
{
	struct reported reported = {.fence = d->fence, .attempt = attempt, .over = over};

	buffer_clear(&d->body);
	sure(reported_put(&reported, &d->body));
	outbox_post(o, to, PURPOSE_RPC, FRAME_REPORTED, 0, buffer_bytes(&d->body));
}

void work_reported(struct director *d, const struct promise *p, struct outbox *o)
{
	const struct entry *e = ledger_find(&d->ledger, p->attempt.job);

	acknowledge(d, &p->to.peer, p->attempt,
		    e && e->shares && (e->state == JOB_DONE || e->state == JOB_CANCELLED), o);
}

static void attached(struct director *d, const struct peer *to, uint64_t serial, const char *why,
		     struct outbox *o)
{
	const struct hand *h = crew_find(&d->crew, to->id);
	struct attached a = {.fence = d->fence,
			     .accepted = why[0] == '\0',
			     .registered = why[0] == '\0',
			     .lease_ms = d->config.lease_ms,
			     .serial = serial};

	snprintf(a.why, sizeof(a.why), "%s", why);
	if (a.accepted && h && h->differs)
		snprintf(a.differs, sizeof(a.differs), "%s", h->differs);
	buffer_clear(&d->body);
	sure(attached_put(&a, &d->body));
	outbox_post(o, to, PURPOSE_RPC, FRAME_ATTACHED, 0, buffer_bytes(&d->body));
}

/* --- attempts that surely ended without a result --- */

/* What becomes of one: the record is staged; NULL when nothing does. `gone`: the attempt is known to be nowhere; else only its
 * lease is over, and one that holds may still run. */
static struct flight *lose(struct director *d, struct entry *e, enum lost lost, const char *why,
			   bool gone)
{
	struct job job;

	must(entry_is_settled(e));
	if ((e->on_lost == ON_LOST_HOLD && !gone) || director_read(d, e, &job) != OK)
		return NULL;
	job_lose(&job, lost, why, director_stamp(d), &d->stepped);
	d->figures.lost++;
	return director_stage(d, e, &job);
}

static void lease_over(struct director *d, struct hand *h, struct outbox *o)
{
	char name[NAME_MAX_LEN + 1], why[JOB_WHY_MAX];
	uint64_t before = d->figures.lost;
	uint64_t later_us = 0;

	snprintf(why, sizeof(why), "worker %.64s was lost and its lease is over",
		 hand_name(h, name));
	for (struct entry *e = h->jobs, *next; e; e = next) {
		next = e->hand_newer;
		if (entry_is_settled(e))
			(void)lose(d, e, LOST_HOME, why, false);
		else /* of a block each step is a change of its own */
			later_us = e->whole ? 10000 : 1000000;
	}
	if (later_us)
		look_again(d, d->now_us + later_us);
	if (d->figures.lost > before)
		outbox_log(o, LOG_LEVEL_WARN,
			   "worker was lost, its lease is over: id=%s name=%s jobs=%" PRIu64,
			   id_text(h->id).s, name, d->figures.lost - before);
}

static void disconnect(struct director *d, struct hand *h, const char *why, struct outbox *o)
{
	char name[NAME_MAX_LEN + 1];

	if (!h->attached)
		return;
	hand_detach(h);
	outbox_log(o, LOG_LEVEL_INFO, "worker disconnected: id=%s name=%s jobs=%u why=\"%s\"",
		   id_text(h->id).s, hand_name(h, name), h->used, why);
	for (const struct entry *e = h->jobs; e; e = e->hand_newer)
		director_notify(d, e, o);
}

void work_due(struct director *d, struct outbox *o)
{
	d->due_us = UINT64_MAX;
	for (uint32_t i = 0; i < d->crew.count; i++) {
		struct hand *h = d->crew.hand[i];
		uint64_t over_us = hand_lease_over_us(h, d->config.lease_ms);
		uint64_t silent_us = hand_silent_us(h, d->config.lease_ms);

		if (h->attached && d->now_us >= silent_us) {
			outbox_unlink(o, &h->peer, PURPOSE_RPC);
			h->linked = false;
			disconnect(d, h, "it asked for no lease", o);
		}
		if (h->attached)
			look_again(d, silent_us);
		behind_due(d, h);
		if (h->used > 0 && d->now_us >= over_us)
			lease_over(d, h, o);
		else if (h->used > 0)
			look_again(d, over_us);
	}
}

/* --- attach --- */

static const struct held *find_held(const struct attach *a, struct attempt attempt)
{
	for (uint32_t i = 0; i < a->count; i++)
		if (attempt_same(a->held[i].attempt, attempt))
			return &a->held[i];
	return NULL;
}

/* One attempt that the state says is with this worker, against what the worker says. */
static void compare(struct director *d, struct hand *h, struct entry *e, const struct attach *a,
		    bool new_machine, struct outbox *o)
{
	const struct held *held = find_held(a, entry_attempt(e));
	bool same_agent = a->boot == e->worker_boot;
	/* Sent by an agent before this one, and read late? Or its disk was put back, and its lives are counted anew. */
	bool earlier = a->boot < e->worker_boot && a->boot != h->present;
	char why[JOB_WHY_MAX];

	if (!entry_is_settled(e)) {
		h->again = true;
	} else if (held) {
		e->heard = true;
		if ((e->state == JOB_CANCELLING || e->state == JOB_ABORTING) &&
		    held->state != HELD_ENDED)
			work_end(d, e, false, o);
		else if (hand_is_overdue(d, h) && held->state != HELD_ENDED)
			work_drain(d, e, o);
	} else if (!a->whole && (!new_machine || same_agent)) {
		return; /* an inventory that is not whole proves nothing */
	} else if (earlier) {
		h->doubted = true;
	} else if (!e->heard && same_agent) {
		/* The agent that it was assigned to never had it, or showed this before another director ordered it: what is said
		 * again, the order with the same number or the end, it answers when it obeys us. */
		work_order(d, e, o);
		work_end(d, e, false, o);
	} else {
		snprintf(why, sizeof(why), "its worker does not have the attempt any more%s%.80s",
			 a->lost[0] ? ": " : "", a->lost);
		(void)lose(d, e, new_machine ? LOST_HOME : LOST_ATTEMPT, why, true);
	}
}

/* What the worker holds and the state knows nothing of, or gave up: a result is acknowledged when it is reported. */
static void end_strays(struct director *d, struct hand *h, const struct attach *a, struct outbox *o)
{
	for (uint32_t i = 0; i < a->count; i++) {
		const struct held *held = &a->held[i];
		const struct entry *e = ledger_find_step(&d->ledger, held->attempt);

		if (held->state == HELD_ENDED ||
		    (e && e->hand == h && attempt_same(entry_attempt(e), held->attempt)))
			continue;
		if (e && !entry_is_settled(e)) {
			h->again = true;
			continue;
		}
		end_attempt(d, h, held->attempt, true, "given up", o);
	}
}

static void compare_all(struct director *d, struct hand *h, const struct attach *a,
			bool new_machine, struct outbox *o)
{
	(void)hand_decide(d, h); /* what is left of that */
	for (struct entry *e = h->jobs, *next; e; e = next) {
		next = e->hand_newer;
		compare(d, h, e, a, new_machine, o);
	}
	end_strays(d, h, a, o);
	d->again |= h->again;
	for (const struct entry *e = h->jobs; e; e = e->hand_newer)
		director_notify(d, e, o);
}

/* Until then it gets no lease: what it holds could be what was given up. */
void work_again(struct director *d, struct outbox *o)
{
	must(d->serving);
	d->again = false;
	for (uint32_t i = 0; i < d->crew.count; i++) {
		struct hand *h = d->crew.hand[i];

		if (!h->again)
			continue;
		hand_detach(h);
		work_direct(d, h, o);
	}
}

/* The worker's record, new or changed, is committed before the worker hears that it is registered. */
static void register_hand(struct director *d, struct hand *h, const struct peer *peer, bool answer)
{
	struct flight *flight = flights_open(&d->flights);

	if (h->registered_us == 0)
		h->registered_us = director_stamp(d);
	hand_stage(d, h, flight);
	flight_promise(flight, &(struct promise){.kind = answer ? PROMISE_ATTACHED : PROMISE_WORKER,
						 .about = h->id,
						 .to.peer = *peer});
}

void work_registered(struct director *d, const struct promise *p, struct outbox *o)
{
	struct hand *h = crew_find(&d->crew, p->about);
	char name[NAME_MAX_LEN + 1];

	if (!h || !h->attached || !h->registered || h->peer.link != p->to.peer.link)
		return; /* perhaps it left in the same batch */
	h->accepted = true;
	attached(d, &p->to.peer, h->serial, "", o);
	outbox_log(o, LOG_LEVEL_INFO, "worker registered: id=%s name=%s slots=%u", id_text(h->id).s,
		   hand_name(h, name), h->slots);
	if (h->holds) { /* of a life before it was removed, or of another store: now that can be looked at */
		hand_detach(h);
		work_direct(d, h, o);
	}
}

/* What must be identical, and is not: what runs there goes on, nothing new begins. */
static void compare_settings(struct director *d, struct hand *h, const struct attach *a,
			     struct outbox *o)
{
	char why[SAME_WHY_MAX], name[NAME_MAX_LEN + 1];
	bool differs = same_differs(a->same, d->config.same, why);

	crew_differs(&d->crew, h, why);
	if (differs)
		outbox_log(o, LOG_LEVEL_WARN,
			   "worker is incompatible, it gets no new jobs: id=%s name=%s why=\"%s\"",
			   id_text(h->id).s, hand_name(h, name), why);
}

/* A sentence when this worker is not to be obeyed by, or NULL. */
static const char *refusal(const struct director *d, const struct hand *h, const struct attach *a)
{
	bool foreign = !id_is_none(a->highest.store) && !id_is_none(d->fence.store) &&
		       !id_same(a->highest.store, d->fence.store);

	if (foreign && a->count > 0 && !id_same(a->highest.store, d->retired))
		return "it holds attempts of another store";
	if (!foreign && epoch_cmp(a->highest.epoch, d->fence.epoch) > 0)
		return "it has seen a later director";
	if (a->boot < h->life)
		return "its data directory was copied or put back: a later life of this node is "
		       "known";
	return NULL;
}

void work_attach(struct director *d, const struct event *e, struct outbox *o)
{
	const struct peer *peer = &e->frame.peer;
	char name[NAME_MAX_LEN + 1];
	bool new_machine, registered, known;
	struct attach a;
	struct hand *h;
	const char *why;

	if (attach_get(e->frame.body, &a) != OK || !id_same(a.node, peer->id)) {
		d->figures.malformed++;
		return;
	}
	h = crew_add(&d->crew, a.node);
	if (h && h->boot == a.boot && a.serial < h->serial)
		return; /* overtaken on another stream by a later one */
	why = h ? refusal(d, h, &a) : "there are too many workers";
	if (why) {
		attached(d, peer, a.serial, why, o);
		if (!h || h->refused != why) /* it asks every second */
			outbox_log(o, LOG_LEVEL_WARN, "worker refused: id=%s name=%s why=\"%s\"",
				   id_text(a.node).s, h ? hand_name(h, name) : "-", why);
		if (h)
			h->refused = why;
		return;
	}
	h->refused = NULL;
	registered = h->registered;
	known = h->accepted && h->boot == a.boot && h->slots == a.slots; /* no news to anybody */
	new_machine = registered && memcmp(h->machine_boot, a.machine_boot, 16) != 0;
	hand_attach(h, &a, peer, d->now_us);
	compare_settings(d, h, &a, o);
	look_again(d, hand_silent_us(h, d->config.lease_ms));
	memcpy(h->machine_boot, a.machine_boot, sizeof(h->machine_boot));
	if (!registered || new_machine)
		register_hand(d, h, peer, !registered);
	if (!registered)
		return;
	h->accepted = true;
	attached(d, peer, a.serial, "", o);
	if (!known)
		outbox_log(o, LOG_LEVEL_INFO, "worker connected: id=%s name=%s slots=%u holds=%u",
			   id_text(h->id).s, hand_name(h, name), h->slots, a.count);
	h->renewed |= new_machine;
	compare_all(d, h, &a, h->renewed, o);
	h->renewed &= !hand_is_sure(h); /* else it shows itself once more */
}

/* --- reports --- */

static void finish(struct director *d, struct entry *e, const struct report *r,
		   const struct peer *peer)
{
	struct flight *flight;
	struct job job;

	if (director_read(d, e, &job) != OK)
		return;
	flight = jobs_finish(d, e, &job, r);
	flight_promise(flight, &(struct promise){.kind = PROMISE_REPORTED,
						 .attempt = r->attempt,
						 .to.peer = *peer});
	d->figures.finished++;
}

static bool is_drained(const struct report *r)
{
	return r->kind == REPORT_ENDED && strncmp(r->why, WHY_DRAINED, strlen(WHY_DRAINED)) == 0;
}

/* It was ended because its worker's time was up. One that had not begun (the worker adds that) is not lost: it waits again,
 * whatever its on_lost. */
static void give_back(struct director *d, struct entry *e, const struct report *r,
		      const struct peer *peer)
{
	char why[JOB_WHY_MAX], name[NAME_MAX_LEN + 1];
	bool began = strcmp(r->why, WHY_DRAINED) == 0;
	struct flight *flight = NULL;
	struct job job;

	snprintf(why, sizeof(why), "worker %.64s was drained, its deadline is over",
		 hand_name(e->hand, name));
	if (began) {
		flight = lose(d, e, LOST_HOME, why, true);
	} else if (director_read(d, e, &job) == OK) {
		job_requeue(&job, why);
		flight = director_stage(d, e, &job);
	}
	if (flight)
		flight_promise(flight, &(struct promise){.kind = PROMISE_REPORTED,
							 .attempt = r->attempt,
							 .to.peer = *peer});
}

void work_rested(struct director *d)
{
	d->rest_us = 0;
	for (uint32_t i = 0; i < d->crew.count; i++) {
		struct hand *h = d->crew.hand[i];

		if (!h->rests)
			continue;
		if (d->now_us >= h->rest_us)
			hand_rested(h);
		else
			wake_rested(d, h);
	}
}

void work_report(struct director *d, const struct event *event, struct outbox *o)
{
	const struct peer *peer = &event->frame.peer;
	struct report r;
	struct entry *e;
	struct hand *h;

	if (report_get(event->frame.body, &r) != OK || !id_same(r.node, peer->id)) {
		d->figures.malformed++;
		return;
	}
	h = crew_find(&d->crew, r.node);
	if (h)
		h->heard_us = d->now_us;
	if (r.kind == REPORT_KEEPS) {
		bool known, over = jobs_is_over(d, r.attempt, r.node, &known);

		if (known)
			acknowledge(d, peer, r.attempt, over, o);
		return;
	}
	e = ledger_find_step(&d->ledger, r.attempt);
	if (e && e->whole && !entry_is_settled(e) && r.kind >= REPORT_ENDED)
		later_put(d, event);
	if (e && (!entry_is_settled(e) || d->flights.bytes > FRESH_BYTES))
		return; /* the worker repeats it until it is acknowledged */
	if (h && r.kind == REPORT_STARTED)
		h->rest_ms = 0;
	if (e && e->hand && e->hand == h && attempt_same(entry_attempt(e), r.attempt)) {
		e->heard = r.kind != REPORT_REFUSED;
		if (entry_is_ghost(e))
			return; /* the worker keeps it, and says it again, until a person has decided */
		if (is_drained(&r) && (e->state == JOB_EXECUTING || e->state == JOB_STOPPING))
			give_back(d, e, &r, peer);
		else if (r.kind == REPORT_STARTED)
			e->ended_us = r.began_wall_us;
		else if (r.kind == REPORT_ENDED)
			finish(d, e, &r, peer);
		else if (r.kind == REPORT_REFUSED)
			refuse(d, e, &r, peer);
		if (r.kind == REPORT_ENDED)
			behind_ended(d, h, r.ended_wall_us - r.began_wall_us, o);
		return;
	}
	if (r.kind != REPORT_ENDED && r.kind != REPORT_REFUSED)
		return;
	if (e && attempt_same(entry_attempt(e), r.attempt) && job_is_ended(e->state))
		d->figures.repeats++;
	else
		d->figures.late++;
	/* Recorded before, or given up before: either way there is nothing to record now. */
	acknowledge(d, peer, r.attempt, false, o);
}

/* --- leases --- */

void work_lease_ask(struct director *d, const struct event *e, struct outbox *o)
{
	struct lease_ask ask;
	struct hand *h;

	if (lease_ask_get(e->frame.body, &ask) != OK || !id_same(ask.node, e->frame.peer.id)) {
		d->figures.malformed++;
		return;
	}
	h = crew_find(&d->crew, ask.node);
	if (!h || !h->attached || h->peer.link != e->frame.peer.link) {
		/* Only who is attached is known to hold nothing that was given up. Nor does who was answered on one
		 * stream and asks on another get a lease: it attaches anew, then both mean the same stream. */
		if (h)
			work_direct(d, h, o);
		return;
	}
	h->heard_us = d->now_us;
	h->load = ask.load;
	if (h->doubted) { /* who asks lives: what it shows anew is true now */
		h->present = h->boot;
		hand_detach(h);
		work_direct(d, h, o);
		return;
	}
	if (h->again || (ask.restarts && hand_restarts(d, h, ask.sent_us)))
		return;
	crew_ask(&d->crew, h, ask.sent_us);
	d->asking = true;
}

void work_fence(struct director *d, struct outbox *o)
{
	struct tell t = {.kind = TELL_FENCE, .batch = {.epoch = d->fence.epoch}};

	t.batch.token = ++d->fence_token;
	crew_fence(&d->crew, t.batch.token);
	call_fence(d, t.batch.token);
	d->asking = false;
	outbox_tell(o, &t);
}

void work_fenced(struct director *d, uint64_t token, enum err err, struct outbox *o)
{
	bool weighs = groups_weigh(&d->crew);
	struct hand *h;

	must(token != 0);
	while (d->serving && (h = crew_fenced(&d->crew, token))) {
		struct lease lease = {.fence = d->fence,
				      .sent_us = h->asked_us,
				      .lease_ms = d->config.lease_ms,
				      .weighs = weighs};

		if (err != OK)
			continue; /* it asks again */
		must(h->attached);
		buffer_clear(&d->body);
		sure(lease_put(&lease, &d->body));
		post(o, h, FRAME_LEASE, &d->body);
		work_lease_begins(d, h);
	}
}

void work_grace(struct director *d, struct id worker, const struct lease *lease, struct outbox *o)
{
	struct hand *h = crew_find(&d->crew, worker);

	if (!h || !h->attached)
		return;
	buffer_clear(&d->body);
	sure(lease_put(lease, &d->body));
	post(o, h, FRAME_LEASE, &d->body);
	hand_grace(h, d->now_us);
	look_again(d, hand_lease_over_us(h, d->config.lease_ms));
}

/* --- links and members --- */

/* Whom we told that we direct we told on the stream that we knew of, or on whichever the link table found; such a one
 * may have been dead for long, and the word with it. So it is told anew: at once, and then, for a dial that fails falls
 * as well, after a pause; until it attaches, or its node is known to be gone. */
static void fell(struct director *d, struct hand *h, const struct event *e, struct outbox *o)
{
	bool known = h->linked && h->peer.link == e->link.peer.link;

	if (known) {
		h->linked = false;
		h->peer.link = 0;
	}
	if (known && h->attached) {
		disconnect(d, h, e->link.broken ? "its connection broke" : "its connection ended",
			   o);
	} else if (!d->serving || !is_to_be_told(h)) {
		return;
	} else if (known) {
		work_direct(d, h, o);
	} else {
		h->untold = true;
		d->told_us = d->told_us ? d->told_us : d->now_us + DIRECT_AGAIN_US;
	}
}

void work_link(struct director *d, const struct event *e, struct outbox *o)
{
	const struct peer *peer = &e->link.peer;
	struct hand *h = crew_find(&d->crew, peer->id);

	if (!e->link.up) {
		waiters_unlink(&d->waiters, peer->link);
		role_link_down(d, peer->link);
	}
	if (!h || e->link.purpose != PURPOSE_RPC)
		return;
	if (!e->link.up) {
		fell(d, h, e, o);
	} else if (!h->attached && (h->is_worker || h->registered)) {
		h->peer = *peer;
		h->linked = true;
		if (d->serving)
			work_direct(d, h, o);
	}
}

void work_member(struct director *d, const struct event *e, struct outbox *o)
{
	const struct facts *facts = e->tell.member.facts;
	struct hand *h = crew_find(&d->crew, facts->id);
	bool was;

	if (e->tell.member.view != VIEW_ALL)
		return;
	if (!h)
		h = crew_add(&d->crew, facts->id); /* a scheduler may have a worker of its own */
	if (!h)
		return;
	was = h->has_facts && h->member == MEMBER_ALIVE;
	if (d->serving && e->tell.member.state == MEMBER_DEAD && h->member != MEMBER_DEAD &&
	    h->used > 0 &&
	    h->heard_us < d->began_us) /* it never came to us: nothing was said yet */
		outbox_log(o, LOG_LEVEL_INFO,
			   "worker disconnected: id=%s name=%s jobs=%u why=\"its node failed\"",
			   id_text(h->id).s, facts->name, h->used);
	if (hand_member(h, e->tell.member.state, facts))
		d->crew.version++;
	if (d->serving && (h->is_worker || h->registered) && h->member == MEMBER_ALIVE && !was &&
	    !h->attached)
		work_direct(d, h, o);
}
