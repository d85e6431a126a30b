/* A small world around the director: two of them over one map, a store that is one function, three workers, clients,
 * and a clock that only the test moves. After every word that is delivered the promises are checked:
 *   - an order's assignment is committed, to that worker, with that number
 *   - no worker is ordered more than the slots it offered
 *   - no job runs at two workers at one moment, but for steps that its record says run beside each other */
#pragma once

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "core/base/must.h"
#include "core/machine/outbox.h"
#include "core/proto/listing.h"
#include "core/proto/rpc.h"
#include "sched/director/director.h"
#include "sched/shared/api/jobs.h"
#include "sched/shared/job/parallel_steps.h"
#include "sched/shared/job/records/codec.h"
#include "sched/shared/job/records/state_key.h"
#include "sched/shared/state/batch.h"
#include "sched/shared/state/schema_version.h"

#ifndef WORLD_WORKERS
#define WORLD_WORKERS 3
#endif

enum { WORKERS = WORLD_WORKERS, DIRECTORS = 2, HELD_MAX = 16, ANSWERS = 64, NOTES = 4096 };

#define LEASE_MS      10000u
#define LEASE_OVER_US (LEASE_MS * 1100u + 200000u)
#define SECOND        1000000u
#define GATHERED_US   10000u /* a batch that is still on its way keeps the next one no longer */
#define WALL          1700000000000000u

enum store_mode {
	STORE_GOOD,
	STORE_SLOW,    /* keeps what comes, until world_release */
	STORE_UNSURE,  /* says UNKNOWN, and applies it all the same */
	STORE_FORGETS, /* says UNKNOWN, and it is gone */
	STORE_FULL,
};

struct fake {
	uint32_t own_lease_s; /* 0: it tells none */
	struct id id;
	uint64_t boot, link, serial;
	uint8_t machine_boot[16];
	uint32_t slots;
	struct resources capacity;
	struct own_jobs_only own_jobs_only;
	uint32_t can_hold;       /* its capabilities beyond EXEC_CAPS_ALWAYS */
	uint32_t lacks;          /* capabilities that it does not announce */
	uint32_t schema_version; /* 0 for SCHEMA_LATEST */
	bool connected, attached, mute, whole, spool_lost;
	struct held_attempt held[HELD_MAX];
	uint32_t count;
	uint64_t lease_us; /* its own end */
	uint32_t leases, attaches, directs, requests;
	/* From the last grant: the longest grace, and the change of the extension. */
	uint32_t grace_ms, extension_ms;
	uint64_t extension_serial;
	uint64_t confirmed_serial; /* sent with lease requests */
	char refused[128];
	struct attempt ordered; /* last */
	uint32_t run;           /* of that order */
	bool begins;
	uint32_t over;  /* directories that may go */
	uint32_t begun; /* attempts that it had not before */
};

struct note {
	int from; /* director */
	struct effect effect;
	uint8_t *body;
};

struct heard_answer {
	bool came;
	uint8_t code;
	char why[200];
	uint8_t body[4096];
	size_t len;
};

struct world {
	struct kv *kv;
	struct director *director[DIRECTORS];
	struct outbox *outbox;
	uint64_t now_us, wall_us, position, term, link;
	bool brief;  /* what ends took no time to speak of */
	bool silent; /* jobs print nothing, so the history keeps no array for its output */
	int leader;
	enum store_mode store;
	bool fences_rest;
	bool leases; /* workers start nothing without one, and end all when it is over */
	struct fake worker[WORKERS];
	struct note note[NOTES];
	size_t first, last;
	struct note slow[64];
	size_t slow_count;
	uint32_t history_max;
	uint32_t level; /* that the store says everyone announced */
	uint64_t request;
	struct heard_answer answer[ANSWERS];
	uint32_t commits, orders, reported, ends;
	bool nobody_takes; /* leadership that is offered */
	uint32_t offers, stopped, muted;
	uint32_t
		dies_at; /* the director dies instead of the delivery of that word from now on; 0: it does not */
	uint32_t reads, reads_most;       /* of files; at one time */
	struct buffer large;              /* the last answer that has no room in `answer` */
	void (*observe)(struct world *w); /* optional; called after each delivery */
	/* Optional; without it, workers ignore FRAME_TIMEOUT. */
	void (*receive_timeout)(struct world *w, struct fake *f, struct bytes body);
};

