/* The director and what was decided about its workers: `witan node drain|disable|enable|remove`, and the restart of an agent.
 *
 * All of it stands in the worker's row, so that it binds every later director. It counts here from the moment it is staged
 * when it forbids something, and from its commit on when it allows something: while a change is under way nothing new goes
 * to that worker.
 *
 * A worker that was removed and comes back is registered anew. What it still has of before are ghosts: assigned before
 * that registration. They go on, and neither end nor count until a person restores or discards them. */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "core/base/must.h"
#include "core/base/pack.h"
#include "core/base/text.h"
#include "sched/director/control/internal.h"

#define LOOK_US UINT64_C(10000000) /* at deadlines by the wall clock, which may jump */

/* --- the row --- */

void hand_stage(struct director *d, struct hand *h, struct flight *flight)
{
	struct state_key key = state_key_worker(h->id);
	struct worker_record w = {.registered_us = h->registered_us, .duty = h->duty};
	enum err err;

	memcpy(w.name, h->name, sizeof(w.name));
	memcpy(w.machine_boot, h->machine_boot, sizeof(w.machine_boot));
	buffer_clear(&d->record);
	err = worker_record_put(&w, &d->record);
	must(err == OK);
	flight_put(&d->flights, flight, state_key_bytes(&key), buffer_bytes(&d->record));
	h->changing++;
}

static void removed(struct director *d, struct hand *h)
{
	h->registered = false;
	h->registered_us = 0;
	h->duty = (struct duty){0};
	if (h->attached) /* it came while its row went: it registers anew */
		h->again = d->again = true;
	crew_forget(&d->crew, h);
}

void hand_note(struct director *d, struct bytes name, struct bytes row)
{
	struct worker_record w;
	struct hand *h;
	struct id id;

	memcpy(id.b, name.at, sizeof(id.b));
	h = crew_find(&d->crew, id);
	if (row.len == 0) {
		if (h)
			removed(d, h);
		return;
	}
	if (id_is_none(id) || worker_record_get(row, &w) != OK)
		return;
	h = h ? h : crew_add(&d->crew, id);
	if (!h)
		return;
	for (struct entry *e = h->registered ? NULL : h->jobs; e; e = e->hand_newer)
		e->ghost = true;
	h->registered = true;
	if (!h->has_facts)
		memcpy(h->name, w.name, sizeof(h->name));
	if (h->changing > 0)
		return; /* what we know is newer */
	h->registered_us = w.registered_us;
	h->duty = w.duty;
	memcpy(h->machine_boot, w.machine_boot, sizeof(h->machine_boot));
}

void hand_settled(struct director *d, struct id id, bool good)
{
	struct state_key key = state_key_worker(id);
	struct hand *h = crew_find(&d->crew, id);
	struct bytes row;

	if (!h)
		return;
	must(h->changing > 0);
	h->changing--;
	d->hands_us = d->now_us;
	if (!h->registered)
		crew_forget(&d->crew, h);
	else if (!good && h->changing == 0 && kv_get(d->map, state_key_bytes(&key), &row) == OK)
		hand_note(d, bytes_of(id.b, sizeof(id.b)), row);
}

/* --- what is due --- */

bool hand_is_overdue(const struct director *d, const struct hand *h)
{
	return h->duty.drains && h->duty.until_us && d->wall_us >= h->duty.until_us;
}

static void look_again(struct director *d, uint64_t in_us)
{
	uint64_t at_us = d->now_us + (in_us < LOOK_US ? in_us : LOOK_US);

	if (at_us < d->hands_us)
		d->hands_us = at_us;
}

/* Their worker's time is up: what runs there ends, and its on_lost says what becomes of it. */
static void end_all(struct director *d, const struct hand *h, struct outbox *o)
{
	for (const struct entry *e = h->jobs; e; e = e->hand_newer)
		if (entry_is_settled(e))
			work_drain(d, e, o);
		else
			look_again(d, 100000);
}

/* The longer lease of a restart is over: a later loss is found out as soon as any other. */
static void end_grace(struct director *d, struct hand *h)
{
	struct flight *flight;

	if (d->now_us < h->grace_us) {
		look_again(d, h->grace_us - d->now_us);
		return;
	}
	flight = flights_open(&d->flights);
	h->duty.grace_ms = 0;
	hand_stage(d, h, flight);
	flight_promise(flight, &(struct promise){.kind = PROMISE_WORKER, .about = h->id});
}

