/* The director and its clients: submits, news, cancels. Every call is answered once; one that can not be answered yet
 * is held, bounded in number and time. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "core/base/must.h"
#include "core/base/text.h"
#include "sched/director/control/internal.h"

#define REFUSAL_MAX 200u /* a sentence with figures */

static const char STOPPED[] = "no director now: ask again";

void call_answer(struct outbox *o, const struct reply *to, uint8_t code, struct bytes body,
		 const char *why)
{
	struct answer answer = {.code = code, .body = body, .why = bytes_str(why)};
	struct buffer b;
	enum err err;

	must(code == EXIT_GOOD || why[0]);
	buffer_init(&b, FRAME_MAX);
	err = answer_put(&answer, &b);
	must(err == OK);
	outbox_post(o, &to->peer, to->purpose, FRAME_ANSWER, to->request, buffer_bytes(&b));
	buffer_fini(&b);
}

void call_refuse(struct director *d, const struct reply *to, uint8_t code, const char *why,
		 struct outbox *o)
{
	d->figures.refused++;
	call_answer(o, to, code, (struct bytes){0}, why);
}

/* --- submit --- */

void fresh_drop(struct director *d, struct id job)
{
	struct entry *e = ledger_find(&d->ledger, job);
	struct fresh *f = e ? e->fresh : NULL;

	if (!f)
		return;
	freshes_drop(&d->fresh, f);
	e->fresh = NULL;
	buffer_fini(&f->record);
	free(f);
}

static struct id draw_id(struct director *d)
{
	uint8_t random[16];
	struct id id;

	do {
		rng_fill(&d->rng, random, sizeof(random));
		id = id_of_random(random);
	} while (ledger_find(&d->ledger, id));
	return id;
}

/* A sentence when there is no room for one more job. */
static const char *no_room(const struct director *d, char out[REFUSAL_MAX])
{
	if (d->ledger.active.count >= d->config.jobs_max)
		snprintf(out, REFUSAL_MAX, "the queue is full (%u jobs): try again in 10 s",
			 d->ledger.active.count);
	else if (kv_size(d->map) + d->flights.bytes + d->fresh.bytes >= d->config.state_max)
		snprintf(out, REFUSAL_MAX, "the state is full (%zu MiB): try again in 60 s",
			 kv_size(d->map) >> 20);
	else if (d->fresh.count >= FRESH_MAX || d->fresh.bytes >= FRESH_BYTES)
		snprintf(out, REFUSAL_MAX, "too many submits at once: try again in 1 s");
	else if (d->keys_known >= KEYS_TABLE_MAX)
		snprintf(out, REFUSAL_MAX, "too many idempotency keys are kept: try again in 60 s");
	else
		return NULL;
	return out;
}

/* Whether a key is known, or can not be: true when the call is answered with that. */
static bool answered_by_key(struct director *d, const struct submit *s, uint64_t digest,
			    uint64_t *until_us, const struct reply *to, struct outbox *o)
{
	struct state_key key = state_key_key(s->key);
	uint64_t now_us = d->wall_us > d->stamp_us ? d->wall_us : d->stamp_us;
	uint64_t keep_us = KEY_KEEP_S * UINT64_C(1000000), made_us = 0;
	bool ours = job_key_time(s->key, &made_us);
	struct key_record record;
	struct bytes value;

	/* From then on one of ours is too old by itself. */
	*until_us = ours ? made_us + keep_us : now_us + KEY_KEEP_OWN_S * UINT64_C(1000000);
	if (freshes_have(&d->fresh, s->key)) {
		call_refuse(d, to, EXIT_NO_DIRECTOR,
			    "the same submit is being committed: ask again", o);
	} else if (kv_get(d->map, state_key_bytes(&key), &value) == OK &&
		   key_record_get(value, &record) == OK && record.until_us > now_us) {
		struct submitted known = {.job = record.job, .position = d->position};
		enum err err;

		if (record.digest != digest) {
			call_refuse(d, to, EXIT_USAGE,
				    "this idempotency key was used for another job", o);
			return true;
		}
		buffer_clear(&d->body);
		err = submitted_put(&known, &d->body);
		must(err == OK);
		d->figures.repeats++;
		call_answer(o, to, EXIT_GOOD, buffer_bytes(&d->body), "");
	} else if (ours && (made_us + keep_us <= now_us || made_us > now_us + keep_us)) {
		if (!d->clocks_told)
			outbox_log(o, LOG_LEVEL_WARN,
				   "a submit comes from another time, by its clock or ours: "
				   "ahead_s=%lld; `witan doctor` says whose is wrong",
				   ((long long)made_us - (long long)now_us) / 1000000);
		d->clocks_told = true;
		call_refuse(d, to, EXIT_CONFIG,
			    "the submit's key is too old to know whether it was accepted before "
			    "(or the clocks of client and director differ)",
			    o);
	} else {
		return false;
	}
	return true;
}

