/* Users: they hand in jobs, at any host, hand some in twice, cancel some, wait for some, and hold the cluster to what it
 * told them. */
#include <stdlib.h>
#include <string.h>

#include "core/base/limits.h"
#include "core/base/must.h"
#include "core/proto/rpc.h"
#include "net/transport/frame.h"
#include "sched/shared/api/jobs.h"
#include "sched/shared/job/records/codec.h"
#include "sched/shared/job/spec/dependency.h"
#include "sched/shared/job/spec/idempotency.h"
#include "test/sim/always.h"
#include "test/sim/file_clients.h"
#include "test/sim/gangs.h"
#include "test/sim/owners.h"
#include "test/sim/reservations.h"
#include "test/sim/secure.h"
#include "test/sim/sim.h"

#define RETRY_US  UINT64_C(300000)
#define ANSWER_US UINT64_C(10000000) /* a user asks again elsewhere */
#define WAIT_MS   20000u

/* What a user wants now.
 *
 *   WANT_JOB -> WANT_AGAIN (the same once more) -> WANT_ACT (stop, skip…) -> WANT_CANCEL -> WANT_END (waits for it) -> WANT_NOTHING
 *                                                     ^----- it stands still, or failed -------|
 *
 * Each is asked for until it is answered; which of those in the middle a user wants is drawn with the job. */
enum want { WANT_JOB, WANT_AGAIN, WANT_ACT, WANT_CANCEL, WANT_END, WANT_NOTHING };

struct user {
	struct submit_request submit;
	uint8_t argv[64];
	size_t argv_len;
	uint8_t *env;
	size_t env_len;
	struct buffer steps; /* empty: a job of one command */
	struct buffer after; /* whom it waits for */
	bool again, cancels, waits;
	uint32_t acts;    /* still to come */
	uint32_t retries; /* of what failed in the end */
	enum job_action act;
	enum want want;
	uint64_t seen;   /* of the news */
	uint64_t stream; /* 0: not asking now */
	uint64_t asked;  /* how often */
	bool accepted;
	uint32_t at; /* host that is always asked; 0: any */
	struct id job;
	struct frame_reader frames;
};

struct load {
	struct load_wish wish;
	struct user *user;
	uint32_t users, room;
	struct rng dice; /* of plans */
	struct rng ties; /* of who waits for whom */
};

enum { LOAD_NEXT, LOAD_TRY, LOAD_GIVE_UP };

static const struct bytes asked[] = {{0},
				     {(const uint8_t *)"\x91\xaaparity=odd", 12},
				     {(const uint8_t *)"\x91\xabparity!=odd", 13}};

void load_label(struct host *h)
{
	snprintf(h->config.labels, sizeof(h->config.labels), "parity=%s",
		 h->index % 2 ? "odd" : "even");
}

bool load_may_run(struct bytes on, const struct host *h)
{
	return !bytes_equal(on, asked[h->index % 2 ? 2 : 1]);
}

void load_begin(struct sim *s, struct load_wish wish)
{
	must(!s->load);
	s->load = calloc(1, sizeof(*s->load));
	must(s->load);
	s->load->wish = wish;
	rng_init(&s->load->dice, s->seed);
	rng_init(&s->load->ties, s->seed + 1);
	if (wish.every_us)
		sim_later(s, wish.every_us,
			  (struct happening){.kind = HAPPEN_LOAD, .a = LOAD_NEXT});
}

void load_close(struct sim *s)
{
	if (!s->load)
		return;
	for (uint32_t i = 0; i < s->load->users; i++) {
		frame_reader_fini(&s->load->user[i].frames);
		free(s->load->user[i].env);
		buffer_fini(&s->load->user[i].steps);
		buffer_fini(&s->load->user[i].after);
	}
	free(s->load->user);
	free(s->load);
	s->load = NULL;
}

uint32_t load_offered(const struct sim *s)
{
	return s->load ? s->load->users : 0;
}

