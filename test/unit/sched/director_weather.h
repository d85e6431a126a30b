/* What can happen to a director: each kind of thing is one function, and draws by the walk's seed what it is exactly. Which of
 * them happens, and what must hold then, is said in test_director_weather.c. */
#pragma once

#include "core/base/rng.h"
#include "sched/shared/api/calendar.h"
#include "sched/shared/calendar/calendar.h"
#include "sched/shared/job/spec/dependency.h"
#include "test/unit/sched/director_fate.h"
#include "test/unit/sched/director_plan.h"

enum { JOBS = 40 };

struct known {
	struct id id;
	uint32_t elements; /* of an array */
	struct job end;    /* state JOB_NONE: not yet */
	bool asked;        /* a person wants it changed */
};

struct walk {
	struct world *w;
	struct rng rng;
	struct known job[JOBS];
	uint32_t count;
	int leader; /* whom the workers know */
	int i;      /* the worker that it is about */
};

static uint32_t below(struct walk *k, uint32_t n)
{
	return (uint32_t)rng_below(&k->rng, n);
}

static bool one_in(struct walk *k, uint32_t n)
{
	return below(k, n) == 0;
}

/* --- jobs --- */

/* What a task borrows from. */
struct papers {
	struct buffer command, steps, after;
};

static void draw_steps(struct walk *k, uint32_t count, struct papers *p)
{
	const struct bytes on[] = {BYTES("\x91\xa7node=w1"), BYTES("\x91\xa7node=w2")};
	struct job_step step[4] = {0};

	for (uint32_t i = 0; i < count; i++) {
		step[i] = (struct job_step){.name = {(char)('a' + i)},
					    .command = buffer_bytes(&p->command),
					    .with_previous = i > 0 && one_in(k, 2),
					    .retries = below(k, 3),
					    .backoff_ms = 1000 * below(k, 2)};
		step[i].pause_before = !step[i].with_previous && one_in(k, 8);
		if (one_in(k, 5))
			step[i].constraints = on[below(k, 2)];
	}
	assert_int_equal(job_steps_encode(step, count, &p->steps), OK);
}

static void draw_after(struct walk *k, struct papers *p)
{
	uint32_t count = 1 + below(k, 2);
	struct job_dependency after[2] = {0};

	for (uint32_t i = 0; i < count; i++) {
		after[i].condition = one_in(k, 2);
		id_format(k->job[below(k, k->count)].id, after[i].job);
	}
	assert_int_equal(dependencies_encode(after, count, &p->after), OK);
}

static struct job_spec draw_task(struct walk *k, struct papers *p)
{
	struct job_spec t = {.on_lost = (enum on_lost)below(k, 3),
			     .keep = one_in(k, 5),
			     .priority = below(k, 2)};
	uint32_t steps = below(k, 5);

	if (one_in(k, 8))
		t.not_before_us = k->w->wall_us + below(k, 20) * SECOND;
	if (one_in(k, 3))
		t.array = (struct job_array){.first = 1,
					     .last = 1 + below(k, 6),
					     .step = 1,
					     .max_parallel = below(k, 3)};
	if (one_in(k, 5))
		snprintf(t.group, sizeof(t.group), "g");
	if (k->count > 0 && one_in(k, 4))
		draw_after(k, p);
	if (steps > 0)
		draw_steps(k, steps, p);
	else
		t.command = buffer_bytes(&p->command);
	t.steps = buffer_bytes(&p->steps);
	t.dependencies = buffer_bytes(&p->after);
	return t;
}

static void a_job_comes(struct walk *k)
{
	const char *argv[] = {"true"};
	struct papers p;
	struct submit_request s = {0};
	struct buffer b;
	uint64_t request;
	enum err err;

	buffer_init(&p.command, JOB_TEXT_MAX);
	buffer_init(&p.steps, JOB_TEXT_MAX);
	buffer_init(&p.after, JOB_TEXT_MAX);
	buffer_init(&b, JOB_TEXT_MAX);
	assert_int_equal(string_array_encode(argv, 1, &p.command), OK);
	s.spec = draw_task(k, &p);
	err = submit_request_encode(&s, &b);
	request = ask(k->w, RPC_SUBMIT, 0, err, &b);
	if (answer_of(k->w, request)->came && answer_of(k->w, request)->code == EXIT_OK)
		k->job[k->count < JOBS ? k->count++ : below(k, JOBS)] = (struct known){
			.id = submitted_id(k->w, request), .elements = s.spec.array.last};
	buffer_fini(&p.command);
	buffer_fini(&p.steps);
	buffer_fini(&p.after);
}

