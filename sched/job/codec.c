#include "sched/job/codec.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "core/base/must.h"
#include "core/base/pack.h"
#include "sched/job/parallel_steps.h"

enum {
	RECORD_VERSION = 1,
	RECORD_FIELDS = 21,
	RECORD_STEPS = 5, /* behind them, where one of these is set */
	RECORD_BLOCK = 1, /* behind those, while steps run beside each other */
	RECORD_ARRAY =
		8, /* behind that, of arrays and their elements, and of what was archived in vain */
	NEWS_FIELDS = 15,
	NEWS_STEPS = 3,
	NEWS_WHERE = 1,
	NEWS_BLOCK = 1,
	NEWS_ARRAY = 1,
	KEY_FIELDS = 3,
	WORKER_FIELDS = 3, /* of the first version */
	WORKER_DUTY_FIELDS = WORKER_FIELDS + 4,
};

static int32_t get_i32(struct unpack *u)
{
	int64_t v = unpack_i64(u);

	if (v < INT32_MIN || v > INT32_MAX)
		unpack_refuse(u, ERR_TOO_BIG);
	return unpack_err(u) == OK ? (int32_t)v : 0;
}

static uint32_t get_below(struct unpack *u, uint32_t bound)
{
	uint32_t v = unpack_u32(u);

	if (v >= bound)
		unpack_refuse(u, ERR_MALFORMED);
	return v < bound ? v : 0;
}

static enum err close_array(struct unpack *u, uint32_t count, uint32_t known)
{
	if (unpack_err(u) == OK)
		unpack_rest(u, count - known);
	if (unpack_err(u) == OK && !unpack_done(u))
		unpack_refuse(u, ERR_MALFORMED);
	return unpack_err(u);
}

static bool has_steps(const struct job *job)
{
	return job->tries || !id_is_none(job->home) || job->run || job->due_us || job->stepped.len;
}

static bool has_array(const struct job *job)
{
	return job->in_vain || job_is_array(job) || job_is_element(job);
}

static void put_tally(struct pack *p, const struct array_tally *t)
{
	pack_u64(p, t->next);
	pack_u64(p, t->good);
	pack_u64(p, t->bad);
	pack_u64(p, t->retried_us);
	pack_bool(p, t->cancelled);
}

static struct array_tally get_tally(struct unpack *u)
{
	struct array_tally t;

	t.next = unpack_u32(u);
	t.good = unpack_u32(u);
	t.bad = unpack_u32(u);
	t.retried_us = unpack_u64(u);
	t.cancelled = unpack_bool(u);
	if (t.next > 2 * ARRAY_INDEX_MAX)
		unpack_refuse(u, ERR_MALFORMED);
	return t;
}

/* An array that is packed already; nothing: an empty one. */
static void put_array(struct pack *p, struct bytes packed)
{
	if (packed.len)
		pack_raw(p, packed);
	else
		pack_array(p, 0);
}

enum err job_put(const struct job *job, struct buffer *out)
{
	struct task task = job->task;
	bool array = has_array(job), block = array || job->strands.len > 0;
	bool steps = block || has_steps(job);
	uint32_t fields = RECORD_FIELDS;
	struct pack p;

	must(job->state != JOB_NONE);
	must(!job->beside);
	if (job->state == JOB_DONE || job->state == JOB_CANCELLED)
		task.terms.secrets = (struct bytes){0}; /* nobody needs them any more */
	fields += steps ? RECORD_STEPS : 0;
	fields += block ? RECORD_BLOCK : 0;
	fields += array ? RECORD_ARRAY : 0;
	pack_init(&p, out);
	pack_array(&p, fields);
	pack_u64(&p, RECORD_VERSION);
	pack_id(&p, job->id);
	pack_u64(&p, job->state);
	pack_u64(&p, job->step);
	pack_u64(&p, job->number);
	pack_id(&p, job->worker);
	pack_u64(&p, job->worker_boot);
	pack_u64(&p, job->refusals);
	pack_u64(&p, job->uid);
	pack_u64(&p, job->submitted_us);
	pack_u64(&p, job->assigned_us);
	pack_u64(&p, job->ended_us);
	pack_array(&p, task_fields(&task));
	task_put(&p, &task);
	pack_i64(&p, job->code);
	pack_i64(&p, job->signal);
	pack_u64(&p, job->began_us);
	pack_u64(&p, job->out_size);
	pack_u64(&p, job->err_size);
	pack_bin(&p, job->out_tail);
	pack_bin(&p, job->err_tail);
	pack_str(&p, job->why);
	if (steps) {
		pack_u64(&p, job->tries);
		pack_id(&p, job->home);
		pack_u64(&p, job->run);
		pack_u64(&p, job->due_us);
		put_array(&p, job->stepped);
	}
	if (block)
		put_array(&p, job->strands);
	if (array) {
		pack_bool(&p, job->in_vain);
		put_tally(&p, &job->tally);
		pack_id(&p, job->array);
		pack_u64(&p, job->index);
	}
	return pack_err(&p);
}