static void take_on(struct director *d, const struct submit *s, uint32_t uid, uint64_t digest,
		    uint64_t until_us, const struct reply *to)
{
	struct fresh *f = calloc(1, sizeof(*f));
	struct job job = {
		.id = draw_id(d), .uid = uid, .submitted_us = director_stamp(d), .task = s->task};
	struct entry *e;
	enum err err;

	must(f);
	if (job.task.kill_after_ms == 0)
		job.task.kill_after_ms = d->config.kill_after_ms;
	if (job.task.max_output == 0)
		job.task.max_output = d->config.max_output;
	job_submit(&job);
	f->job = job.id;
	memcpy(f->key, s->key, sizeof(f->key));
	f->key_until_us = until_us;
	f->digest = digest;
	f->reply = *to;
	buffer_init(&f->record, JOB_RECORD_MAX);
	err = job_put(&job, &f->record);
	must(err == OK);
	freshes_add(&d->fresh, f);
	e = ledger_note(&d->ledger, &job);
	e->fresh = f;
}

const char *call_refusal(const struct director *d, const struct task *task, char text[WHY_MAX],
			 uint8_t *code)
{
	const char *why = jobs_refusal(d, task, code);

	if (why)
		return why;
	*code = EXIT_USAGE;
	return group_refusal(d, task, text);
}

bool call_begin(struct director *d, const struct submit *s, uint32_t uid)
{
	struct submit mine = *s;
	char text[REFUSAL_MAX];

	must(s->task.after.len == 0);
	if (role_refusal(d) || no_room(d, text))
		return false;
	if (mine.task.kill_after_ms > d->config.lease_ms / 2)
		mine.task.kill_after_ms = d->config.lease_ms / 2;
	take_on(d, &mine, uid, 0, 0, &(struct reply){0});
	return true;
}

void call_submit(struct director *d, const struct submit *s, const struct asker *by,
		 struct outbox *o)
{
	const struct reply *to = &by->to;
	uint64_t until_us = 0;
	char text[REFUSAL_MAX];
	const char *why = task_check(&s->task);
	struct submit mine = *s;
	struct buffer after;
	uint8_t code;

	if (!why && s->task.kill_after_ms > d->config.lease_ms / 2) {
		snprintf(text, sizeof(text), "kill_after is longer than half a lease (%u ms)",
			 d->config.lease_ms / 2);
		why = text;
	}
	if (why) {
		call_refuse(d, to, EXIT_USAGE, why, o);
		return;
	}
	if (s->task.user[0] && by->owner != 0) {
		call_refuse(d, to, EXIT_DENIED, "only root may choose the user that a job runs as",
			    o);
		return;
	}
	if (s->key[0] && answered_by_key(d, s, by->digest, &until_us, to, o))
		return;
	why = call_refusal(d, &s->task, text, &code);
	if (why) {
		call_refuse(d, to, code, why, o);
		return;
	}
	why = role_refusal(d) ? role_refusal(d) : no_room(d, text);
	buffer_init(&after, JOB_TEXT_MAX);
	if (why)
		call_refuse(d, to, EXIT_NO_DIRECTOR, why, o);
	else if (after_resolve(d, &mine.task, &after, to, o))
		take_on(d, &mine, by->uid, by->digest, until_us, to);
	buffer_fini(&after);
}