static struct id world_id(uint8_t n)
{
	struct id id = {{0}};

	memset(id.b, n, sizeof(id.b));
	return id;
}

static void world_collect(struct world *w, int from)
{
	uint32_t reads = 0;

	for (size_t i = 0; i < outbox_count(w->outbox); i++) {
		const struct effect *e = outbox_at(w->outbox, i);
		struct note *n = &w->note[w->last % NOTES];
		struct bytes body = {0};

		reads += e->kind == EFFECT_READ;
		if (e->kind == EFFECT_FRAME)
			body = e->frame.body;
		else if (e->kind == EFFECT_NOTIFY && e->notification.kind == NOTIFY_COMMIT)
			body = e->notification.batch.batch;
		else if (e->kind == EFFECT_NOTIFY)
			body = (struct bytes){0};
		else
			continue;
		*n = (struct note){.from = from, .effect = *e, .body = malloc(body.len + 1)};
		assert_non_null(n->body);
		if (body.len)
			memcpy(n->body, body.data, body.len);
		if (e->kind == EFFECT_FRAME)
			n->effect.frame.body = bytes_of(n->body, body.len);
		else if (e->notification.kind == NOTIFY_COMMIT)
			n->effect.notification.batch.batch = bytes_of(n->body, body.len);
		w->last++;
		assert_true(w->last - w->first < NOTES);
	}
	w->reads += reads;
	w->reads_most = reads > w->reads_most ? reads : w->reads_most;
	outbox_clear(w->outbox);
}

static void world_step(struct world *w, int to, struct event *e)
{
	if (!w->director[to])
		return;
	e->now_us = w->now_us;
	e->wall_us = w->wall_us;
	director_step(w->director[to], e, w->outbox);
	world_collect(w, to);
}

static void world_tell(struct world *w, int to, const struct notification *t)
{
	struct event e = {.kind = EVENT_NOTIFICATION, .notification = *t};

	world_step(w, to, &e);
}

static void world_frame(struct world *w, int to, const struct peer *peer, uint8_t type,
			uint64_t request, const struct buffer *body)
{
	struct event e = {.kind = EVENT_FRAME,
			  .frame = {.peer = *peer,
				    .purpose = PURPOSE_RPC,
				    .type = type,
				    .request_id = request,
				    .body = buffer_bytes(body)}};

	world_step(w, to, &e);
}

/* --- workers --- */

static struct peer fake_peer(const struct fake *f)
{
	return (struct peer){.id = f->id, .link = f->link};
}

static void fake_say(struct world *w, struct fake *f, uint8_t type, enum err err,
		     struct buffer *body)
{
	struct peer peer = fake_peer(f);

	assert_int_equal(err, OK);
	if (f->connected && w->leader >= 0)
		world_frame(w, w->leader, &peer, type, 0, body);
	buffer_fini(body);
}

static void fake_attach(struct world *w, struct fake *f)
{
	struct attach_request a = {.node = f->id,
				   .boot = f->boot,
				   .serial = ++f->serial,
				   .slots = f->slots,
				   .capacity = f->capacity,
				   .own_jobs_only = f->own_jobs_only,
				   .complete = f->whole,
				   .schema_version =
					   f->schema_version ? f->schema_version : SCHEMA_LATEST,
				   .held_count = f->spool_lost ? 0 : f->count,
				   .capabilities = (f->can_hold | EXEC_CAPS_ALWAYS) & ~f->lacks};
	struct buffer b;
	enum err err;

	if (f->own_lease_s)
		snprintf(a.shared_settings, sizeof(a.shared_settings), "lease_s=%u",
			 f->own_lease_s);
	memcpy(a.machine_boot, f->machine_boot, 16);
	memcpy(a.held, f->held, a.held_count * sizeof(struct held_attempt));
	buffer_init(&b, FRAME_MAX);
	err = attach_request_encode(&a, &b);
	fake_say(w, f, FRAME_ATTACH, err, &b);
	f->attaches++;
}

