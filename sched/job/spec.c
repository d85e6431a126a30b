#include "sched/job/spec.h"

#include <string.h>

#include "core/base/must.h"
#include "sched/job/dependency.h"

enum {
	FIELDS_FIRST = 10, /* what every version knows */
	STEP_FIELDS = 7,
	STEP_PAUSE = 1, /* flags */
	STEP_BESIDE = 2,
	STEP_FLAGS = STEP_PAUSE | STEP_BESIDE,
};

/* Numbers are part of the form: none is ever used for another thing. */
enum tag {
	TAG_COMMAND = 1,
	TAG_STEPS,
	TAG_GROUP,
	TAG_ON,
	TAG_AFFINITY,
	TAG_NOT_BEFORE,
	TAG_KEEP,
	TAG_NOOP,
	TAG_MEMORY,
	TAG_CPU,
	TAG_PROCESSES,
	TAG_SECRETS,
	TAG_SERVICE,
	TAG_AFTER,
	TAG_ARRAY,
	TAGS,
};

/* --- arrays of text --- */

enum err texts_put(const char *const *text, uint32_t count, struct buffer *out)
{
	struct pack p;

	if (count > ARGV_MAX)
		return ERR_TOO_BIG;
	pack_init(&p, out);
	pack_array(&p, count);
	for (uint32_t i = 0; i < count; i++)
		pack_str(&p, text[i]);
	return pack_end(&p);
}

struct bytes texts_get(struct unpack *u, uint32_t least)
{
	struct bytes from = u->left;
	uint32_t n = unpack_array(u, least);

	if (n > ARGV_MAX)
		unpack_refuse(u, ERR_TOO_BIG);
	for (uint32_t i = 0; i < n && unpack_err(u) == OK; i++)
		(void)unpack_text(u, JOB_TEXT_MAX);
	if (unpack_err(u) != OK)
		return (struct bytes){0};
	from.len -= u->left.len;
	return from;
}

static void put_packed(struct pack *p, struct bytes packed)
{
	static const uint8_t none = 0x90;

	pack_raw(p, packed.len ? packed : bytes_of(&none, 1));
}

/* --- steps --- */

enum err steps_put(const struct step *step, uint32_t count, struct buffer *out)
{
	struct pack p;

	must(count > 0);
	if (count > STEPS_MAX)
		return ERR_TOO_BIG;
	pack_init(&p, out);
	pack_array(&p, count);
	for (uint32_t i = 0; i < count; i++) {
		const struct step *s = &step[i];

		pack_array(&p, STEP_FIELDS);
		pack_str(&p, s->name);
		put_packed(&p, s->command);
		pack_u64(&p, s->timeout_ms);
		pack_u64(&p, s->retries);
		pack_u64(&p, s->backoff_ms);
		pack_u64(&p, (s->pause ? STEP_PAUSE : 0u) | (s->beside ? STEP_BESIDE : 0u));
		put_packed(&p, s->on);
	}
	return pack_end(&p);
}

static struct step get_step(struct unpack *u)
{
	struct step s = {0};
	uint32_t flags;

	if (unpack_array(u, STEP_FIELDS) != STEP_FIELDS)
		unpack_refuse(u, ERR_VERSION); /* a field more would change what it means */
	unpack_str(u, s.name, sizeof(s.name));
	s.command = texts_get(u, 1);
	s.timeout_ms = unpack_u64(u);
	s.retries = unpack_u32(u);
	s.backoff_ms = unpack_u32(u);
	flags = unpack_u32(u);
	if (flags & ~(uint32_t)STEP_FLAGS)
		unpack_refuse(u, ERR_VERSION);
	s.pause = flags & STEP_PAUSE;
	s.beside = flags & STEP_BESIDE;
	s.on = texts_get(u, 0);
	return s;
}

static struct bytes get_steps(struct unpack *u)
{
	struct bytes from = u->left;
	uint32_t n = unpack_array(u, 1);

	if (n > STEPS_MAX)
		unpack_refuse(u, ERR_TOO_BIG);
	for (uint32_t i = 0; i < n && unpack_err(u) == OK; i++)
		(void)get_step(u);
	if (unpack_err(u) != OK)
		return (struct bytes){0};
	from.len -= u->left.len;
	return from;
}

uint32_t task_steps(const struct task *t)
{
	struct unpack u;

	if (t->steps.len == 0)
		return 1;
	unpack_init(&u, t->steps);
	return unpack_array(&u, 1);
}

struct step task_step(const struct task *t, uint32_t i)
{
	struct step s = {.command = t->command};
	struct unpack u;

	must(i < task_steps(t));
	if (t->steps.len == 0)
		return s;
	unpack_init(&u, t->steps);
	(void)unpack_array(&u, 1);
	unpack_rest(&u, i);
	s = get_step(&u);
	must(unpack_err(&u) == OK); /* task_get has read them all */
	return s;
}