static void submit(struct director *d, const struct call *c, const struct reply *to,
		   struct outbox *o)
{
	struct submit s;

	if (submit_get(c->arguments, &s) != OK)
		call_refuse(d, to, EXIT_USAGE, "the job can not be read, or is larger than 64 KiB",
			    o);
	else
		call_submit(d, &s,
			    &(struct asker){.uid = c->uid,
					    .owner = c->uid,
					    .digest = submit_digest(c->arguments, c->uid),
					    .to = *to},
			    o);
}

void call_submitted(struct director *d, const struct promise *p, struct outbox *o)
{
	struct submitted s = {.job = p->about, .position = d->position};
	enum err err;

	buffer_clear(&d->body);
	err = submitted_put(&s, &d->body);
	must(err == OK);
	d->figures.submitted++;
	call_answer(o, &p->to, EXIT_GOOD, buffer_bytes(&d->body), "");
}

/* --- which job --- */

/* Hexadecimal digits of a UUID's beginning, dashes where they may stand. Half a byte at the end is in the high bits. */
static bool parse_prefix(const char *text, struct id *low, uint32_t *digits)
{
	*low = id_none;
	*digits = 0;
	for (const char *at = text; *at; at++) {
		static const char hex[] = "0123456789abcdef";
		const char *digit = strchr(hex, *at | 0x20);

		if (*at == '-' && at != text)
			continue;
		if (!digit || *digits == 32)
			return false;
		low->b[*digits / 2] |= (uint8_t)((unsigned)(digit - hex) << (*digits % 2 ? 0 : 4));
		++*digits;
	}
	return *digits > 0;
}

static bool begins_with(struct id id, struct id low, uint32_t digits)
{
	return memcmp(id.b, low.b, digits / 2) == 0 &&
	       (digits % 2 == 0 || (id.b[digits / 2] & 0xf0) == low.b[digits / 2]);
}

/* The first committed job with that prefix behind the key `after`. Elements of arrays, which can be many, are named by
 * their index, or whole. */
static bool next_job(const struct director *d, struct bytes after, struct id low, uint32_t digits,
		     struct id *out)
{
	struct bytes value, name;
	const struct entry *e;

	do {
		if (kv_next(d->map, after, &after, &value) != OK ||
		    state_key_kind(after, &name) != STATE_JOB)
			return false;
		memcpy(out->b, name.at, sizeof(out->b));
		if (!begins_with(*out, low, digits))
			return false;
		e = ledger_find(&d->ledger, *out);
	} while (e && ledger_array(&d->ledger, e));
	return true;
}

/* How many committed jobs a prefix names: 0, 1, or 2 for more. */
static uint32_t count_jobs(const struct director *d, struct id low, uint32_t digits, struct id *one)
{
	struct state_key key = state_key_job(low), own;
	struct bytes value;
	struct id other;

	/* The whole id, or one with its last digit missing: the key itself may be there. Any shorter one sorts before
	 * all keys that begin with it. */
	if (digits >= 31 && kv_get(d->map, state_key_bytes(&key), &value) == OK) {
		*one = low;
	} else {
		key.len -= sizeof(low) - (digits + 1) / 2;
		if (digits == 32 || !next_job(d, state_key_bytes(&key), low, digits, one))
			return 0;
	}
	own = state_key_job(*one);
	return digits < 32 && next_job(d, state_key_bytes(&own), low, digits, &other) ? 2 : 1;
}

static void doubt(struct director *d, const char *name, const struct reply *to, struct outbox *o)
{
	if (d->doubts == PUT_OFF_MAX) {
		call_refuse(d, to, EXIT_NO_DIRECTOR, "too many questions at once: ask again", o);
		return;
	}
	if (d->doubts == d->doubts_room) {
		d->doubts_room = d->doubts_room ? 2 * d->doubts_room : 16;
		d->doubt = realloc(d->doubt, d->doubts_room * sizeof(*d->doubt));
		must(d->doubt);
	}
	struct doubt *one = &d->doubt[d->doubts++];
	*one = (struct doubt){.reply = *to};
	snprintf(one->name, sizeof(one->name), "%s", name);
	d->asking = true;
}