void hands_due(struct director *d, struct outbox *o)
{
	d->hands_us = UINT64_MAX;
	for (uint32_t i = 0; i < d->crew.count; i++) {
		struct hand *h = d->crew.hand[i];

		if (hand_is_overdue(d, h))
			end_all(d, h, o);
		else if (h->duty.drains && h->duty.until_us)
			look_again(d, h->duty.until_us - d->wall_us);
		if (h->duty.grace_ms > 0 && h->registered && h->changing == 0)
			end_grace(d, h);
	}
}

/* --- the restart of an agent --- */

bool hand_restarts(struct director *d, struct hand *h, uint64_t sent_us)
{
	struct flight *flight;

	if (d->level.state < LEVEL_DUTY || d->config.restart_grace_ms <= d->config.lease_ms)
		return false;
	flight = flights_open(&d->flights);
	h->restarts = true;
	h->duty.grace_ms = d->config.restart_grace_ms;
	hand_stage(d, h, flight);
	flight_promise(flight, &(struct promise){.kind = PROMISE_GRACE,
						 .about = h->id,
						 .to = {.peer = h->peer, .request = sent_us}});
	return true;
}

/* --- jobs whose worker is away --- */

const char *hand_refusal(const struct director *d, const struct entry *e, char why[WHY_MAX])
{
	char name[NAME_MAX_LEN + 1];
	uint64_t over_us;

	e = entry_away(e);
	if (!e)
		return NULL;
	if (!e->hand) {
		snprintf(why, WHY_MAX, "the job is unknown: its worker can not be reached");
		return why;
	}
	hand_name(e->hand, name);
	over_us = hand_lease_over_us(e->hand, d->config.lease_ms);
	if (entry_is_ghost(e))
		snprintf(why, WHY_MAX,
			 "worker %.64s was removed and came back with it: `witan node restore`, or "
			 "discard, decides",
			 name);
	else if (e->on_lost == ON_LOST_HOLD || over_us <= d->now_us)
		snprintf(why, WHY_MAX, "the job is unknown until its worker %.64s is back", name);
	else
		snprintf(why, WHY_MAX,
			 "the job is unknown: its worker %.64s can not be reached, and is lost in "
			 "%" PRIu64 " s",
			 name, (over_us - d->now_us) / 1000000 + 1);
	return why;
}

/* --- WORKER: [act, node, has deadline, deadline_ms] -> [name, jobs, drains] --- */

struct ask {
	char act[16];
	char node[NAME_MAX_LEN + 1];
	bool timed;
	uint64_t deadline_ms;
	struct id by; /* the node that said it */
};

static enum err ask_get(struct bytes arguments, struct ask *out)
{
	struct unpack u;
	struct ask w = {.timed = false};
	uint32_t n;

	unpack_init(&u, arguments);
	n = unpack_array(&u, 4);
	unpack_str(&u, w.act, sizeof(w.act));
	unpack_str(&u, w.node, sizeof(w.node));
	w.timed = unpack_bool(&u);
	w.deadline_ms = unpack_u64(&u);
	if (unpack_err(&u) == OK)
		unpack_rest(&u, n - 4);
	if (unpack_err(&u) == OK &&
	    (!unpack_done(&u) || w.node[0] == '\0' || w.deadline_ms > DRAIN_MAX_MS))
		unpack_refuse(&u, ERR_MALFORMED);
	if (unpack_err(&u) == OK)
		*out = w;
	return unpack_err(&u);
}

static bool duty_same(const struct duty *a, const struct duty *b)
{
	return a->disabled == b->disabled && a->drains == b->drains && a->until_us == b->until_us;
}

/* Each changes the duty, or says why not. */

static const char *look(struct director *d, struct hand *h, const struct ask *w, char why[WHY_MAX])
{
	(void)d, (void)h, (void)w, (void)why;
	return NULL;
}

static const char *drain(struct director *d, struct hand *h, const struct ask *w, char why[WHY_MAX])
{
	(void)why;
	h->duty.drains = true;
	if (w->timed) /* else one that was set before stays */
		h->duty.until_us = d->wall_us + w->deadline_ms * 1000;
	return NULL;
}