static struct held_attempt *fake_find(struct fake *f, struct attempt attempt)
{
	for (uint32_t i = 0; i < f->count; i++)
		if (attempt_equal(f->held[i].attempt, attempt))
			return &f->held[i];
	return NULL;
}

static void fake_report(struct world *w, struct fake *f, struct attempt attempt,
			enum report_kind kind, int32_t code)
{
	struct attempt_report r = {.node = f->id,
				   .attempt = attempt,
				   .kind = kind,
				   .code = code,
				   .started_wall_us = w->wall_us,
				   .ended_wall_us = w->wall_us + (w->brief ? 1000 : SECOND),
				   .out_size = w->silent ? 0 : 2,
				   .out_tail = w->silent ? BYTES("") : BYTES("ok")};
	struct buffer b;
	enum err err;

	if (kind == REPORT_REFUSED && code == REFUSAL_WORKER_FAULT)
		snprintf(r.reason, sizeof(r.reason), "no space");
	buffer_init(&b, FRAME_MAX);
	err = attempt_report_encode(&r, &b);
	fake_say(w, f, FRAME_REPORT, err, &b);
}

static inline void fake_ask(struct world *w, struct fake *f)
{
	struct lease_request ask = {
		.node = f->id, .sent_us = w->now_us, .extension_serial = f->confirmed_serial};
	struct buffer b;
	enum err err;

	buffer_init(&b, FRAME_MAX);
	err = lease_request_encode(&ask, &b);
	fake_say(w, f, FRAME_LEASE_REQUEST, err, &b);
}

static void world_check_order(struct world *w, const struct fake *f, const struct assignment *o)
{
	struct state_key key = state_key_job(o->attempt.job);
	uint32_t running = 0;
	struct bytes value;
	struct job job;

	assert_int_equal(kv_get(w->kv, state_key_bytes(&key), &value), OK);
	assert_int_equal(job_decode(value, &job), OK);
	if (job.parallel_steps.len)
		assert_true(parallel_select_step(&job, o->attempt.step));
	assert_true(job.state == JOB_EXECUTING || job.state == JOB_STOPPING);
	assert_true(attempt_equal(job_attempt(&job), o->attempt));
	assert_true(id_equal(job.worker, f->id));
	assert_int_equal(o->fence.epoch.term, w->term);
	for (uint32_t i = 0; i < f->count; i++)
		running += f->held[i].state != HELD_ENDED;
	assert_true(running <= f->slots);
}

static void fake_take_terms(struct fake *f, struct lease_terms terms)
{
	struct attempt_grace grace;

	f->grace_ms = 0;
	while (attempt_graces_next(&terms.graces, &grace))
		if (grace.grace_ms > f->grace_ms)
			f->grace_ms = grace.grace_ms;
	f->extension_ms = terms.extension_ms;
	f->extension_serial = terms.extension_serial;
}