enum err job_get(struct bytes record, struct job *out)
{
	struct unpack u;
	struct job j = {0};
	uint32_t n, fields, known;

	unpack_init(&u, record);
	n = unpack_array(&u, RECORD_FIELDS);
	if (unpack_u64(&u) != RECORD_VERSION)
		unpack_refuse(&u, ERR_VERSION);
	j.id = unpack_id(&u);
	j.state = (enum job_state)get_below(&u, JOB_STATES);
	j.step = unpack_u32(&u);
	j.number = unpack_u32(&u);
	j.worker = unpack_id(&u);
	j.worker_boot = unpack_u64(&u);
	j.refusals = unpack_u32(&u);
	j.uid = unpack_u32(&u);
	j.submitted_us = unpack_u64(&u);
	j.assigned_us = unpack_u64(&u);
	j.ended_us = unpack_u64(&u);
	fields = unpack_array(&u, 1);
	task_get(&u, fields, &j.task);
	j.code = get_i32(&u);
	j.signal = get_i32(&u);
	j.began_us = unpack_u64(&u);
	j.out_size = unpack_u64(&u);
	j.err_size = unpack_u64(&u);
	j.out_tail = unpack_bin(&u, OUTPUT_TAIL_MAX);
	j.err_tail = unpack_bin(&u, OUTPUT_TAIL_MAX);
	unpack_str(&u, j.why, sizeof(j.why));
	known = RECORD_FIELDS;
	if (n >= RECORD_FIELDS + RECORD_STEPS) {
		known += RECORD_STEPS;
		j.tries = unpack_u32(&u);
		j.home = unpack_id(&u);
		j.run = unpack_u32(&u);
		j.due_us = unpack_u64(&u);
		j.stepped = stepped_take(&u);
	}
	if (n >= RECORD_FIELDS + RECORD_STEPS + RECORD_BLOCK) {
		known += RECORD_BLOCK;
		j.strands = strands_take(&u, &j.anew);
	}
	if (n >= RECORD_FIELDS + RECORD_STEPS + RECORD_BLOCK + RECORD_ARRAY) {
		known += RECORD_ARRAY;
		j.in_vain = unpack_bool(&u);
		j.tally = get_tally(&u);
		j.array = unpack_id(&u);
		j.index = unpack_u32(&u);
	}
	if (job_is_array(&j) && (job_is_element(&j) || job_is_held(j.state)))
		unpack_refuse(&u, ERR_MALFORMED);
	if (j.state == JOB_NONE ||
	    (job_is_held(j.state) && j.strands.len == 0 && (j.number == 0 || id_is_none(j.worker))))
		unpack_refuse(&u, ERR_MALFORMED);
	if (unpack_err(&u) == OK && (j.step >= task_steps(&j.task) || !block_fits(&j)))
		unpack_refuse(&u, ERR_MALFORMED);
	if (close_array(&u, n, known) != OK)
		return unpack_err(&u);
	*out = j;
	return OK;
}

enum err submit_put(const struct submit *s, struct buffer *out)
{
	struct pack p;

	pack_init(&p, out);
	pack_array(&p, 1 + task_fields(&s->task));
	pack_str(&p, s->key);
	task_put(&p, &s->task);
	return pack_err(&p);
}

enum err submit_get(struct bytes arguments, struct submit *out)
{
	struct unpack u;
	struct submit s = {0};
	uint32_t n;