uint32_t task_block_end(const struct task *t, uint32_t i)
{
	struct unpack u;
	uint32_t count, end = i + 1;

	if (t->steps.len == 0)
		return 1;
	unpack_init(&u, t->steps);
	count = unpack_array(&u, 1);
	must(i < count);
	unpack_rest(&u, end);
	while (end < count && get_step(&u).beside)
		end++;
	return end;
}

bool task_is_wide(const struct task *t)
{
	uint32_t count = task_steps(t), i = 0;

	while (i < count && task_block_end(t, i) == i + 1)
		i++;
	return i < count;
}

/* --- what came later --- */

static enum term term_of(uint32_t tag)
{
	_Static_assert(TAG_SECRETS - TAG_MEMORY == (int)TERM_SECRETS, "terms stand in their order");
	return (enum term)(tag - TAG_MEMORY);
}

static bool is_set(const struct task *t, enum tag tag)
{
	switch (tag) {
	case TAG_COMMAND:
		return t->command.len > 0;
	case TAG_STEPS:
		return t->steps.len > 0;
	case TAG_GROUP:
		return t->group[0] != '\0';
	case TAG_ON:
		return t->on.len > 1; /* not the empty array */
	case TAG_AFFINITY:
		return t->affinity[0] != '\0';
	case TAG_NOT_BEFORE:
		return t->not_before_us != 0;
	case TAG_KEEP:
		return t->keep;
	case TAG_NOOP:
		return t->noop;
	case TAG_MEMORY:
	case TAG_CPU:
	case TAG_PROCESSES:
	case TAG_SECRETS:
		return term_is_set(&t->terms, term_of(tag));
	case TAG_SERVICE:
		return t->service[0] != '\0';
	case TAG_AFTER:
		return t->after.len > 0;
	case TAG_ARRAY:
		return t->array.step > 0;
	case TAGS:
		break;
	}
	return false;
}

static void put_one(struct pack *p, const struct task *t, enum tag tag)
{
	switch (tag) {
	case TAG_COMMAND:
		put_packed(p, t->command);
		break;
	case TAG_STEPS:
		pack_raw(p, t->steps);
		break;
	case TAG_GROUP:
		pack_str(p, t->group);
		break;
	case TAG_ON:
		put_packed(p, t->on);
		break;
	case TAG_AFFINITY:
		pack_str(p, t->affinity);
		break;
	case TAG_NOT_BEFORE:
		pack_u64(p, t->not_before_us);
		break;
	case TAG_KEEP:
	case TAG_NOOP:
		pack_bool(p, true);
		break;
	case TAG_MEMORY:
	case TAG_CPU:
	case TAG_PROCESSES:
	case TAG_SECRETS:
		term_put(p, &t->terms, term_of(tag));
		break;
	case TAG_SERVICE:
		pack_str(p, t->service);
		break;
	case TAG_AFTER:
		pack_raw(p, t->after);
		break;
	case TAG_ARRAY:
		array_put(p, &t->array);
		break;
	case TAGS:
		break;
	}
}

static void get_one(struct unpack *u, uint32_t tag, struct task *t)
{
	switch (tag) {
	case TAG_COMMAND:
		t->command = texts_get(u, 1);
		break;
	case TAG_STEPS:
		t->steps = get_steps(u);
		break;
	case TAG_GROUP:
		unpack_str(u, t->group, sizeof(t->group));
		break;
	case TAG_ON:
		t->on = texts_get(u, 1);
		break;
	case TAG_AFFINITY:
		unpack_str(u, t->affinity, sizeof(t->affinity));
		break;
	case TAG_NOT_BEFORE:
		t->not_before_us = unpack_u64(u);
		break;
	case TAG_KEEP:
		t->keep = unpack_bool(u);
		break;
	case TAG_NOOP:
		t->noop = unpack_bool(u);
		break;
	case TAG_MEMORY:
	case TAG_CPU:
	case TAG_PROCESSES:
	case TAG_SECRETS:
		term_get(u, term_of(tag), &t->terms);
		break;
	case TAG_SERVICE:
		unpack_str(u, t->service, sizeof(t->service));
		break;
	case TAG_AFTER:
		t->after = after_get(u);
		break;
	case TAG_ARRAY:
		t->array = array_get(u);
		break;
	default:
		unpack_refuse(u, ERR_VERSION);
		break;
	}
	if (unpack_err(u) == OK && !is_set(t, (enum tag)tag))
		unpack_refuse(u, ERR_MALFORMED); /* one form for one meaning */
}

static uint32_t count_more(const struct task *t)
{
	uint32_t count = 0;

	for (enum tag tag = TAG_STEPS; tag < TAGS; tag++)
		count += is_set(t, tag);
	return count ? count + is_set(t, TAG_COMMAND) : 0;
}

uint32_t task_needs(const struct task *t)
{
	return terms_need(&t->terms);
}

bool task_is_new(const struct task *t)
{
	return count_more(t) > 0;
}

static void put_more(struct pack *p, const struct task *t)
{
	pack_array(p, 2 * count_more(t));
	for (enum tag tag = TAG_COMMAND; tag < TAGS; tag++) {
		if (!is_set(t, tag))
			continue;
		pack_u64(p, tag);
		put_one(p, t, tag);
	}
}