static const char *disable(struct director *d, struct hand *h, const struct ask *w,
			   char why[WHY_MAX])
{
	(void)d, (void)w, (void)why;
	h->duty.disabled = true;
	return NULL;
}

static const char *enable(struct director *d, struct hand *h, const struct ask *w,
			  char why[WHY_MAX])
{
	(void)d, (void)w, (void)why;
	h->duty = (struct duty){.grace_ms = h->duty.grace_ms};
	return NULL;
}

/* Only what holds may be left there then: it waits for its worker, or for a person. */
static const char *remove_it(struct director *d, struct hand *h, const struct ask *w,
			     char why[WHY_MAX])
{
	uint64_t over_us = hand_lease_over_us(h, d->config.lease_ms);
	char name[NAME_MAX_LEN + 1];

	(void)w;
	hand_name(h, name);
	if (h->attached)
		snprintf(why, WHY_MAX,
			 "%.64s is connected: end its node first, by `witan node leave` there",
			 name);
	else if (h->used > 0 && d->now_us < over_us)
		snprintf(why, WHY_MAX,
			 "%u jobs may still run on %.64s: their lease is over in %" PRIu64 " s",
			 h->used, name, (over_us - d->now_us) / 1000000 + 1);
	else
		return NULL;
	return why;
}

/* The worker's own word, when its node leaves for good: the list is rid of it. */
static const char *leave(struct director *d, struct hand *h, const struct ask *w, char why[WHY_MAX])
{
	(void)d;
	if (id_same(w->by, h->id))
		return NULL;
	snprintf(why, WHY_MAX, "only the node itself says that it leaves");
	return why;
}

/* Those that a person decided about count from now on, or are given up. False: there are none. */
bool hand_decide(struct director *d, struct hand *h)
{
	uint32_t ghosts = 0;

	for (struct entry *e = h->jobs, *next; e && h->decided != DECIDED_NOTHING; e = next) {
		struct job job;

		next = e->hand_newer;
		const bool settled = entry_is_settled(e);
		if (!entry_is_ghost(e) || (settled && director_read(d, e, &job) != OK))
			continue;
		ghosts++;
		if (!settled)
			continue; /* one of several steps of a job: when the first is committed */
		if (h->decided == DECIDED_RESTORE)
			job.assigned_us = director_stamp(d);
		else
			job_fail(&job,
				 "its worker was removed, and what it came back with discarded",
				 director_stamp(d));
		(void)director_stage(d, e, &job);
	}
	if (ghosts == 0)
		h->decided = DECIDED_NOTHING;
	else
		h->again = d->again = true; /* its inventory, shown anew, is held against that */
	return ghosts > 0;
}

static const char *decide(struct director *d, struct hand *h, enum decided what, char why[WHY_MAX])
{
	h->decided = what;
	if (hand_decide(d, h))
		return NULL;
	snprintf(why, WHY_MAX, "no job is left there from before a removal");
	return why;
}

static const char *restore(struct director *d, struct hand *h, const struct ask *w,
			   char why[WHY_MAX])
{
	(void)w;
	return decide(d, h, DECIDED_RESTORE, why);
}

static const char *discard(struct director *d, struct hand *h, const struct ask *w,
			   char why[WHY_MAX])
{
	(void)w;
	return decide(d, h, DECIDED_DISCARD, why);
}

static const struct act {
	const char *word;
	bool always; /* there is something to commit whether the duty changed or not */
	const char *(*act)(struct director *d, struct hand *h, const struct ask *w,
			   char why[WHY_MAX]);
} acts[] = {
	{"look", false, look},      {"drain", false, drain},     {"disable", false, disable},
	{"enable", false, enable},  {"remove", true, remove_it}, {"restore", true, restore},
	{"discard", true, discard}, {"leave", true, leave},
};

static const struct act *find_act(const char *word)
{
	for (size_t i = 0; i < sizeof(acts) / sizeof(*acts); i++)
		if (strcmp(acts[i].word, word) == 0)
			return &acts[i];
	return NULL;
}