static void a_person_acts(struct walk *k)
{
	static const char *const steps[] = {"", "a", "b", "c", "d"};
	enum job_action what = (enum job_action)below(k, JOB_ACTION_COUNT);
	struct known *one;

	if (k->count == 0)
		return;
	one = &k->job[below(k, k->count)];
	if (one->elements > 0 && !one_in(k, 3)) {
		/* These reopen a failed array. */
		one->asked |= what == JOB_ACTION_RETRY || what == JOB_ACTION_SKIP;
		act(k->w, job_array_element_id(one->id, 1 + below(k, one->elements)), what, "");
		return;
	}
	one->asked = true;
	if (what == JOB_ACTION_CANCEL)
		cancel(k->w, one->id);
	else
		act(k->w, one->id, what, steps[below(k, 5)]);
}

/* --- what is asked and set --- */

static uint64_t say_name(struct walk *k, uint8_t verb, const char *name, bool is)
{
	struct buffer b;
	enum err err;

	buffer_init(&b, 256);
	struct calendar_request message = {.paused = is};

	snprintf(message.name, sizeof(message.name), "%s", name);
	err = calendar_request_encode(&message, &b);
	return ask(k->w, verb, 0, err, &b);
}

static void a_group_changes(struct walk *k)
{
	static const char *const members[] = {"w0", "w1,w2"};
	enum group_policy policy = (enum group_policy)below(k, POLICY_COUNT);

	if (one_in(k, 2))
		set_group(k->w, "all", policy, "", below(k, 5));
	else
		set_group(k->w, "g", policy, members[below(k, 2)], below(k, 3));
}

static const char *const entries[] = {"x", "y", "z"};

static void the_calendar_changes(struct walk *k)
{
	static const char *const cron[] = {"*/2 * * * * *", "* * * * *", "*/5 * * * * *"};
	static const char *const files[] = {
		"[job]\nrun = a\narray = 1-3\n", "[job]\nrun = b\n",
		"[step a]\nrun = a\n[step b]\nrun = b\n[step c]\nrun = c\nbeside = yes\n"};
	struct calendar_record row = {.catchup = (enum catchup)below(k, 3),
				      .no_overlap = one_in(k, 2),
				      .settings = BYTES("\x90"),
				      .text = bytes_str(files[below(k, 3)]),
				      .zone_name = "UTC"};
	const char *name = entries[below(k, 3)];
	struct buffer b;
	enum err err;

	if (one_in(k, 2)) {
		say_name(k, one_in(k, 2) ? RPC_CALENDAR_PAUSE : RPC_CALENDAR_REMOVE, name,
			 one_in(k, 2));
		return;
	}
	snprintf(row.cron, sizeof(row.cron), "%s", cron[below(k, 3)]);
	buffer_init(&b, FRAME_MAX);
	struct calendar_put_request message = {.record = row};

	snprintf(message.name, sizeof(message.name), "%s", name);
	err = calendar_put_request_encode(&message, &b);
	ask(k->w, RPC_CALENDAR_PUT, 0, err, &b);
}

static void somebody_looks(struct walk *k)
{
	static const uint8_t verbs[] = {RPC_JOB,    RPC_JOB_STEPS, RPC_JOB_EXPLAIN, RPC_WORKERS,
					RPC_GROUPS, RPC_CALENDARS, RPC_AUDIT};
	struct id job = k->count > 0 ? k->job[below(k, k->count)].id : id_none;

	by_prefix(k->w, verbs[below(k, sizeof(verbs))], id_text(job).s);
}

/* --- workers --- */

static void a_workers_duty_changes(struct walk *k)
{
	static const char *const acts[] = {"drain",  "disable", "enable",  "enable",
					   "enable", "remove",  "restore", "discard"};
	uint32_t deadline_s = below(k, 10);
	char node[8];

	snprintf(node, sizeof(node), "w%d", k->i);
	decide_until(k->w, acts[below(k, 8)], node, deadline_s > 0, deadline_s * 1000);
}

static void a_worker_goes_or_comes(struct walk *k)
{
	switch (below(k, 5)) {
	case 0:
		world_connect(k->w, k->i);
		break;
	case 1:
		world_cut(k->w, k->i);
		break;
	case 2:
		if (k->w->worker[k->i].connected && one_in(k, 4))
			say_leave(k->w, k->i);
		break;
	default:
		restart(k->w, k->i, one_in(k, 2));
	}
}

static void a_restart_is_announced(struct walk *k)
{
	struct fake *f = &k->w->worker[k->i];
	struct lease_request question = {
		.node = f->id, .sent_us = k->w->now_us, .restarting = true};
	struct buffer b;
	enum err err;

	buffer_init(&b, FRAME_MAX);
	err = lease_request_encode(&question, &b);
	fake_say(k->w, f, FRAME_LEASE_REQUEST, err, &b);
	world_pump(k->w);
	if (one_in(k, 2))
		restart(k->w, k->i, false);
}