uint32_t load_accepted(const struct sim *s)
{
	uint32_t count = 0;

	for (uint32_t i = 0; i < load_offered(s); i++)
		count += s->load->user[i].accepted;
	return count;
}

bool load_job(const struct sim *s, uint32_t i, struct id *job)
{
	*job = s->load->user[i].job;
	return s->load->user[i].accepted;
}

bool load_done(const struct sim *s, char why[200])
{
	for (uint32_t i = 0; i < load_offered(s); i++) {
		const struct user *u = &s->load->user[i];
		struct job job;

		if (u->want != WANT_NOTHING &&
		    !(u->accepted && truth_job(s, u->job, &job) && check_is_held(s, &job))) {
			snprintf(why, 200, "the user of job %s was not answered (%d)",
				 id_text(u->job).s, (int)u->want);
			return false;
		}
	}
	return true;
}

static void try_later(struct sim *s, uint32_t user, uint64_t in_us)
{
	sim_later(s, in_us, (struct happening){.kind = HAPPEN_LOAD, .a = LOAD_TRY, .b = user});
}

/* --- a new user --- */

static struct user *user_add(struct sim *s)
{
	struct load *l = s->load;

	if (l->users == l->room) {
		l->room = l->room ? l->room * 2 : 64;
		l->user = realloc(l->user, l->room * sizeof(*l->user));
		must(l->user);
	}
	struct user *u = &l->user[l->users++];
	memset(u, 0, sizeof(*u));
	frame_reader_init(&u->frames);
	buffer_init(&u->steps, JOB_TEXT_MAX);
	buffer_init(&u->after, JOB_TEXT_MAX);
	return u;
}

static void write_key(struct sim *s, struct user *u)
{
	uint8_t random[16];

	rng_fill(&s->rng, random, sizeof(random));
	if (s->load->wish.own_keys || rng_below(&s->rng, 2))
		snprintf(u->submit.key, sizeof(u->submit.key), "order-%u", s->load->users);
	else
		idempotency_key_generate(WALL_BASE_US + s->now_us, random, u->submit.key);
}

static void write_work(struct sim *s, struct user *u, uint64_t work_ms, uint64_t code)
{
	char ms[24], number[24];
	const char *const words[] = {"work", ms, number};
	struct buffer argv, env;
	char *filler = calloc(1, s->load->wish.weight + 8);
	const char *const name[] = {filler};

	must(filler);
	memset(filler, 'x', s->load->wish.weight + 7);
	memcpy(filler, "FILL=", 5);
	snprintf(ms, sizeof(ms), "%llu", (unsigned long long)work_ms);
	snprintf(number, sizeof(number), "%llu", (unsigned long long)code);
	buffer_init(&argv, sizeof(u->argv));
	buffer_init(&env, JOB_TEXT_MAX);
	enum err err = string_array_encode(words, 3, &argv);
	must(err == OK);
	err = string_array_encode(name, s->load->wish.weight ? 1 : 0, &env);
	must(err == OK);
	u->argv_len = argv.len;
	memcpy(u->argv, argv.data, argv.len);
	u->env_len = env.len;
	u->env = sim_copy(buffer_bytes(&env));
	buffer_fini(&argv);
	buffer_fini(&env);
	free(filler);
}

/* One of four waits for one or two others, whoever handed those in. */
static void write_after(struct sim *s, struct user *u)
{
	struct rng *dice = &s->load->ties;
	struct job_dependency after[2] = {0};
	uint32_t count = 0;

	if (rng_below(dice, 4) != 0)
		return;
	for (uint32_t i = 0; i < 2; i++) {
		const struct user *of = &s->load->user[rng_below(dice, s->load->users)];

		after[count].condition = rng_below(dice, 2) == 0;
		if (of->accepted)
			id_format(of->job, after[count++].job);
	}
	enum err err = dependencies_encode(after, count, &u->after);
	must(err == OK);
}