	if (arguments.len > JOB_TEXT_MAX)
		return ERR_TOO_BIG;
	unpack_init(&u, arguments);
	n = unpack_array(&u, 2);
	unpack_str(&u, s.key, sizeof(s.key));
	task_get(&u, n ? n - 1 : 0, &s.task);
	if (close_array(&u, n, n) != OK)
		return unpack_err(&u);
	*out = s;
	return OK;
}

enum err submitted_put(const struct submitted *s, struct buffer *out)
{
	struct pack p;

	pack_init(&p, out);
	pack_array(&p, 2);
	pack_id(&p, s->job);
	pack_u64(&p, s->position);
	return pack_err(&p);
}

enum err submitted_get(struct bytes body, struct submitted *out)
{
	struct unpack u;
	struct submitted s;
	uint32_t n;

	unpack_init(&u, body);
	n = unpack_array(&u, 2);
	s.job = unpack_id(&u);
	s.position = unpack_u64(&u);
	if (close_array(&u, n, 2) != OK)
		return unpack_err(&u);
	*out = s;
	return OK;
}

void job_key_make(uint64_t wall_us, const uint8_t random[16], char out[JOB_KEY_MAX + 1])
{
	size_t at = (size_t)snprintf(out, JOB_KEY_MAX + 1, "t%" PRIu64 "-", wall_us / 1000000);

	must(at > 0);
	must(at + 32 <= JOB_KEY_MAX);
	for (int i = 0; i < 16; i++, at += 2)
		snprintf(out + at, JOB_KEY_MAX + 1 - at, "%02x", random[i]);
}

bool job_key_time(const char *key, uint64_t *made_us)
{
	uint64_t seconds = 0;
	const char *at = key + 1;

	if (key[0] != 't')
		return false;
	for (; *at >= '0' && *at <= '9' && at - key <= 11; at++)
		seconds = seconds * 10 + (uint64_t)(*at - '0');
	if (at == key + 1 || *at != '-' || strlen(at + 1) != 32 ||
	    strspn(at + 1, "0123456789abcdef") != 32)
		return false;
	*made_us = seconds * 1000000;
	return true;
}

enum err job_name_put(const char *prefix, struct buffer *out)
{
	struct pack p;

	pack_init(&p, out);
	pack_array(&p, 1);
	pack_str(&p, prefix);
	return pack_err(&p);
}

enum err job_name_get(struct bytes arguments, char prefix[JOB_NAME_LEN + 1])
{
	struct unpack u;
	char text[JOB_NAME_LEN + 1];
	uint32_t n;

	unpack_init(&u, arguments);
	n = unpack_array(&u, 1);
	unpack_str(&u, text, sizeof(text));
	if (close_array(&u, n, 1) != OK)
		return unpack_err(&u);
	memcpy(prefix, text, sizeof(text));
	return OK;
}

enum err act_put(const struct act_ask *a, struct buffer *out)
{
	struct pack p;

	pack_init(&p, out);
	pack_array(&p, 3);
	pack_str(&p, a->prefix);
	pack_u64(&p, a->act);
	pack_str(&p, a->step);
	return pack_err(&p);
}

enum err act_get(struct bytes arguments, struct act_ask *out)
{
	struct unpack u;
	struct act_ask a;
	uint32_t n;

	unpack_init(&u, arguments);
	n = unpack_array(&u, 3);
	unpack_str(&u, a.prefix, sizeof(a.prefix));
	a.act = (enum job_act)get_below(&u, ACTS);
	unpack_str(&u, a.step, sizeof(a.step));
	if (close_array(&u, n, 3) != OK)
		return unpack_err(&u);
	*out = a;
	return OK;
}

enum err jobs_ask_put(const struct jobs_ask *a, struct buffer *out)
{
	struct pack p;

	pack_init(&p, out);
	pack_array(&p, 3);
	pack_bool(&p, a->all);
	pack_u64(&p, a->limit);
	pack_bool(&p, a->failed);
	return pack_err(&p);
}

enum err jobs_ask_get(struct bytes arguments, struct jobs_ask *out)
{
	struct unpack u;
	struct jobs_ask a;
	uint32_t n;

	unpack_init(&u, arguments);
	n = unpack_array(&u, 2);
	a.all = unpack_bool(&u);
	a.limit = unpack_u32(&u);
	a.failed = n > 2 && unpack_bool(&u);
	if (close_array(&u, n, n > 2 ? 3 : 2) != OK)
		return unpack_err(&u);
	*out = a;
	return OK;
}