/* ID.INDEX: the element, while its record is there. */
static struct entry *find_element(struct director *d, const char *name, const char *dot,
				  const struct reply *to, struct outbox *o)
{
	char array[JOB_NAME_LEN + 1] = "", why[REFUSAL_MAX] = "";
	const struct elements *x;
	struct entry *e;
	struct job job;
	uint32_t index;

	memcpy(array, name, (size_t)(dot - name));
	e = call_find(d, array, to, o);
	if (!e)
		return NULL;
	x = ledger_elements(&d->ledger, e);
	if (!x)
		snprintf(why, sizeof(why), "job %.8s is no array", array);
	else if (text_to_u32(dot + 1, &index) != OK || !array_has(&x->array, index))
		snprintf(why, sizeof(why), "array %.8s has no element %.9s: it has %s", array,
			 dot + 1, array_text(&x->array).s);
	else if (!(e = ledger_find(&d->ledger, array_element(x->job, index))) ||
		 director_read(d, e, &job) != OK)
		snprintf(why, sizeof(why), "element %s of array %.8s %s", dot + 1, array,
			 index < x->tally.next ? "has ended, and history has no room for more of it"
					       : "has not begun yet");
	if (!why[0])
		return e;
	call_refuse(d, to, EXIT_OTHER, why, o);
	return NULL;
}

/* The one job that a prefix names; NULL when the call is answered: none, or more than one. */
struct entry *call_find(struct director *d, const char *prefix, const struct reply *to,
			struct outbox *o)
{
	const char *dot = strchr(prefix, '.');
	char why[REFUSAL_MAX];
	struct entry *e = NULL;
	struct id low, one;
	uint32_t digits, count;

	if (dot)
		return find_element(d, prefix, dot, to, o);
	if (!parse_prefix(prefix, &low, &digits)) {
		call_refuse(d, to, EXIT_USAGE, "this is no job id, nor the beginning of one", o);
		return NULL;
	}
	count = count_jobs(d, low, digits, &one);
	if (count > 1) {
		snprintf(why, sizeof(why), "more than one job begins with %.36s: give more of it",
			 prefix);
		call_refuse(d, to, EXIT_USAGE, why, o);
		return NULL;
	}
	if (count == 1)
		e = ledger_find(&d->ledger, one);
	if (!e)
		doubt(d, prefix, to, o);
	return e;
}

void call_fence(struct director *d, uint64_t token)
{
	must(token != 0);
	for (uint32_t i = 0; i < d->doubts; i++)
		if (d->doubt[i].token == 0)
			d->doubt[i].token = token;
}

/* Nobody has directed since the question came: what is not here is nowhere. */
void call_fenced(struct director *d, uint64_t token, enum err err, struct outbox *o)
{
	char why[REFUSAL_MAX];
	uint32_t kept = 0;

	must(token != 0);
	for (uint32_t i = 0; i < d->doubts; i++) {
		struct doubt one = d->doubt[i];

		snprintf(why, sizeof(why), "no job %.36s", one.name);
		if (one.token != token)
			d->doubt[kept++] = one;
		else if (err == OK)
			call_refuse(d, &one.reply, EXIT_OTHER, why, o);
		else
			call_refuse(d, &one.reply, EXIT_NO_DIRECTOR, STOPPED, o);
	}
	d->doubts = kept;
}

/* --- news --- */

/* In d->record. */
static struct bytes step_names(struct director *d, const struct task *task)
{
	uint32_t count = task_steps(task);
	struct pack p;

	if (count == 1)
		return (struct bytes){0};
	buffer_clear(&d->record);
	pack_init(&p, &d->record);
	pack_array(&p, count);
	for (uint32_t i = 0; i < count; i++)
		pack_str(&p, task_step(task, i).name);
	must(pack_err(&p) == OK);
	return buffer_bytes(&d->record);
}