static void get_more(struct unpack *u, struct task *t)
{
	uint32_t n = unpack_array(u, 2), last = 0;

	if (n % 2 != 0)
		unpack_refuse(u, ERR_MALFORMED);
	for (uint32_t i = 0; i < n && unpack_err(u) == OK; i += 2) {
		uint32_t tag = unpack_u32(u);

		if (tag <= last)
			unpack_refuse(u, ERR_MALFORMED);
		last = tag;
		get_one(u, tag, t);
	}
}

/* --- the whole --- */

uint32_t task_fields(const struct task *t)
{
	return FIELDS_FIRST + task_is_new(t);
}

void task_put(struct pack *p, const struct task *t)
{
	const struct bytes none = {0};
	bool more = task_is_new(t);

	must((t->command.len > 0) != (t->steps.len > 0));
	put_packed(p, more ? none : t->command);
	put_packed(p, t->env);
	pack_str(p, t->name);
	pack_str(p, t->user);
	pack_str(p, t->directory);
	pack_u64(p, t->timeout_ms);
	pack_u64(p, t->on_lost);
	pack_u64(p, t->priority);
	pack_u64(p, t->kill_after_ms);
	pack_u64(p, t->max_output);
	if (more)
		put_more(p, t);
}

void task_get(struct unpack *u, uint32_t fields, struct task *t)
{
	bool more = fields > FIELDS_FIRST;
	uint32_t on_lost;

	*t = (struct task){0};
	t->command = texts_get(u, more ? 0 : 1);
	t->env = texts_get(u, 0);
	unpack_str(u, t->name, sizeof(t->name));
	unpack_str(u, t->user, sizeof(t->user));
	unpack_str(u, t->directory, sizeof(t->directory));
	t->timeout_ms = unpack_u64(u);
	on_lost = unpack_u32(u);
	t->priority = unpack_u32(u);
	t->kill_after_ms = unpack_u32(u);
	t->max_output = unpack_u64(u);
	if (on_lost > ON_LOST_HOLD || t->priority > JOB_PRIORITY_MAX || fields < FIELDS_FIRST)
		unpack_refuse(u, ERR_MALFORMED);
	if (fields > FIELDS_FIRST + 1)
		unpack_refuse(u, ERR_VERSION);
	if (unpack_err(u) != OK)
		return;
	t->on_lost = (enum on_lost)on_lost;
	if (!more)
		return;
	if (t->command.len != 1)
		unpack_refuse(u, ERR_MALFORMED);
	t->command = (struct bytes){0};
	get_more(u, t);
	if (unpack_err(u) == OK && (!task_is_new(t) || (t->command.len > 0) == (t->steps.len > 0)))
		unpack_refuse(u, ERR_MALFORMED);
}

/* --- sense --- */

/* Every entry has a name before its `=`. */
static bool are_named(struct bytes texts)
{
	struct unpack u;
	uint32_t n;

	if (texts.len == 0)
		return true;
	unpack_init(&u, texts);
	n = unpack_array(&u, 0);
	for (uint32_t i = 0; i < n; i++) {
		struct bytes text = unpack_text(&u, JOB_TEXT_MAX);
		const uint8_t *equals = text.len ? memchr(text.at, '=', text.len) : NULL;

		if (!equals || equals == text.at)
			return false;
	}
	return unpack_err(&u) == OK;
}

static uint32_t count_texts(struct bytes texts)
{
	struct unpack u;

	unpack_init(&u, texts);
	return texts.len > 0 ? unpack_array(&u, 0) : 0;
}

static bool has_program(struct bytes command)
{
	struct unpack u;

	unpack_init(&u, command);
	(void)unpack_array(&u, 1);
	return unpack_text(&u, JOB_TEXT_MAX).len > 0;
}

const char *task_check(const struct task *t)
{
	uint32_t count = task_steps(t);

	for (uint32_t i = 0; i < count; i++) {
		struct step s = task_step(t, i);

		if (!has_program(s.command))
			return "the job has no program to run";
		if (!are_named(s.on))
			return "a step's `on` is not label=value";
		if (i == 0 && s.beside)
			return "there is no step before the first to begin beside it";
		if (s.beside && s.pause)
			return "a step that begins beside another can not pause";
	}
	if (!are_named(t->env))
		return "an environment entry is not NAME=value";
	if (t->array.step > 0 && count_texts(t->env) > ARGV_MAX - ARRAY_ENV)
		return "there is no room in the environment for WITAN_INDEX and WITAN_ARRAY";
	if (!are_named(t->on))
		return "an `on` is not label=value";
	if (t->terms.bounds.memory != 0 && t->terms.bounds.memory < BOUND_MEMORY_MIN)
		return "a job's memory is at least 1MiB";
	if (t->directory[0] != '\0' && t->directory[0] != '/')
		return "the directory is not an absolute path";
	return NULL;
}