enum err wait_ask_put(const struct wait_ask *a, struct buffer *out)
{
	struct pack p;

	pack_init(&p, out);
	pack_array(&p, 3);
	pack_str(&p, a->prefix);
	pack_u64(&p, a->seen);
	pack_u64(&p, a->wait_ms);
	return pack_err(&p);
}

enum err wait_ask_get(struct bytes arguments, struct wait_ask *out)
{
	struct unpack u;
	struct wait_ask a;
	uint32_t n;

	unpack_init(&u, arguments);
	n = unpack_array(&u, 3);
	unpack_str(&u, a.prefix, sizeof(a.prefix));
	a.seen = unpack_u64(&u);
	a.wait_ms = unpack_u32(&u);
	if (close_array(&u, n, 3) != OK)
		return unpack_err(&u);
	*out = a;
	return OK;
}

enum err job_news_put(const struct job_news *n, struct buffer *out)
{
	struct pack p;

	pack_init(&p, out);
	pack_array(&p, NEWS_FIELDS + NEWS_STEPS + NEWS_WHERE + NEWS_BLOCK + NEWS_ARRAY);
	pack_id(&p, n->job);
	pack_u64(&p, n->state);
	pack_id(&p, n->worker);
	pack_u64(&p, n->step);
	pack_u64(&p, n->number);
	pack_i64(&p, n->code);
	pack_i64(&p, n->signal);
	pack_str(&p, n->why);
	pack_u64(&p, n->out_size);
	pack_u64(&p, n->err_size);
	pack_bin(&p, n->out_tail);
	pack_bin(&p, n->err_tail);
	pack_bool(&p, n->unknown);
	pack_u64(&p, n->seen);
	pack_bool(&p, n->held);
	pack_u64(&p, n->steps);
	put_array(&p, n->stepped);
	put_array(&p, n->names);
	pack_str(&p, n->where);
	put_array(&p, n->strands);
	pack_bool(&p, n->array);
	return pack_err(&p);
}

enum err job_news_get(struct bytes body, struct job_news *out)
{
	struct unpack u;
	struct job_news w;
	uint32_t n, known;
	bool anew;

	unpack_init(&u, body);
	n = unpack_array(&u, NEWS_FIELDS - 1);
	w.job = unpack_id(&u);
	w.state = (enum job_state)get_below(&u, JOB_STATES);
	w.worker = unpack_id(&u);
	w.step = unpack_u32(&u);
	w.number = unpack_u32(&u);
	w.code = get_i32(&u);
	w.signal = get_i32(&u);
	unpack_str(&u, w.why, sizeof(w.why));
	w.out_size = unpack_u64(&u);
	w.err_size = unpack_u64(&u);
	w.out_tail = unpack_bin(&u, OUTPUT_TAIL_MAX);
	w.err_tail = unpack_bin(&u, OUTPUT_TAIL_MAX);
	w.unknown = unpack_bool(&u);
	w.seen = unpack_u64(&u);
	w.held = n >= NEWS_FIELDS && unpack_bool(&u); /* the first version did not say it */
	known = n < NEWS_FIELDS ? n : NEWS_FIELDS;
	w.steps = 1;
	w.stepped = (struct bytes){0};
	w.names = (struct bytes){0};
	if (n >= NEWS_FIELDS + NEWS_STEPS) {
		known += NEWS_STEPS;
		w.steps = unpack_u32(&u);
		w.stepped = stepped_take(&u);
		w.names = texts_get(&u, 0);
	}
	w.where[0] = '\0';
	if (n >= NEWS_FIELDS + NEWS_STEPS + NEWS_WHERE) {
		known += NEWS_WHERE;
		unpack_str(&u, w.where, sizeof(w.where));
	}
	w.strands = (struct bytes){0};
	if (n >= NEWS_FIELDS + NEWS_STEPS + NEWS_WHERE + NEWS_BLOCK) {
		known += NEWS_BLOCK;
		w.strands = strands_take(&u, &anew);
	}
	w.array = false;
	if (n >= NEWS_FIELDS + NEWS_STEPS + NEWS_WHERE + NEWS_BLOCK + NEWS_ARRAY) {
		known += NEWS_ARRAY;
		w.array = unpack_bool(&u);
	}
	if (close_array(&u, n, known) != OK)
		return unpack_err(&u);
	*out = w;
	return OK;
}