void call_news(struct director *d, const struct entry *e, const struct reply *to, struct outbox *o)
{
	struct job_news n = {.job = e->id, .unknown = entry_is_unknown(e)};
	char text[WHY_MAX];
	struct job job;
	enum err err;

	if (director_read(d, e, &job) != OK) {
		call_answer(o, to, EXIT_OTHER, (struct bytes){0}, "the job is no longer known");
		return;
	}
	n.state = job.state;
	n.worker = job.worker;
	n.step = job.step;
	n.number = job.number;
	n.code = job.code;
	n.signal = job.signal;
	n.out_size = job.out_size;
	n.err_size = job.err_size;
	n.out_tail = job.out_tail;
	n.err_tail = job.err_tail;
	n.seen = director_seen(d, e, &job);
	n.steps = task_steps(&job.task);
	n.stepped = job.stepped;
	n.strands = job.strands;
	n.names = step_names(d, &job.task);
	n.array = job_is_array(&job);
	if (!id_is_none(job.worker))
		role_name(d, job.worker, n.where);
	memcpy(n.why, job.why, sizeof(n.why));
	if (job.state == JOB_QUEUED && !n.why[0])
		snprintf(n.why, sizeof(n.why), "%.127s", role_why(d, e, text));
	if (job.state == JOB_PENDING)
		snprintf(n.why, sizeof(n.why), "%.127s", after_why(d, &job, text));
	if (job.state == JOB_QUEUED && job_is_array(&job) && array_count_all(d, e, &job).run > 0)
		snprintf(n.why, sizeof(n.why), "%.127s", array_why(d, e, &job, text));
	n.held = job.state == JOB_QUEUED && !role_assigns(d);
	buffer_clear(&d->body);
	err = job_news_put(&n, &d->body);
	must(err == OK);
	call_answer(o, to, EXIT_GOOD, buffer_bytes(&d->body), "");
}

static void wait(struct director *d, const struct call *c, const struct reply *to, struct outbox *o)
{
	struct wait_ask ask;
	struct waiter waiter;
	struct entry *e;
	struct job job;
	uint64_t seen;

	if (wait_ask_get(c->arguments, &ask) != OK) {
		call_refuse(d, to, EXIT_USAGE, "the question can not be read", o);
		return;
	}
	e = call_find(d, ask.prefix, to, o);
	if (!e)
		return;
	if (director_read(d, e, &job) != OK) {
		call_refuse(d, to, EXIT_OTHER, "the job is no longer known", o);
		return;
	}
	seen = director_seen(d, e, &job);
	if (ask.wait_ms == 0 || job_seen_differs(seen, ask.seen)) {
		call_news(d, e, to, o);
		return;
	}
	if (ask.wait_ms > WAIT_MAX_MS)
		ask.wait_ms = WAIT_MAX_MS;
	waiter = (struct waiter){.job = e->id,
				 .reply = *to,
				 .seen = ask.seen,
				 .until_us = d->now_us + ask.wait_ms * UINT64_C(1000)};
	if (waiters_add(&d->waiters, &waiter) != OK)
		call_refuse(d, to, EXIT_NO_DIRECTOR, "too many clients wait: ask again in 1 s", o);
}

void call_waiters_due(struct director *d, struct outbox *o)
{
	struct waiter *waiter;

	while ((waiter = waiters_take_due(&d->waiters, d->now_us))) {
		const struct entry *e = ledger_find(&d->ledger, waiter->job);

		if (e)
			call_news(d, e, &waiter->reply, o);
		else
			call_answer(o, &waiter->reply, EXIT_OTHER, (struct bytes){0},
				    "the job is no longer known");
		free(waiter);
	}
}

/* --- cancel --- */

/* One that holds and whose worker does not come back is given up by a person's second word only. */
static bool may_give_up(const struct director *d, const struct entry *e)
{
	return e->state == JOB_CANCELLING && entry_is_unknown(e) && e->hand &&
	       d->now_us >= hand_lease_over_us(e->hand, d->config.lease_ms);
}