static void refuse(struct director *d, const struct reply *to, uint8_t code, const char *why,
		   struct outbox *o)
{
	d->figures.refused++;
	call_answer(o, to, code, (struct bytes){0}, why);
}

static void answer(struct director *d, const struct hand *h, const struct reply *to,
		   struct outbox *o)
{
	char name[NAME_MAX_LEN + 1];
	struct pack p;

	buffer_clear(&d->body);
	pack_init(&p, &d->body);
	pack_array(&p, 3);
	pack_str(&p, hand_name(h, name));
	pack_u64(&p, h->used);
	pack_bool(&p, h->duty.drains);
	must(pack_err(&p) == OK);
	call_answer(o, to, EXIT_GOOD, buffer_bytes(&d->body), "");
}

static void put_audit(struct director *d, const struct hand *h, const struct ask *w, uint32_t uid,
		      const struct reply *to, struct flight *flight)
{
	char text[AUDIT_TEXT_MAX], name[NAME_MAX_LEN + 1];

	snprintf(text, sizeof(text), "%s %s%s%s", hand_name(h, name), id_text(h->id).s,
		 w->timed ? " deadline=" : "",
		 w->timed ? text_duration(w->deadline_ms * 1000).s : "");
	role_put_audit(d, flight, uid, to->peer.id, w->act, text);
}

static void commit(struct director *d, struct hand *h, const struct ask *w, uint32_t uid,
		   const struct reply *to)
{
	struct state_key key = state_key_worker(h->id);
	struct flight *flight = flights_open(&d->flights);

	if (strcmp(w->act, "remove") == 0 || strcmp(w->act, "leave") == 0) {
		flight_drop(&d->flights, flight, state_key_bytes(&key));
		h->changing++;
	} else {
		hand_stage(d, h, flight);
	}
	put_audit(d, h, w, uid, to, flight);
	flight_promise(flight,
		       &(struct promise){.kind = PROMISE_WORKER, .about = h->id, .to = *to});
}

/* The one worker that is meant; NULL when the call is answered. */
static struct hand *find(struct director *d, const char *node, const struct reply *to,
			 struct outbox *o)
{
	struct hand *h = NULL;
	char why[WHY_MAX];
	uint32_t count = crew_named(&d->crew, node, hand_counts, &h);

	if (count == 1)
		return h;
	if (count == 0)
		snprintf(why, sizeof(why), "no worker is called %.64s: see `witan workers`", node);
	else
		snprintf(why, sizeof(why), "more than one worker is called %.64s: give its id",
			 node);
	refuse(d, to, EXIT_USAGE, why, o);
	return NULL;
}

void hand_call(struct director *d, const struct call *c, const struct reply *to, struct outbox *o)
{
	const struct act *act;
	char text[WHY_MAX];
	const char *why;
	struct duty was;
	struct hand *h;
	struct ask w;

	if (ask_get(c->arguments, &w) != OK || !(act = find_act(w.act))) {
		refuse(d, to, EXIT_USAGE, "the question can not be read", o);
		return;
	}
	h = find(d, w.node, to, o);
	if (!h)
		return;
	if (d->level.state < LEVEL_DUTY && act->act != look) {
		refuse(d, to, EXIT_NO_DIRECTOR,
		       "not before every scheduler is of this version: see `witan director -o "
		       "wide`",
		       o);
		return;
	}
	w.by = to->peer.id;
	was = h->duty;
	why = act->act(d, h, &w, text);
	if (why)
		refuse(d, to, EXIT_OTHER, why, o);
	else if (!act->always && duty_same(&was, &h->duty))
		answer(d, h, to, o);
	else
		commit(d, h, &w, c->uid, to);
}

void hand_committed(struct director *d, const struct promise *p, struct outbox *o)
{
	const struct hand *h;
	struct lease lease = {.fence = d->fence,
			      .sent_us = p->to.request,
			      .lease_ms = d->config.restart_grace_ms};

	hand_settled(d, p->about, true);
	h = crew_find(&d->crew, p->about);
	if (p->kind == PROMISE_GRACE)
		work_grace(d, p->about, &lease, o);
	else if (p->to.request && h)
		answer(d, h, &p->to, o);
	else if (p->to.request)
		call_answer(o, &p->to, EXIT_GOOD, (struct bytes){0}, ""); /* removed */
}