static void fake_hear(struct world *w, struct fake *f, const struct effect *e)
{
	struct assignment order;
	struct report_ack reported;
	struct attach_response attached;
	struct lease_grant lease;
	struct kill_request end;
	struct held_attempt *held;

	if (!f->connected || (e->frame.peer.link && e->frame.peer.link != f->link))
		return;
	switch (e->frame.type) {
	case FRAME_ANNOUNCE:
		f->directs++;
		if (!f->mute)
			fake_attach(w, f);
		break;
	case FRAME_ATTACH_RESPONSE:
		assert_int_equal(attach_response_decode(e->frame.body, &attached), OK);
		if (attached.serial != f->serial)
			break; /* it has attached anew since */
		f->attached = attached.accepted;
		memcpy(f->refused, attached.reason, sizeof(f->refused));
		break;
	case FRAME_ASSIGNMENT:
		assert_int_equal(assignment_decode(e->frame.body, &order), OK);
		if (!f->attached || order.serial != f->serial)
			break; /* sent before that */
		f->ordered = order.attempt;
		f->run = order.run;
		f->begins = order.creates_workdir;
		w->orders++;
		if (fake_find(f, order.attempt))
			break;
		f->begun++;
		assert_true(f->count < HELD_MAX);
		f->held[f->count++] = (struct held_attempt){
			order.attempt,
			w->leases && f->lease_us <= w->now_us ? HELD_ACCEPTED : HELD_RUNNING};
		world_check_order(w, f, &order);
		fake_report(w, f, order.attempt, REPORT_ACCEPTED, 0);
		break;
	case FRAME_REPORT_ACK:
		assert_int_equal(report_ack_decode(e->frame.body, &reported), OK);
		w->reported++;
		f->over += reported.release_workdir;
		held = fake_find(f, reported.attempt);
		if (held)
			*held = f->held[--f->count];
		break;
	case FRAME_LEASE_GRANT:
		assert_int_equal(lease_grant_decode(e->frame.body, &lease), OK);
		f->leases++;
		fake_take_terms(f, lease.terms);
		f->lease_us = lease.sent_us + lease.lease_ms * 1000u;
		for (uint32_t i = 0; i < f->count && f->lease_us > w->now_us; i++)
			if (f->held[i].state == HELD_ACCEPTED)
				f->held[i].state = HELD_RUNNING;
		break;
	case FRAME_KILL:
		assert_int_equal(kill_request_decode(e->frame.body, &end), OK);
		w->ends++;
		held = fake_find(f, end.attempt);
		if (!held) /* it never had that */
			fake_report(w, f, end.attempt, REPORT_REFUSED, 0);
		if (held && held->state != HELD_ENDED && !f->mute) {
			held->state = HELD_ENDED;
			fake_report(w, f, end.attempt, REPORT_ENDED, 143);
		}
		break;
	case FRAME_TIMEOUT:
		if (w->receive_timeout)
			w->receive_timeout(w, f, e->frame.body);
		break;
	case FRAME_REBOOT:
	case FRAME_MOVE_STATES:
	case FRAME_RESULT_STATES:
	case FRAME_STOP_REQUEST:
	case FRAME_STOP_READY:
		break;
	case FRAME_REQUEST: /* to list, keep or release result files */
		f->requests++;
		break;
	default:
		fail_msg("frame %u to a worker", e->frame.type);
	}
}

/* Steps of one block, both as the record has them. */
static bool world_beside(const struct world *w, struct attempt a, struct attempt b)
{
	struct state_key key = state_key_job(a.job);
	struct parallel_step one, other;
	struct bytes value;
	struct job job;

	return kv_get(w->kv, state_key_bytes(&key), &value) == OK &&
	       job_decode(value, &job) == OK && a.step != b.step &&
	       parallel_steps_find(job.parallel_steps, a.step, &one) &&
	       parallel_steps_find(job.parallel_steps, b.step, &other) && one.attempt == a.number &&
	       other.attempt == b.number;
}

/* No job runs at two workers at one moment. */
static void world_check(struct world *w)
{
	for (int a = 0; a < WORKERS; a++)
		for (uint32_t i = 0; i < w->worker[a].count; i++)
			for (int b = a + 1; b < WORKERS; b++)
				for (uint32_t j = 0; j < w->worker[b].count; j++) {
					const struct held_attempt *x = &w->worker[a].held[i];
					const struct held_attempt *y = &w->worker[b].held[j];

					assert_false(x->state == HELD_RUNNING &&
						     y->state == HELD_RUNNING &&
						     id_equal(x->attempt.job, y->attempt.job) &&
						     !world_beside(w, x->attempt, y->attempt));
				}
}

/* --- the store --- */