/* What is being cancelled is told so once more, or given up. True: something was. */
static bool give_up(struct director *d, const struct entry *e, struct job *job, struct outbox *o)
{
	bool given = false;

	for (e = e->strand ? e->strand : e; e; e = e->strand) {
		if (!may_give_up(d, e)) {
			work_end(d, e, false, o);
			continue;
		}
		given = true;
		if (e->whole)
			block_give_up(job, e->step, director_stamp(d), director_room(d));
		else
			job_give_up(job, "", director_stamp(d));
		snprintf(job->why, sizeof(job->why), "cancelled; its worker never came back");
	}
	return given;
}

static void cancel_settled(struct director *d, struct entry *e, const struct reply *to,
			   struct outbox *o)
{
	struct flight *flight;
	char why[JOB_WHY_MAX];
	struct job job;
	bool ends;

	must(entry_is_settled(e));
	if (director_read(d, e, &job) != OK) {
		call_refuse(d, to, EXIT_OTHER, "the job is no longer known", o);
		return;
	}
	ends = job.state == JOB_CANCELLING;
	if (job.state == JOB_CANCELLED ||
	    (job.state == JOB_CANCELLING && !give_up(d, e, &job, o))) {
		call_answer(o, to, EXIT_GOOD, (struct bytes){0}, "");
		return;
	}
	if (!ends && act_refusal(ACT_CANCEL, job.state)) {
		call_refuse(d, to, EXIT_OTHER, act_refusal(ACT_CANCEL, job.state), o);
		return;
	}
	if (job_is_array(&job) && !job_is_ended(job.state)) {
		array_cancel(d, e, &job, to, o);
		return;
	}
	snprintf(why, sizeof(why), "cancelled by uid %" PRIu32, to->uid);
	if (!ends && job.strands.len > 0)
		block_act(&job, ACT_CANCEL, director_stamp(d), director_room(d));
	else if (!ends)
		job_cancel(&job, why, director_stamp(d));
	flight = director_stage(d, e, &job);
	flight_promise(flight, &(struct promise){.kind = PROMISE_GOOD, .about = job.id, .to = *to});
	jobs_promise_end(flight, e);
}

static void cancel(struct director *d, const struct call *c, const struct reply *to,
		   struct outbox *o)
{
	char prefix[JOB_NAME_LEN + 1];
	struct entry *e;

	if (job_name_get(c->arguments, prefix) != OK) {
		call_refuse(d, to, EXIT_USAGE, "the question can not be read", o);
		return;
	}
	e = call_find(d, prefix, to, o);
	if (!e)
		return;
	if (entry_is_settled(e))
		cancel_settled(d, e, to, o);
	else
		call_put_off(d, e, &(struct act_ask){.act = ACT_CANCEL}, to, o);
}

void call_put_off(struct director *d, const struct entry *e, const struct act_ask *ask,
		  const struct reply *to, struct outbox *o)
{
	if (d->wishes == PUT_OFF_MAX) {
		call_refuse(d, to, EXIT_NO_DIRECTOR, "the job is changing: ask again", o);
		return;
	}
	if (d->wishes == d->wishes_room) {
		d->wishes_room = d->wishes_room ? 2 * d->wishes_room : 16;
		d->wish = realloc(d->wish, d->wishes_room * sizeof(*d->wish));
		must(d->wish);
	}
	d->wish[d->wishes++] = (struct wish){.job = e->id, .ask = *ask, .reply = *to};
}

void call_wishes(struct director *d, struct outbox *o)
{
	uint32_t kept = 0, count = d->wishes;

	for (uint32_t i = 0; i < count; i++) {
		struct wish wish = d->wish[i];
		struct entry *e = ledger_find(&d->ledger, wish.job);

		if (!e)
			call_refuse(d, &wish.reply, EXIT_OTHER, "the job is no longer known", o);
		else if (entry_is_settled(e) && wish.ask.act == ACT_CANCEL)
			cancel_settled(d, e, &wish.reply, o);
		else if (entry_is_settled(e))
			jobs_act(d, e, &wish.ask, &wish.reply, o);
		else
			d->wish[kept++] = wish;
	}
	must(d->wishes == count);
	d->wishes = kept;
}

/* --- the door --- */