const char *job_news_step(const struct job_news *n, uint32_t step, char out[NAME_MAX_LEN + 1])
{
	struct unpack u;

	out[0] = '\0';
	unpack_init(&u, n->names);
	if (n->names.len && step < unpack_array(&u, 0)) {
		unpack_rest(&u, step);
		unpack_str(&u, out, NAME_MAX_LEN + 1);
	}
	return out;
}

/* What changes of steps beside each other while the whole stays as it is: one ends, or is to be tried again. */
static uint64_t seen_strands(const struct job *job)
{
	struct strand each[STEPS_MAX];
	uint32_t n = job->strands.len ? block_strands(job, each) : 0;
	uint64_t seen = 0;

	for (uint32_t i = 0; i < n; i++)
		seen += job_is_ended(each[i].state) + each[i].tries;
	return seen;
}

/* state in the low byte, then the number of the attempt, the flags, the step, what became of those beside each other. */
uint64_t job_seen(const struct job *job, bool unknown, bool held)
{
	_Static_assert(STEPS_MAX <= 1u << 8, "a step fits above the flags");
	must(job->state < JOB_STATES);
	return (uint64_t)job->state | (uint64_t)job->number << 8 | (uint64_t)unknown << 40 |
	       (uint64_t)held << 41 | (uint64_t)job->step << 42 | seen_strands(job) << 50;
}

bool job_seen_differs(uint64_t now, uint64_t seen)
{
	if (seen == SEEN_UNTIL_ENDED)
		return job_is_ended((enum job_state)(now & 255));
	return seen < 256 ? (now & 255) != seen : now != seen;
}

enum err key_record_put(const struct key_record *k, struct buffer *out)
{
	struct pack p;

	pack_init(&p, out);
	pack_array(&p, KEY_FIELDS);
	pack_id(&p, k->job);
	pack_u64(&p, k->digest);
	pack_u64(&p, k->until_us);
	return pack_err(&p);
}

enum err key_record_get(struct bytes record, struct key_record *out)
{
	struct unpack u;
	struct key_record k;
	uint32_t n;

	unpack_init(&u, record);
	n = unpack_array(&u, KEY_FIELDS);
	k.job = unpack_id(&u);
	k.digest = unpack_u64(&u);
	k.until_us = unpack_u64(&u);
	if (close_array(&u, n, KEY_FIELDS) != OK)
		return unpack_err(&u);
	*out = k;
	return OK;
}

/* FNV-1a, 64 bit: it tells a mistake from a repeat; a user who makes two equal on purpose cheats only himself. */
uint64_t submit_digest(struct bytes arguments, uint32_t uid)
{
	uint64_t h = 0xcbf29ce484222325u;
	uint8_t who[4];

	put_u32(who, uid);
	for (size_t i = 0; i < sizeof(who); i++)
		h = (h ^ who[i]) * 0x100000001b3u;
	for (size_t i = 0; i < arguments.len; i++)
		h = (h ^ arguments.at[i]) * 0x100000001b3u;
	return h;
}

enum err worker_record_put(const struct worker_record *w, struct buffer *out)
{
	struct pack p;

	pack_init(&p, out);
	pack_array(&p, WORKER_DUTY_FIELDS);
	pack_str(&p, w->name);
	pack_bin(&p, bytes_of(w->machine_boot, sizeof(w->machine_boot)));
	pack_u64(&p, w->registered_us);
	pack_bool(&p, w->duty.disabled);
	pack_bool(&p, w->duty.drains);
	pack_u64(&p, w->duty.until_us);
	pack_u64(&p, w->duty.grace_ms);
	return pack_err(&p);
}

enum err worker_record_get(struct bytes record, struct worker_record *out)
{
	struct unpack u;
	struct worker_record w = {.duty = {0}};
	struct bytes boot;
	uint32_t n, known = WORKER_FIELDS;