void load_one(struct sim *s, uint32_t at, uint64_t work_ms, uint64_t code, enum on_lost on_lost)
{
	struct user *u = user_add(s);

	write_key(s, u);
	write_work(s, u, work_ms, code);
	u->at = at;
	u->submit.spec.on_lost = on_lost;
	try_later(s, s->load->users - 1, 0);
}

struct job_spec *load_last_spec(struct sim *s)
{
	return &s->load->user[s->load->users - 1].submit.spec;
}

static void next(struct sim *s)
{
	struct load *l = s->load;

	if (s->now_us >= l->wish.until_us)
		return;
	struct user *u = user_add(s);
	write_key(s, u);
	/* Most are short; some outlive a fail-over, a few a lease. */
	uint64_t top = rng_below(&s->rng, 4) == 0 ? l->wish.long_ms : 3000;
	uint64_t ms = rng_between(&s->rng, 1, top);
	bool array = array_write(&l->ties, &u->submit.spec);
	/* Of some arrays each element is over at once: then workers are given more than they have slots for. */
	write_work(s, u, array ? ms % (ms % 2 ? 16 : 2000) : ms, rng_below(&s->rng, 8) == 0);
	u->submit.spec.on_lost = rng_below(&s->rng, 2)
					 ? ON_LOST_RESTART
					 : (enum on_lost)rng_below(&s->rng, ON_LOST_HOLD + 1);
	u->submit.spec.priority = (uint32_t)rng_below(&s->rng, 3);
	u->again = rng_below(&s->rng, 8) == 0;
	u->cancels = rng_below(&s->rng, 10) == 0;
	u->at = l->wish.at;
	u->waits = rng_below(&s->rng, 3) == 0;
	if (l->wish.picky)
		u->submit.spec.constraints = asked[l->users % 3];
	if (rng_below(&l->dice, 2)) {
		const bool has_workers = !(s->host[s->hosts - 1].config.role & ROLE_SCHEDULER);

		plan_write(&l->dice, s->wall_jumps ? 0 : WALL_BASE_US + s->now_us, has_workers,
			   &u->submit.spec, &u->steps);
		u->acts = (uint32_t)rng_below(&l->dice, 4);
		u->retries = (uint32_t)rng_below(&l->dice, 3);
		u->act = plan_act(&l->dice);
		u->waits = true;
	}
	reservations_draw_size(s, &u->submit.spec);
	if (l->wish.gangs && rng_below(&l->dice, 2))
		gangs_draw(&l->dice, &u->submit.spec, &u->steps);
	write_after(s, u);
	if (array) { /* somebody looks after it, too */
		if (!array_shorten(&l->ties, &u->submit.spec))
			buffer_clear(&u->steps);
		u->retries = 1;
		u->waits = true;
	}
	file_clients_draw(s, &u->submit.spec, &u->steps);
	if (always_draw(s, &u->submit.spec)) {
		buffer_clear(&u->steps);
		buffer_clear(&u->after);
		uint8_t random[16] = {0};

		/* A chosen key is refused once its job has been replaced. */
		memcpy(random, &l->users, sizeof(l->users));
		idempotency_key_generate(WALL_BASE_US + s->now_us, random, u->submit.key);
		idempotency_key_drop_time(u->submit.key, NULL);
		u->acts = 0;
		u->again = u->waits = false; /* a repetition could replace a later job */
	}
	try_later(s, l->users - 1, 0);
	sim_later(s, l->wish.every_us, (struct happening){.kind = HAPPEN_LOAD, .a = LOAD_NEXT});
}

/* --- asking --- */