void call_stop(struct director *d, struct outbox *o)
{
	struct waiter *waiter;

	while (d->fresh.first) {
		struct id job = d->fresh.first->job;

		if (!d->fresh.first->entry[0])
			call_answer(o, &d->fresh.first->reply, EXIT_NO_DIRECTOR, (struct bytes){0},
				    STOPPED);
		fresh_drop(d, job);
		director_reload(d, job);
	}
	for (uint32_t i = 0; i < d->wishes; i++)
		call_answer(o, &d->wish[i].reply, EXIT_NO_DIRECTOR, (struct bytes){0}, STOPPED);
	d->wishes = 0;
	for (uint32_t i = 0; i < d->doubts; i++)
		call_answer(o, &d->doubt[i].reply, EXIT_NO_DIRECTOR, (struct bytes){0}, STOPPED);
	d->doubts = 0;
	while ((waiter = waiters_take_any(&d->waiters))) {
		call_answer(o, &waiter->reply, EXIT_NO_DIRECTOR, (struct bytes){0}, STOPPED);
		free(waiter);
	}
}

static void show(struct director *d, const struct call *c, const struct reply *to, struct outbox *o)
{
	char prefix[JOB_NAME_LEN + 1];
	struct entry *e;

	if (job_name_get(c->arguments, prefix) != OK) {
		call_refuse(d, to, EXIT_USAGE, "the question can not be read", o);
		return;
	}
	e = call_find(d, prefix, to, o);
	if (e && c->verb == CALL_JOB_STEPS)
		sheet_steps(d, to, e, o);
	else if (e)
		sheet_job(d, to, e, o);
}

void call_step(struct director *d, const struct event *e, struct outbox *o)
{
	struct reply to = {
		.peer = e->frame.peer, .purpose = e->frame.purpose, .request = e->frame.request};
	struct call c;

	if (call_get(e->frame.body, &c) != OK) {
		d->figures.malformed++;
		call_refuse(d, &to, EXIT_USAGE, "the call can not be read", o);
		return;
	}
	to.uid = c.uid;
	if (!d->serving) {
		call_refuse(d, &to, EXIT_NO_DIRECTOR, STOPPED, o);
		return;
	}
	switch (c.verb) {
	case CALL_SUBMIT:
		submit(d, &c, &to, o);
		break;
	case CALL_JOB_WAIT:
		wait(d, &c, &to, o);
		break;
	case CALL_JOB_CANCEL:
		cancel(d, &c, &to, o);
		break;
	case CALL_JOB_ACT:
		jobs_call(d, &c, &to, o);
		break;
	case CALL_JOB:
	case CALL_JOB_STEPS:
		show(d, &c, &to, o);
		break;
	case CALL_JOBS:
		sheet_jobs(d, &to, c.arguments, o);
		break;
	case CALL_WORKERS:
		sheet_workers(d, &to, o);
		break;
	case CALL_WORKER:
		hand_call(d, &c, &to, o);
		break;
	case CALL_SWITCH_OVER:
		role_call(d, &c, &to, o);
		break;
	case CALL_AUDIT:
		role_audit(d, &c, &to, o);
		break;
	case CALL_DRILL:
		drill_call(d, &c, &to, o);
		break;
	case CALL_SERVICE_PUT:
	case CALL_SERVICES:
	case CALL_SERVICE:
	case CALL_SERVICE_REMOVE:
	case CALL_SERVICE_SUBMIT:
		service_call(d, &c, &to, o);
		break;
	case CALL_CALENDAR_PUT:
	case CALL_CALENDARS:
	case CALL_CALENDAR:
	case CALL_CALENDAR_REMOVE:
	case CALL_CALENDAR_PAUSE:
		calendar_call(d, &c, &to, o);
		break;
	case CALL_PLAN:
	case CALL_WHY:
	case CALL_GROUPS:
	case CALL_GROUP:
	case CALL_GROUP_SET:
	case CALL_GROUP_REMOVE:
		group_call(d, &c, &to, o);
		break;
	default:
		call_refuse(d, &to, EXIT_USAGE, "the director does not know this call", o);
		break;
	}
}
