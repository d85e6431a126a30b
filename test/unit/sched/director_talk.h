/* What a test of the director says and hears, in director_world.h. */
#pragma once

/* Each program uses of it what it needs. */
#pragma GCC diagnostic ignored "-Wunused-function"

#include "core/base/pack.h"
#include "sched/director/model/worker_group.h"
#include "sched/shared/api/jobs.h"
#include "test/unit/sched/director_world.h"

/* What the slow store kept is committed now. */
static void world_release(struct world *w, enum store_mode mode)
{
	size_t count = w->slow_count;
	struct note slow[64];

	memcpy(slow, w->slow, sizeof(slow));
	w->slow_count = 0;
	w->store = STORE_GOOD;
	for (size_t i = 0; i < count; i++) {
		world_commit(w, &slow[i], mode);
		free(slow[i].body);
	}
	world_pump(w);
}

static void world_member(struct world *w, int i, enum member_state state)
{
	struct node_info facts = {.id = w->worker[i].id, .roles = ROLE_WORKER};
	struct notification t = {.kind = NOTIFY_MEMBER,
				 .member = {.view = VIEW_ALL, .state = state, .info = &facts}};

	snprintf(facts.name, sizeof(facts.name), "w%d", i);
	for (int d = 0; d < DIRECTORS; d++)
		world_tell(w, d, &t);
	world_pump(w);
}

static struct id submit_good(struct world *w, enum on_lost on_lost)
{
	return submitted_id(w, submit(w, (struct wanted){.on_lost = on_lost}));
}

static uint64_t wait_for(struct world *w, struct id job, uint64_t seen, uint32_t wait_ms)
{
	struct job_wait_request question = {.cursor = seen, .wait_ms = wait_ms};
	struct buffer b;
	enum err err;

	id_format(job, question.prefix);
	buffer_init(&b, 256);
	err = job_wait_request_encode(&question, &b);
	return ask(w, RPC_JOB_WAIT, 0, err, &b);
}

static struct job_status news_of(struct world *w, uint64_t request)
{
	struct heard_answer *a = answer_of(w, request);
	struct job_status n;

	assert_true(a->came);
	assert_int_equal(a->code, EXIT_OK);
	assert_int_equal(job_status_decode(bytes_of(a->body, a->len), &n), OK);
	return n;
}

static struct job_status look(struct world *w, struct id job)
{
	return news_of(w, wait_for(w, job, 0, 0));
}

/* The worker's first attempt of the job ends. */
static void end_job(struct world *w, int i, struct id job, int32_t code)
{
	struct fake *f = &w->worker[i];

	for (uint32_t k = 0; k < f->count; k++) {
		if (!id_equal(f->held[k].attempt.job, job))
			continue;
		f->held[k].state = HELD_ENDED;
		fake_report(w, f, f->held[k].attempt, REPORT_ENDED, code);
		world_pump(w);
		return;
	}
	fail_msg("the worker has no such attempt");
}

/* --- what is decided about workers --- */

static struct heard_answer *decide_until(struct world *w, const char *act, const char *node,
					 bool timed, uint64_t deadline_ms)
{
	struct buffer b;
	struct pack p;

	buffer_init(&b, 256);
	pack_init(&p, &b);
	pack_array(&p, 4);
	pack_str(&p, act);
	pack_str(&p, node);
	pack_bool(&p, timed);
	pack_u64(&p, deadline_ms);
	return answer_of(w, ask(w, RPC_WORKER_ADMIN, 1000, pack_err(&p), &b));
}

static struct heard_answer *decide(struct world *w, const char *act, const char *node)
{
	return decide_until(w, act, node, false, 0);
}

/* The node itself says it, not a person. */
static void say_leave(struct world *w, int i)
{
	struct fake *f = &w->worker[i];
	struct peer peer = fake_peer(f);
	struct rpc_request call = {.method = RPC_WORKER_ADMIN};
	struct buffer arguments, b;
	struct pack p;

	buffer_init(&arguments, 256);
	buffer_init(&b, 512);
	pack_init(&p, &arguments);
	pack_array(&p, 4);
	pack_str(&p, "leave");
	pack_str(&p, id_text(f->id).s);
	pack_bool(&p, false);
	pack_u64(&p, 0);
	call.arguments = buffer_bytes(&arguments);
	assert_int_equal(rpc_request_encode(&call, &b), OK);
	world_frame(w, w->leader, &peer, FRAME_REQUEST, 0, &b);
	world_pump(w);
	buffer_fini(&arguments);
	buffer_fini(&b);
}

/* `says`: enum group_fields; 0: a program of before it. */
static struct heard_answer *change_group(struct world *w, const char *name,
					 enum group_policy policy, const char *members,
					 uint32_t max_active, uint32_t says)
{
	struct group_record row = {.policy = policy, .max_active = max_active};
	struct buffer packed, listed, b;
	struct pack p;

	buffer_init(&packed, JOB_TEXT_MAX);
	buffer_init(&listed, JOB_TEXT_MAX);
	buffer_init(&b, JOB_TEXT_MAX);
	assert_int_equal(group_members_encode(members, policy, &listed), OK);
	row.members = buffer_bytes(&listed);
	assert_int_equal(group_record_encode(&row, &packed), OK);
	pack_init(&p, &b);
	pack_array(&p, says ? 3 : 2);
	pack_str(&p, name);
	pack_bin(&p, buffer_bytes(&packed));
	if (says)
		pack_u64(&p, says);
	buffer_fini(&packed);
	buffer_fini(&listed);
	return answer_of(w, ask(w, RPC_GROUP_SET, 0, pack_err(&p), &b));
}

static struct heard_answer *set_group(struct world *w, const char *name, enum group_policy policy,
				      const char *members, uint32_t max_active)
{
	return change_group(w, name, policy, members, max_active, 0);
}