static uint8_t arguments_put(const struct user *u, struct buffer *out)
{
	struct submit_request s = u->submit;
	struct job_wait_request w = {.cursor = u->seen, .wait_ms = WAIT_MS};
	struct job_action_request act = {.action = u->act};
	enum err err;

	switch (u->want) {
	case WANT_JOB:
	case WANT_AGAIN:
		s.spec.steps = buffer_bytes(&u->steps);
		if (u->steps.len == 0)
			s.spec.command = bytes_of(u->argv, u->argv_len);
		s.spec.env = bytes_of(u->env, u->env_len);
		s.spec.dependencies = buffer_bytes(&u->after);
		err = submit_request_encode(&s, out);
		must(err == OK);
		return RPC_SUBMIT;
	case WANT_ACT:
		id_format(u->job, act.prefix);
		if (u->act == JOB_ACTION_SKIP && u->asked % 2) /* else the current one */
			snprintf(act.step, sizeof(act.step), "%u",
				 (unsigned)(u->asked / 2 % 4) + 1);
		err = job_action_request_encode(&act, out);
		must(err == OK);
		return RPC_JOB_ACTION;
	case WANT_CANCEL:
		err = job_request_encode(id_text(u->job).s, out);
		must(err == OK);
		return RPC_JOB_CANCEL;
	case WANT_END:
	case WANT_NOTHING:
		break;
	}
	id_format(u->job, w.prefix);
	err = job_wait_request_encode(&w, out);
	must(err == OK);
	return RPC_JOB_WAIT;
}

static void ask(struct sim *s, uint32_t i)
{
	struct user *u = &s->load->user[i];
	struct host *h = &s->host[u->at ? u->at - 1 : rng_below(&s->rng, s->hosts)];
	struct buffer arguments, body, out;

	if (u->want == WANT_NOTHING || u->stream)
		return;
	h = secure_user_host(s, h);
	if (!h->node || !h->ready || h->frozen_until > s->now_us || h->stopped_until > s->now_us) {
		try_later(s, i, RETRY_US);
		return;
	}
	buffer_init(&arguments, FRAME_MAX);
	buffer_init(&body, FRAME_MAX);
	buffer_init(&out, FRAME_MAX + FRAME_HEADER_LEN);
	struct rpc_request call = {0};
	if (!file_clients_next_request(s, i, &call, &arguments))
		call.method = arguments_put(u, &arguments);
	call.arguments = buffer_bytes(&arguments);
	enum err err = rpc_request_encode(&call, &body);
	must(err == OK);
	struct frame f = {
		.type = FRAME_REQUEST, .request_id = ++u->asked, .body = buffer_bytes(&body)};
	err = frame_encode(&f, &out);
	must(err == OK);
	frame_reader_fini(&u->frames);
	frame_reader_init(&u->frames);
	u->stream = owners_connect(s, h, i);
	uint64_t stream = u->stream;
	wire_local_write(s, stream, buffer_bytes(&out));
	sim_later(s, ANSWER_US + (u->want == WANT_END ? WAIT_MS * UINT64_C(1000) : 0),
		  (struct happening){
			  .kind = HAPPEN_LOAD, .a = LOAD_GIVE_UP, .b = i, .life = u->asked});
	buffer_fini(&arguments);
	buffer_fini(&body);
	buffer_fini(&out);
}

void load_happens(struct sim *s, const struct happening *h)
{
	struct user *u;

	switch (h->a) {
	case LOAD_NEXT:
		next(s);
		break;
	case LOAD_TRY:
		ask(s, (uint32_t)h->b);
		break;
	default:
		u = &s->load->user[h->b];
		if (!u->stream || u->asked != h->life)
			break;
		wire_local_close(s, u->stream);
		u->stream = 0;
		try_later(s, (uint32_t)h->b, RETRY_US);
		break;
	}
}

/* --- being answered --- */

static void go_on(struct sim *s, struct user *u)
{
	uint64_t in_us = rng_between(&s->rng, 1, 5000000);

	if (u->want == WANT_JOB && u->again) {
		u->want = WANT_AGAIN;
	} else if (u->want <= WANT_ACT && u->acts > 0) {
		u->want = WANT_ACT;
		u->acts--;
	} else if (u->want <= WANT_ACT && u->cancels) {
		u->want = WANT_CANCEL;
		u->cancels = false;
	} else if (u->want <= WANT_CANCEL && u->waits) {
		u->want = WANT_END;
	} else {
		u->want = WANT_NOTHING;
	}
	if (u->want == WANT_END)
		in_us = 0;
	try_later(s, (uint32_t)(u - s->load->user), in_us);
}