static void world_commit(struct world *w, struct note *n, enum store_mode mode)
{
	struct notification t = {.kind = NOTIFY_COMMITTED,
				 .batch = {.token = n->effect.notification.batch.token}};
	struct notification applied = n->effect.notification;

	applied.kind = NOTIFY_APPLIED;
	w->commits++;
	if (mode == STORE_GOOD && n->from != w->leader)
		t.batch.err = ERR_FENCED;
	else if (mode == STORE_FORGETS || mode == STORE_UNSURE)
		t.batch.err = ERR_OUTCOME_UNKNOWN;
	else if (mode == STORE_FULL)
		t.batch.err = ERR_FULL;
	if (t.batch.err == OK || mode == STORE_UNSURE) {
		assert_int_equal(batch_apply(n->effect.notification.batch.batch, w->kv), OK);
		applied.batch.position = t.batch.position = ++w->position;
		if (t.batch.err != OK)
			world_tell(w, n->from, &t);
		for (int i = 0; i < DIRECTORS; i++)
			world_tell(w, i, &applied);
	}
	if (mode != STORE_UNSURE)
		world_tell(w, n->from, &t);
}

static void world_hear(struct world *w, const struct effect *e)
{
	struct heard_answer *a = &w->answer[e->frame.request_id % ANSWERS];
	struct rpc_response answer;

	assert_int_equal(e->frame.type, FRAME_RESPONSE);
	assert_int_equal(rpc_response_decode(e->frame.body, &answer), OK);
	assert_false(a->came); /* a call is answered once */
	a->came = true;
	a->code = answer.code;
	a->len = answer.body.len;
	if (a->len > sizeof(a->body)) {
		buffer_clear(&w->large);
		assert_int_equal(buffer_append(&w->large, answer.body), OK);
		a->len = 0;
	}
	if (a->len)
		memcpy(a->body, answer.body.data, a->len);
	snprintf(a->why, sizeof(a->why), "%.*s", (int)answer.error.len,
		 (const char *)answer.error.data);
}

static void world_lead(struct world *w, int leader);
static void world_fail_over(struct world *w);

/* Leadership goes to the other one, when it may. */
static void world_offer(struct world *w, int from, struct id who)
{
	int other = from == 0 ? 1 : 0;

	w->offers++;
	if (w->nobody_takes || from != w->leader || !w->director[other])
		return;
	if (id_is_none(who) || id_equal(who, world_id((uint8_t)(0xd0 + other))))
		world_lead(w, other);
}

static void world_deliver(struct world *w, struct note *n)
{
	const struct effect *e = &n->effect;

	if (w->dies_at > 0 && --w->dies_at == 0) {
		free(n->body);
		world_fail_over(w);
		return;
	}
	if (e->kind == EFFECT_NOTIFY && e->notification.kind == NOTIFY_COMMIT &&
	    w->store == STORE_SLOW) {
		w->slow[w->slow_count++] = *n;
		assert_true(w->slow_count < 64);
		n->body = NULL;
	} else if (e->kind == EFFECT_NOTIFY && e->notification.kind == NOTIFY_COMMIT) {
		world_commit(w, n, w->store);
	} else if (e->kind == EFFECT_NOTIFY && e->notification.kind == NOTIFY_FENCE &&
		   !w->fences_rest) {
		struct notification t = {.kind = NOTIFY_FENCED,
					 .batch = {.token = e->notification.batch.token,
						   .err = n->from == w->leader ? OK : ERR_FENCED}};
		world_tell(w, n->from, &t);
	} else if (e->kind == EFFECT_NOTIFY && e->notification.kind == NOTIFY_TRANSFER_LEADER) {
		world_offer(w, n->from, e->notification.leader.node_id);
	} else if (e->kind == EFFECT_NOTIFY && e->notification.kind == NOTIFY_STOPPED) {
		w->stopped++;
	} else if (e->kind == EFFECT_NOTIFY && e->notification.kind == NOTIFY_MUTE) {
		w->muted++;
	} else if (e->kind == EFFECT_FRAME) {
		bool found = false;

		for (int i = 0; i < WORKERS; i++) {
			if (!id_equal(w->worker[i].id, e->frame.peer.id))
				continue;
			found = true;
			fake_hear(w, &w->worker[i], e);
		}
		if (!found)
			world_hear(w, e);
	}
	free(n->body);
	world_check(w);
	if (w->observe)
		w->observe(w);
}