	unpack_init(&u, record);
	n = unpack_array(&u, WORKER_FIELDS);
	unpack_str(&u, w.name, sizeof(w.name));
	boot = unpack_bin(&u, sizeof(w.machine_boot));
	w.registered_us = unpack_u64(&u);
	if (boot.len != sizeof(w.machine_boot))
		unpack_refuse(&u, ERR_MALFORMED);
	if (n >= WORKER_DUTY_FIELDS) {
		w.duty.disabled = unpack_bool(&u);
		w.duty.drains = unpack_bool(&u);
		w.duty.until_us = unpack_u64(&u);
		w.duty.grace_ms = unpack_u32(&u);
		known = WORKER_DUTY_FIELDS;
	}
	if (close_array(&u, n, known) != OK)
		return unpack_err(&u);
	memcpy(w.machine_boot, boot.at, boot.len);
	*out = w;
	return OK;
}

static const char *const prefixes[] = {
	[STATE_JOB] = "job/",           [STATE_WORKER] = "worker/", [STATE_KEY] = "key/",
	[STATE_TURN] = "turn",          [STATE_LEVEL] = "level",    [STATE_ROLE] = "role",
	[STATE_HELD] = "held",          [STATE_AUDIT] = "audit/",   [STATE_SERVICE] = "service/",
	[STATE_CALENDAR] = "calendar/", [STATE_FIRED] = "fired/",   [STATE_GROUP] = "group/",
	[STATE_GROUP_TURN] = "turn/",
};

static struct state_key make(enum state_kind kind, struct bytes name)
{
	struct state_key k;
	size_t len = strlen(prefixes[kind]);

	must(len + name.len <= sizeof(k.at));
	memcpy(k.at, prefixes[kind], len);
	if (name.len)
		memcpy(k.at + len, name.at, name.len);
	k.len = len + name.len;
	return k;
}

struct state_key state_key_job(struct id job)
{
	return make(STATE_JOB, bytes_of(job.b, sizeof(job.b)));
}

struct state_key state_key_worker(struct id worker)
{
	return make(STATE_WORKER, bytes_of(worker.b, sizeof(worker.b)));
}

struct state_key state_key_key(const char *key)
{
	return make(STATE_KEY, bytes_str(key));
}

struct state_key state_key_turn(const char *group)
{
	return make(group[0] ? STATE_GROUP_TURN : STATE_TURN, bytes_str(group));
}

struct state_key state_key_group(const char *group)
{
	return make(STATE_GROUP, bytes_str(group));
}

struct state_key state_key_role(void)
{
	return make(STATE_ROLE, (struct bytes){0});
}

struct state_key state_key_held(void)
{
	return make(STATE_HELD, (struct bytes){0});
}

struct state_key state_key_audit(const uint8_t stamp[8])
{
	return make(STATE_AUDIT, bytes_of(stamp, 8));
}

struct state_key state_key_named(enum state_kind kind, const char *name)
{
	return make(kind, bytes_str(name));
}

struct bytes state_key_bytes(const struct state_key *k)
{
	return bytes_of(k->at, k->len);
}

enum state_kind state_key_kind(struct bytes key, struct bytes *name)
{
	for (enum state_kind kind = STATE_JOB; kind < STATE_KINDS; kind++) {
		size_t len = strlen(prefixes[kind]);
		bool named = prefixes[kind][len - 1] == '/';

		if (key.len < len || memcmp(key.at, prefixes[kind], len) != 0)
			continue;
		*name = bytes_of(key.at + len, key.len - len);
		if ((kind == STATE_JOB || kind == STATE_WORKER) && name->len != sizeof(struct id))
			break;
		if (kind == STATE_AUDIT && name->len != 8)
			break;
		if (named == (name->len > 0))
			return kind;
	}
	return STATE_OTHER;
}

bool state_find_strange(const struct kv *map, struct bytes *key)
{
	struct bytes after = {0}, name, value;
	uint8_t end[STATE_KEY_MAX];

	while (kv_next(map, after, key, &value) == OK) {
		enum state_kind kind = state_key_kind(*key, &name);

		if (kind == STATE_OTHER)
			return true;
		after = *key;
		if (name.len == 0)
			continue;
		/* To behind all that begin alike. */
		memset(end, 0xff, sizeof(end));
		memcpy(end, prefixes[kind], strlen(prefixes[kind]));
		after = bytes_of(end, sizeof(end));
	}
	return false;
}