static void told_accepted(struct sim *s, struct user *u, const struct rpc_response *a)
{
	struct submit_response done;
	struct job job;

	if (submit_response_decode(a->body, &done) != OK) {
		sim_break(s, "a call is answered", "a submit was answered with nonsense");
		return;
	}
	if (u->want == WANT_AGAIN && !id_equal(u->job, done.job))
		sim_break(s, "2: one key is one job", "%s is job %s and job %s", u->submit.key,
			  id_text(u->job).s, id_text(done.job).s);
	if (!truth_job(s, done.job, &job) || done.position > truth_position(s))
		sim_break(s, "2: accepted means committed", "job %s was accepted, and is nowhere",
			  id_text(done.job).s);
	u->accepted = true;
	u->job = done.job;
	sim_hash(s, &done.job, sizeof(done.job));
	go_on(s, u);
}

static void told_cancelled(struct sim *s, struct user *u)
{
	struct job job;

	if (!truth_job(s, u->job, &job) ||
	    (job.state != JOB_CANCELLING && job.state != JOB_CANCELLED && !job.progress.cancelled))
		sim_break(s, "2: cancelled means committed", "job %s was cancelled, and is %s",
			  id_text(u->job).s, job_state_name(job.state));
	go_on(s, u);
}

static bool is_cared_for(const struct user *u)
{
	return u->steps.len > 0 || u->submit.spec.array.step > 0 ||
	       u->submit.spec.layouts.processes > 0;
}

/* What stands still is resumed, and what failed tried again or passed over: true when he asks for that now. */
static bool takes_care(struct sim *s, struct user *u, const struct job_status *n)
{
	bool failed = n->state == JOB_FAILED || n->state == JOB_ABORTED;

	if (!is_cared_for(u) || (n->state != JOB_STOPPED && !(failed && u->retries > 0)))
		return false;
	if (failed)
		u->retries--;
	u->act = !failed                        ? JOB_ACTION_RESUME
		 : rng_below(&s->load->dice, 3) ? JOB_ACTION_RETRY
						: JOB_ACTION_SKIP;
	u->want = WANT_ACT;
	try_later(s, (uint32_t)(u - s->load->user), rng_between(&s->load->dice, 1, 3000000));
	return true;
}

/* So a job with `always` that stays down keeps the cluster from settling. */
static void cancel_once_it_runs(struct sim *s, uint32_t user)
{
	struct user *u = &s->load->user[user];
	struct job job;

	if (u->want != WANT_NOTHING || !u->accepted || !truth_job(s, u->job, &job) ||
	    job_state_is_ended(job.state) || (job.state != JOB_EXECUTING && job.failed_tries < 3))
		return;
	if (job.state == JOB_EXECUTING && household_running(s, u->job) == 0)
		return;
	u->want = WANT_CANCEL;
	try_later(s, user, 0);
}

void load_care(struct sim *s)
{
	struct job job;

	for (uint32_t i = 0; i < load_offered(s); i++) {
		struct user *u = &s->load->user[i];

		if (u->submit.spec.always)
			cancel_once_it_runs(s, i);
		if (u->want != WANT_NOTHING || !u->accepted || !is_cared_for(u) ||
		    !truth_job(s, u->job, &job) || job.state != JOB_STOPPED)
			continue;
		u->want = WANT_END;
		u->seen = 0;
		try_later(s, i, 0);
	}
}

static void told_news(struct sim *s, struct user *u, const struct rpc_response *a)
{
	struct job_status n;
	struct job job;

	if (job_status_decode(a->body, &n) != OK || !id_equal(n.job, u->job)) {
		sim_break(s, "a call is answered", "a wait was answered with nonsense");
		return;
	}
	u->seen = n.cursor;
	if (takes_care(s, u, &n))
		return;
	if (!job_state_is_ended(n.state)) {
		try_later(s, (uint32_t)(u - s->load->user), 1000);
		return;
	}
	bool known = truth_job(s, u->job, &job);
	bool moved = is_cared_for(u) && known &&
		     job.state != n.state; /* by a word of his that came late */
	if (!known || (!moved && (job.state != n.state || job.exit_code != n.exit_code ||
				  job.attempt != n.attempt)))
		sim_break(s, "2: one result, and no other is told",
			  "of job %s was told: %s, code %d", id_text(u->job).s,
			  job_state_name(n.state), n.exit_code);
	go_on(s, u);
}