/* Until nobody has anything more to say at this moment. */
static void world_pump(struct world *w)
{
	for (int round = 0; round < 1000; round++) {
		while (w->first < w->last) {
			struct note n = w->note[w->first++ % NOTES];

			world_deliver(w, &n);
		}
		for (int i = 0; i < DIRECTORS; i++) {
			if (!w->director[i])
				continue;
			director_turn(w->director[i], w->now_us, w->wall_us, w->outbox);
			world_collect(w, i);
		}
		if (w->first == w->last)
			return;
	}
	fail_msg("it never comes to rest");
}

static void world_pass(struct world *w, uint64_t us)
{
	uint64_t end_us = w->now_us + us;

	while (w->now_us < end_us) {
		uint64_t at = end_us;

		for (int i = 0; i < DIRECTORS; i++)
			if (w->director[i] && director_deadline_us(w->director[i]) < at)
				at = director_deadline_us(w->director[i]);
		if (at <= w->now_us)
			at = w->now_us + 1;
		w->wall_us += at - w->now_us;
		w->now_us = at;
		world_pump(w);
	}
}

/* --- who is there --- */

/* It comes up at who leads, and falls at everybody. */
static void world_link(struct world *w, struct fake *f, bool up)
{
	struct event e = {.kind = EVENT_LINK,
			  .link = {.peer = fake_peer(f), .purpose = PURPOSE_RPC, .up = up}};

	for (int i = 0; i < DIRECTORS; i++)
		if (i == w->leader || !up)
			world_step(w, i, &e);
}

static void world_connect(struct world *w, int i)
{
	struct fake *f = &w->worker[i];

	if (f->link > 0)
		world_link(w, f, false);
	f->connected = true;
	f->attached = false;
	f->link = ++w->link;
	world_link(w, f, true);
	world_pump(w);
	if (!f->attached) /* it was not asked to: nobody knew that it is a worker */
		fake_attach(w, f);
	world_pump(w);
}

static void world_cut(struct world *w, int i)
{
	struct fake *f = &w->worker[i];

	f->connected = false;
	world_link(w, f, false);
	world_pump(w);
}

static void world_lead(struct world *w, int leader)
{
	w->leader = leader;
	w->term++;
	for (int i = 0; i < DIRECTORS; i++) {
		struct notification t = {.kind = NOTIFY_LEADER,
					 .leader = {.epoch = {1, w->term},
						    .node_id = world_id((uint8_t)(0xd0 + leader)),
						    .is_self = i == leader,
						    .serving = i == leader,
						    .store = world_id(0x55),
						    .schema_version = w->level}};

		world_tell(w, i, &t);
	}
	world_pump(w);
}

/* kill -9 of the acting one; the other leads, and the workers find it. */
static void world_fail_over(struct world *w)
{
	int next = w->leader == 0 ? 1 : 0;

	director_close(w->director[w->leader]);
	w->director[w->leader] = NULL;
	while (w->first < w->last)
		free(w->note[w->first++ % NOTES].body);
	while (w->slow_count)
		free(w->slow[--w->slow_count].body);
	w->store = STORE_GOOD;
	world_lead(w, next);
}

static const uint8_t world_store_key[32] = {1};

static struct director *world_director(struct world *w, uint8_t n, uint32_t jobs_max)
{
	struct director_config config = {.self = world_id((uint8_t)(0xd0 + n)),
					 .boot = 1,
					 .seed = 7,
					 .store_key = world_store_key,
					 .lease_ms = LEASE_MS,
					 .jobs_max = jobs_max,
					 .history_max = w->history_max};

	return director_open(&config, w->kv);
}

static struct world *world_open(uint32_t jobs_max)
{
	struct world *w = calloc(1, sizeof(*w));