static void a_job_ends(struct walk *k)
{
	static const int32_t codes[] = {0, REFUSAL_WORKER_FAULT, REFUSAL_NO_WORKDIR};
	struct fake *f = &k->w->worker[k->i];
	struct held_attempt *held = f->count > 0 ? &f->held[below(k, f->count)] : NULL;
	struct attempt attempt;

	if (!held || held->state != HELD_RUNNING)
		return;
	attempt = held->attempt;
	if (one_in(k, 12)) {
		*held = f->held[--f->count];
		fake_report(k->w, f, attempt, REPORT_REFUSED, codes[below(k, 3)]);
	} else {
		held->state = HELD_ENDED;
		fake_report(k->w, f, attempt, REPORT_ENDED, one_in(k, 4));
	}
	if (one_in(k, 2))
		world_pump(k->w);
}

static void results_are_repeated(struct walk *k)
{
	repeat_reports(k->w, false);
}

/* --- time --- */

/* Workers find whoever leads now. */
static void go_on(struct walk *k, uint64_t us)
{
	for (int i = 0; i < WORKERS && k->leader != k->w->leader; i++)
		if (k->w->worker[i].connected)
			world_connect(k->w, i);
	k->leader = k->w->leader;
	pass(k->w, us);
}

static void time_passes(struct walk *k)
{
	go_on(k, below(k, 14) * SECOND);
}

static void work_goes_on(struct walk *k)
{
	a_job_ends(k);
	go_on(k, SECOND / 5);
}

static void the_clock_jumps(struct walk *k)
{
	k->w->wall_us += below(k, 300) * SECOND;
	k->w->wall_us -= below(k, 600) * SECOND;
}

/* --- directors and their store --- */

/* Gossip tells everybody of everybody. */
static void introduce(struct walk *k)
{
	for (int i = 0; i < WORKERS; i++)
		world_member(k->w, i, MEMBER_ALIVE);
	for (int i = 0; i < DIRECTORS; i++) {
		struct node_info facts = {
			.id = world_id((uint8_t)(0xd0 + i)), .roles = ROLE_SCHEDULER, .boot = 1};
		struct notification t = {
			.kind = NOTIFY_MEMBER,
			.member = {.view = VIEW_ALL, .state = MEMBER_ALIVE, .info = &facts}};

		snprintf(facts.name, sizeof(facts.name), "d%d", i);
		for (int d = 0; d < DIRECTORS; d++)
			world_tell(k->w, d, &t);
	}
	world_pump(k->w);
}

static void another_leads(struct walk *k)
{
	struct world *w = k->w;
	int old = w->leader;

	if (one_in(k, 2)) {
		world_lead(w, 1 - old);
		return;
	}
	world_fail_over(w);
	w->director[old] = world_director(w, (uint8_t)old, 100);
	introduce(k);
}

static void the_role_is_handed_over(struct walk *k)
{
	struct world *w = k->w;
	struct standby other = {world_id((uint8_t)(0xd0 + 1 - w->leader)), true, true, true};
	struct notification t = {.kind = NOTIFY_STANDBYS,
				 .standbys = {.list = &other, .count = 1, .has_quorum = true}};
	struct buffer b;
	struct pack p;

	world_tell(w, w->leader, &t);
	buffer_init(&b, 256);
	pack_init(&p, &b);
	pack_array(&p, 4);
	pack_str(&p, "");
	pack_bool(&p, false);
	pack_bool(&p, one_in(k, 2));
	pack_bool(&p, false);
	w->nobody_takes = one_in(k, 3);
	ask(w, RPC_SWITCH_OVER, 0, pack_err(&p), &b);
	w->nobody_takes = false;
}

static void commits_are_of_unknown_outcome(struct walk *k)
{
	k->w->store = one_in(k, 2) ? STORE_UNSURE : STORE_FORGETS;
	a_job_ends(k);
	a_person_acts(k);
	a_job_comes(k);
	k->w->store = STORE_GOOD;
}

/* Things come while others are on their way. */
static void the_store_is_slow(struct walk *k)
{
	static void (*const meanwhile[])(struct walk *) = {
		a_job_ends,    a_job_ends,    a_job_ends,           a_job_ends,
		a_person_acts, a_person_acts, the_calendar_changes, somebody_looks};
	static const enum store_mode ends[] = {STORE_GOOD, STORE_GOOD, STORE_GOOD,   STORE_GOOD,
					       STORE_GOOD, STORE_GOOD, STORE_UNSURE, STORE_FORGETS};

	k->w->store = STORE_SLOW;
	for (uint32_t n = below(k, 8); n > 0; n--) {
		k->i = (int)below(k, WORKERS);
		meanwhile[below(k, 8)](k);
		if (one_in(k, 2))
			world_pass(k->w, GATHERED_US + GATHERED_US / 2);
	}
	world_release(k->w, ends[below(k, 8)]);
}