/* "no job …": somebody says that there is none. */
static bool is_denied(struct bytes why)
{
	return why.len > 6 && memcmp(why.data, "no job", 6) == 0;
}

/* What may be answered instead: it is asked for again. */
static bool told_to_try(struct sim *s, struct user *u, const struct rpc_response *a)
{
	struct job job;

	if (a->code == EXIT_NO_DIRECTOR || a->code == EXIT_TIMEOUT || a->code == EXIT_UNAVAILABLE)
		return true;
	if (s->owners && a->code == EXIT_DENIED && (u->want == WANT_JOB || u->want == WANT_ACT))
		return true; /* until the limit changes */
	if (u->want == WANT_JOB && u->submit.spec.always && a->kind == RPC_ERROR_CONFLICT)
		return true; /* until a worker could take the replacement */
	if (u->want == WANT_ACT && a->code == EXIT_ERROR && !is_denied(a->error)) {
		u->act = plan_act(&s->load->dice);
		go_on(s, u); /* its state does not allow it */
		return false;
	}
	if (u->want == WANT_CANCEL && a->code == EXIT_ERROR && truth_job(s, u->job, &job) &&
	    job_state_is_ended(job.state)) {
		go_on(s, u);
		return false;
	}
	sim_break(s, "a good wish is granted", "%s of job %s was refused with %u: %.*s",
		  u->want == WANT_CANCEL ? "a cancel"
		  : u->want == WANT_ACT  ? "an act"
		  : u->want == WANT_END  ? "a wait"
					 : "a submit",
		  id_text(u->job).s, a->code, (int)a->error.len, (const char *)a->error.data);
	return false;
}

static struct user *user_of(struct sim *s, uint64_t stream)
{
	for (uint32_t i = load_offered(s); i-- > 0;)
		if (s->load->user[i].stream == stream)
			return &s->load->user[i];
	return NULL;
}

void load_read(struct sim *s, uint64_t stream, struct bytes bytes)
{
	struct user *u = user_of(s, stream);
	struct frame f;
	struct rpc_response a;

	if (!u) {
		wire_local_close(s, stream); /* of who switched over, and reads no more */
		return;
	}
	if (frame_reader_next(&u->frames, &bytes, &f) != OK)
		return;
	if (f.type != FRAME_RESPONSE || rpc_response_decode(f.body, &a) != OK) {
		sim_break(s, "a call is answered", "a host answered with nonsense");
		return;
	}
	wire_local_close(s, stream);
	u->stream = 0;
	const uint32_t client = (uint32_t)(u - s->load->user);
	if (u->want <= WANT_AGAIN && file_clients_take_response(s, client, &a, &u->submit.spec)) {
		try_later(s, client, a.code == EXIT_OK ? 0 : RETRY_US);
	} else if (a.code != EXIT_OK) {
		if (told_to_try(s, u, &a))
			try_later(s, (uint32_t)(u - s->load->user), RETRY_US);
	} else if (u->want <= WANT_AGAIN) {
		told_accepted(s, u, &a);
	} else if (u->want == WANT_ACT) {
		u->act = plan_act(&s->load->dice);
		go_on(s, u);
	} else if (u->want == WANT_CANCEL) {
		told_cancelled(s, u);
	} else {
		told_news(s, u, &a);
	}
}

void load_gone(struct sim *s, uint64_t stream)
{
	struct user *u = user_of(s, stream);

	if (!u)
		return;
	u->stream = 0;
	try_later(s, (uint32_t)(u - s->load->user), RETRY_US);
}