	assert_non_null(w);
	w->kv = kv_open(16u << 20);
	w->outbox = outbox_open();
	buffer_init(&w->large, FRAME_MAX);
	w->now_us = SECOND;
	w->wall_us = WALL;
	w->history_max = 20;
	w->level = SCHEMA_OLDEST;
	for (uint8_t i = 0; i < (uint8_t)DIRECTORS; i++)
		w->director[i] = world_director(w, i, jobs_max);
	for (uint8_t i = 0; i < (uint8_t)WORKERS; i++)
		w->worker[i] = (struct fake){.id = world_id((uint8_t)(0x10 + i)),
					     .boot = 1,
					     .machine_boot = {i},
					     .slots = 2,
					     .whole = true};
	world_lead(w, 0);
	w->commits = 0; /* but for the row that says who directs */
	return w;
}

static void world_close(struct world *w)
{
	while (w->first < w->last)
		free(w->note[w->first++ % NOTES].body);
	while (w->slow_count)
		free(w->slow[--w->slow_count].body);
	for (int i = 0; i < DIRECTORS; i++)
		director_close(w->director[i]);
	outbox_close(w->outbox);
	buffer_fini(&w->large);
	kv_close(w->kv);
	free(w);
}

/* --- clients --- */

static uint64_t ask(struct world *w, uint8_t verb, uint32_t uid, enum err err,
		    struct buffer *arguments)
{
	struct peer peer = {.id = world_id(0xcc), .link = 900};
	struct rpc_request call = {
		.method = verb, .uid = uid, .arguments = buffer_bytes(arguments)};
	uint64_t request = ++w->request;
	struct buffer b;

	assert_int_equal(err, OK);
	buffer_init(&b, FRAME_MAX);
	assert_int_equal(rpc_request_encode(&call, &b), OK);
	w->answer[request % ANSWERS] = (struct heard_answer){0};
	world_frame(w, w->leader, &peer, FRAME_REQUEST, request, &b);
	buffer_fini(&b);
	buffer_fini(arguments);
	world_pump(w);
	return request;
}

static struct heard_answer *answer_of(struct world *w, uint64_t request)
{
	return &w->answer[request % ANSWERS];
}

struct wanted {
	const char *key, *program, *user;
	enum on_lost on_lost;
	uint32_t priority;
	uint64_t memory;
};

static inline uint64_t submit(struct world *w, struct wanted want)
{
	const char *argv[] = {want.program ? want.program : "true"};
	struct buffer command, b;
	struct submit_request s = {.spec = {.on_lost = want.on_lost, .priority = want.priority}};
	enum err err;
	uint64_t request;

	buffer_init(&command, JOB_TEXT_MAX);
	buffer_init(&b, JOB_TEXT_MAX);
	assert_int_equal(string_array_encode(argv, 1, &command), OK);
	s.spec.command = buffer_bytes(&command);
	s.spec.exec_options.limits.memory = want.memory;
	snprintf(s.key, sizeof(s.key), "%s", want.key ? want.key : "");
	snprintf(s.spec.user, sizeof(s.spec.user), "%s", want.user ? want.user : "");
	err = submit_request_encode(&s, &b);
	request = ask(w, RPC_SUBMIT, 1000, err, &b);
	buffer_fini(&command);
	return request;
}

static struct id submitted_id(struct world *w, uint64_t request)
{
	struct heard_answer *a = answer_of(w, request);
	struct submit_response s;

	assert_true(a->came);
	assert_int_equal(a->code, EXIT_OK);
	assert_int_equal(submit_response_decode(bytes_of(a->body, a->len), &s), OK);
	return s.job;
}

static uint64_t by_prefix(struct world *w, uint8_t verb, const char *prefix)
{
	struct buffer b;
	enum err err;

	buffer_init(&b, 256);
	err = job_request_encode(prefix, &b);
	return ask(w, verb, 0, err, &b);
}

static uint64_t cancel(struct world *w, struct id job)
{
	return by_prefix(w, RPC_JOB_CANCEL, id_text(job).s);
}
