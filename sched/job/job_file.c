#include "sched/job/job_file.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "core/base/must.h"
#include "core/base/suggest.h"
#include "core/base/text.h"
#include "sched/job/job_file_internal.h"

enum err reading_refuse(struct reading *r, const char *format, ...)
{
	int len = snprintf(r->why, JOB_FILE_WHY_MAX, "%.200s:%u: ", r->how->path,
			   r->at ? r->at : r->ini.line);
	va_list list;

	must(len > 0);
	va_start(list, format);
	(void)vsnprintf(r->why + len, JOB_FILE_WHY_MAX - (size_t)len, format, list);
	va_end(list);
	return ERR_USAGE;
}

/* --- kinds of values --- */

static enum err take_text(struct reading *r, const char *key, const char *v, char *out, size_t size)
{
	size_t len = strlen(v);

	if (len == 0 || len >= size)
		return reading_refuse(r, "%s: 1 to %zu bytes, not %zu", key, size - 1, len);
	memcpy(out, v, len + 1);
	return OK;
}

static enum err take_time(struct reading *r, const char *key, const char *v, uint64_t *out_ms)
{
	uint64_t us;

	if (text_to_duration(v, &us) != OK)
		return reading_refuse(r, "%s: a time like 500ms, 30s or 5m, not `%.64s`", key, v);
	*out_ms = us / 1000;
	return OK;
}

static enum err take_number(struct reading *r, const char *key, const char *v, uint32_t most,
			    uint32_t *out)
{
	uint32_t n;

	if (text_to_u32(v, &n) != OK || n > most)
		return reading_refuse(r, "%s: a number from 0 to %u, not `%.64s`", key, most, v);
	*out = n;
	return OK;
}

static enum err take_bool(struct reading *r, const char *key, const char *v, bool *out)
{
	if (text_to_bool(v, out) != OK)
		return reading_refuse(r, "%s: yes or no, not `%.64s`", key, v);
	return OK;
}

static enum err take_size(struct reading *r, const char *key, const char *v, uint64_t *out)
{
	if (text_to_size(v, out) != OK || *out == 0)
		return reading_refuse(r, "%s: a size like 512MiB or 2GiB, not `%.64s`", key, v);
	return OK;
}

/* The place of a word in a list that ends with NULL. */
static enum err take_word(struct reading *r, const char *key, const char *v,
			  const char *const *words, uint32_t *out)
{
	const char *near = nearest(v, words);

	for (uint32_t i = 0; words[i]; i++)
		if (!strcmp(words[i], v)) {
			*out = i;
			return OK;
		}
	if (near)
		return reading_refuse(r, "%s: `%.64s` is none: did you mean `%s`?", key, v, near);
	return reading_refuse(r, "%s: `%.64s` is none: it begins with `%s`, …", key, v, words[0]);
}

static enum err take_memory(struct reading *r, const char *v, struct bounds *b)
{
	if (bounds_parse_memory(v, b) != OK)
		return reading_refuse(r, "memory: a size like 512M or 2G, not `%.64s`", v);
	return OK;
}

static enum err take_cpu(struct reading *r, const char *v, struct bounds *b)
{
	if (bounds_parse_cpu(v, b) != OK)
		return reading_refuse(r, "cpu: cores, like 2 or 0.5, not `%.64s`", v);
	return OK;
}

/* What stands before the next comma, without the blanks around it. */
static struct bytes next_of_list(struct bytes *left)
{
	struct bytes one = bytes_until(*left, ',', left);

	while (one.len > 0 && one.at[0] == ' ')
		one = bytes_of(one.at + 1, one.len - 1);
	while (one.len > 0 && one.at[one.len - 1] == ' ')
		one.len--;
	return one;
}

/* `7f3a, 21bc`, and more of them in further lines. */
static enum err take_after(struct reading *r, const char *k, const char *v, bool ok)
{
	struct bytes left = bytes_str(v);

	while (left.len > 0) {
		struct bytes one = next_of_list(&left);

		if (one.len == 0 || one.len > ID_TEXT_LEN)
			return reading_refuse(r, "%s: a job's id, or its beginning, not `%.64s`", k,
					      v);
		if (r->afters == AFTER_MAX)
			return reading_refuse(r, "%s: more than %u jobs", k, AFTER_MAX);
		r->after[r->afters] = (struct after){.ok = ok};
		memcpy(r->after[r->afters++].job, one.at, one.len);
	}
	return OK;
}

/* `a=b, c=d`, and more of them in further lines. They stand in `out` one after the other, each with a NUL. */
static enum err take_labels(struct reading *r, const char *v, struct buffer *out)
{
	struct bytes left = bytes_str(v);

	while (left.len > 0) {
		struct bytes one = next_of_list(&left);

		if (one.len < 3 || one.at[0] == '=' || !memchr(one.at, '=', one.len))
			return reading_refuse(r, "on: label=value, not `%.*s`",
					      (int)(one.len < 64 ? one.len : 64),
					      (const char *)one.at);
		if (buffer_add(out, one) != OK || buffer_add(out, bytes_of("", 1)) != OK)
			return reading_refuse(r, "on: too long");
	}
	return OK;
}

enum err reading_env(struct reading *r, const char *v)
{
	char *copy;

	if (v[0] == '=' || !strchr(v, '='))
		return reading_refuse(r, "env: NAME=value, not `%.64s`", v);
	if (r->env_count == ARGV_MAX)
		return reading_refuse(r, "env: more than %u", ARGV_MAX);
	copy = strdup(v);
	r->env = realloc(r->env, (r->env_count + 1) * sizeof(*r->env));
	must(copy && r->env);
	r->env[r->env_count++] = copy;
	return OK;
}

/* What the cluster keeps it keeps as text, for all to read, and begins when nobody is there. */
static enum err take_secret(struct reading *r, const char *v)
{
	struct job_file *f = r->out;
	size_t len = strcspn(v, "=");
	char name[NAME_MAX_LEN + 1] = "";

	if (!r->how->hands_in)
		return reading_refuse(r, "secret: a service or the calendar can hold none; hand "
					 "this file in, by `witan submit`, or let the job read "
					 "what lies on its worker");
	if (len < sizeof(name))
		memcpy(name, v, len);
	if (!secret_is_named(name) || v[len] == '\0' || v[len + 1] == '\0' ||
	    !strcmp(v + len, "=-"))
		return reading_refuse(r,
				      "secret: NAME=FILE, where a name has letters, digits and "
				      "_, not `%.64s`",
				      v);
	for (size_t at = 0; at < f->secrets.len; at += strlen((char *)f->secrets.at + at) + 1)
		if (!strncmp((char *)f->secrets.at + at, v, len + 1))
			return reading_refuse(r, "there is a secret %s already", name);
	if (f->secret_count == SECRETS_MAX)
		return reading_refuse(r, "secret: more than %u", SECRETS_MAX);
	f->secret_count++;
	return buffer_add(&f->secrets, bytes_of(v, strlen(v) + 1)) == OK
		       ? OK
		       : reading_refuse(r, "secret: too long");
}

/* --- keys --- */

/* Each names its parts, and how its value is taken: `j` the job's task, `s` the step's draft. */
#define KEYS(X)                                                                                    \
	X(JOB, name, take_text(r, k, v, j->name, sizeof(j->name)))                                 \
	X(JOB, group, take_text(r, k, v, j->group, sizeof(j->group)))                              \
	X(JOB, affinity, take_text(r, k, v, j->affinity, sizeof(j->affinity)))                     \
	X(JOB, priority, take_number(r, k, v, JOB_PRIORITY_MAX, &j->priority))                     \
	X(JOB, on_lost, take_on_lost(r, k, v, j))                                                  \
	X(JOB, kill_after, take_kill_after(r, k, v, j))                                            \
	X(JOB, max_output, take_size(r, k, v, &j->max_output))                                     \
	X(JOB, key, take_text(r, k, v, r->out->submit.key, sizeof(r->out->submit.key)))            \
	X(JOB, not_before, take_not_before(r, k, v, j))                                            \
	X(JOB, after, take_after(r, k, v, false))                                                  \
	X(JOB, after_ok, take_after(r, k, v, true))                                                \
	X(JOB, array, take_array(r, k, v, &j->array))                                              \
	X(JOB, max_parallel, take_number(r, k, v, UINT32_MAX, &j->array.parallel))                 \
	X(JOB, user, take_text(r, k, v, j->user, sizeof(j->user)))                                 \
	X(JOB, env, reading_env(r, v))                                                             \
	X(JOB, directory, take_text(r, k, v, j->directory, sizeof(j->directory)))                  \
	X(JOB, keep, take_bool(r, k, v, &j->keep))                                                 \
	X(JOB, noop, take_bool(r, k, v, &j->noop))                                                 \
	X(JOB, memory, take_memory(r, v, &j->terms.bounds))                                        \
	X(JOB, cpu, take_cpu(r, v, &j->terms.bounds))                                              \
	X(JOB, processes, take_number(r, k, v, UINT32_MAX, &j->terms.bounds.processes))            \
	X(JOB, secret, take_secret(r, v))                                                          \
	X(BOTH, timeout, take_timeout(r, k, v, j, s))                                              \
	X(BOTH, retries, take_retries(r, k, v, s))                                                 \
	X(BOTH, backoff, take_backoff(r, k, v, s))                                                 \
	X(BOTH, on, take_labels(r, v, s ? &s->on : &r->on))                                        \
	X(BOTH, run, take_run(r, v, s ? s : &r->draft[0]))                                         \
	X(BOTH, shell, take_bool(r, k, v, s ? &s->shell : &r->draft[0].shell))                     \
	X(STEP, pause_before, take_bool(r, k, v, &s->step.pause))                                  \
	X(STEP, beside, take_bool(r, k, v, &s->step.beside))                                       \
	X(PARAMETER, type, take_type(r, k, v))                                                     \
	X(PARAMETER, default, take_initial(r))                                                     \
	X(PARAMETER, allowed, (r->parameter->allowed = r->ini.value, OK))                          \
	X(PARAMETER, help, (r->parameter->help = r->ini.value, OK))

enum {
	IN_JOB = 1 << PART_JOB,
	IN_STEP = 1 << PART_STEP,
	IN_BOTH = IN_JOB | IN_STEP,
	IN_PARAMETER = 1 << PART_PARAMETER,
};

static enum err take_on_lost(struct reading *r, const char *k, const char *v, struct task *j)
{
	static const char *const words[] = {"restart", "fail", "hold", NULL};
	uint32_t which = 0;
	enum err err = take_word(r, k, v, words, &which);

	j->on_lost = (enum on_lost)which;
	return err;
}

static enum err take_kill_after(struct reading *r, const char *k, const char *v, struct task *j)
{
	uint64_t ms = 0;
	enum err err = take_time(r, k, v, &ms);

	if (err == OK && ms > UINT32_MAX)
		return reading_refuse(r, "kill_after: at most half a lease");
	j->kill_after_ms = (uint32_t)ms;
	return err;
}

static enum err take_not_before(struct reading *r, const char *k, const char *v, struct task *j)
{
	if (text_to_time(v, &j->not_before_us) != OK)
		return reading_refuse(r, "%s: a time like 2026-11-21T23:55:06Z, not `%.64s`", k, v);
	return OK;
}

static enum err take_timeout(struct reading *r, const char *k, const char *v, struct task *j,
			     struct draft *s)
{
	return take_time(r, k, v, s ? &s->step.timeout_ms : &j->timeout_ms);
}

/* Under [job] these two are meant for every step that does not say its own. */
static enum err take_retries(struct reading *r, const char *k, const char *v, struct draft *s)
{
	struct draft *of = s ? s : &r->draft[0];

	of->has_retries = true;
	return take_number(r, k, v, 1000, &of->step.retries);
}

static enum err take_backoff(struct reading *r, const char *k, const char *v, struct draft *s)
{
	struct draft *of = s ? s : &r->draft[0];
	uint64_t ms = 0;
	enum err err = take_time(r, k, v, &ms);

	if (err == OK && ms > STEP_PAUSE_MAX_MS)
		return reading_refuse(r, "backoff: at most %u min", STEP_PAUSE_MAX_MS / 60000);
	of->has_backoff = true;
	of->step.backoff_ms = (uint32_t)ms;
	return err;
}

static enum err take_array(struct reading *r, const char *k, const char *v, struct array *out)
{
	uint32_t parallel = out->parallel;

	if (array_parse(v, out) != OK)
		return reading_refuse(r, "%s: its first and last index, like 1-1000, not `%.64s`",
				      k, v);
	out->parallel = parallel;
	return OK;
}

/* As it is written: parameters find their places when it is split, or the shell does. */
static enum err take_run(struct reading *r, const char *v, struct draft *s)
{
	if (s->run_line && buffer_add(&s->run, BYTES("\n")) != OK)
		return reading_refuse(r, "run: longer than %u KiB", JOB_TEXT_MAX >> 10);
	if (!s->run_line)
		s->run_line = r->ini.line;
	if (buffer_add(&s->run, bytes_str(v)) != OK)
		return reading_refuse(r, "run: longer than %u KiB", JOB_TEXT_MAX >> 10);
	return OK;
}

static enum err take_type(struct reading *r, const char *k, const char *v)
{
	static const char *const words[] = {"text", "number", "bool", NULL};
	uint32_t which = 0;
	enum err err = take_word(r, k, v, words, &which);

	r->parameter->type = (enum parameter_type)which;
	return err;
}

static enum err take_initial(struct reading *r)
{
	r->parameter->has_initial = true;
	r->parameter->initial = r->ini.value;
	return OK;
}

enum key_id {
#define X(in, name, take) KEY_##name,
	KEYS(X)
#undef X
		KEYS_COUNT
};
_Static_assert(KEYS_COUNT <= KEYS_MAX, "a section remembers the line of each");

static const struct {
	const char *name;
	int in;
} key_table[] = {
#define X(in, name, take) {#name, IN_##in},
	KEYS(X)
#undef X
};

static enum err key_take(struct reading *r, enum key_id key, const char *v)
{
	struct task *j = &r->out->submit.task;
	struct draft *s = r->part == PART_STEP ? &r->draft[r->drafts - 1] : NULL;
	const char *k = key_table[key].name;

	switch (key) {
#define X(in, name, take)                                                                          \
	case KEY_##name:                                                                           \
		return take;
		KEYS(X)
#undef X
	case KEYS_COUNT:
		break;
	}
	never("a key without its case");
}

static const char *const part_names[] = {"", "[job]", "[parameter NAME]", "[step NAME]"};

static enum err key_unknown(struct reading *r, struct bytes name)
{
	const char *names[KEYS_COUNT + 1];
	char text[64] = "";
	uint32_t count = 0;
	const char *near;

	memcpy(text, name.at, name.len < sizeof(text) ? name.len : sizeof(text) - 1);
	for (uint32_t i = 0; i < KEYS_COUNT; i++) {
		if (key_table[i].in & 1 << r->part)
			names[count++] = key_table[i].name;
		else if (!strcmp(key_table[i].name, text))
			return reading_refuse(r, "`%s` does not belong under %s", text,
					      part_names[r->part]);
	}
	names[count] = NULL;
	near = nearest(text, names);
	if (near)
		return reading_refuse(r, "no `%s` under %s: did you mean `%s`?", text,
				      part_names[r->part], near);
	return reading_refuse(r, "no `%s` under %s", text, part_names[r->part]);
}

static bool is_list(enum key_id key)
{
	return key == KEY_env || key == KEY_on || key == KEY_run || key == KEY_secret ||
	       key == KEY_after || key == KEY_after_ok;
}

/* The value as text: parameters in their places, but where they find them later, or are being declared. */
static enum err value_text(struct reading *r, enum key_id key)
{
	enum err err = OK;

	buffer_clear(&r->value);
	if (r->part == PART_PARAMETER || key == KEY_run)
		err = buffer_add(&r->value, r->ini.value) == OK ? OK
								: reading_refuse(r, "too long");
	else {
		char why[PARAMETER_WHY_MAX];

		if (parameters_expand(&r->out->parameters, r->ini.value, &r->value, why) != OK)
			err = reading_refuse(r, "%s: %s", key_table[key].name, why);
	}
	if (err == OK && buffer_add(&r->value, bytes_of("", 1)) != OK)
		err = reading_refuse(r, "too long");
	return err;
}

static enum err value_read(struct reading *r)
{
	struct bytes name = r->ini.name;
	enum key_id key = 0;
	enum err err;

	if (r->part == PART_NONE)
		return reading_refuse(r, "`%.*s` stands before any section: it begins with [job]",
				      (int)(name.len < 64 ? name.len : 64), (const char *)name.at);
	while (key < KEYS_COUNT && !((key_table[key].in & 1 << r->part) &&
				     bytes_same(bytes_str(key_table[key].name), name)))
		key++;
	if (key == KEYS_COUNT)
		return key_unknown(r, name);
	if (r->given[key] && !is_list(key))
		return reading_refuse(r, "%s is given twice, first in line %u", key_table[key].name,
				      r->given[key]);
	r->given[key] = r->ini.line;
	err = value_text(r, key);
	return err == OK ? key_take(r, key, (const char *)r->value.at) : err;
}

/* --- sections --- */

static struct draft *draft_add(struct reading *r)
{
	struct draft *s;

	r->draft = realloc(r->draft, (r->drafts + 1) * sizeof(*r->draft));
	must(r->draft);
	s = &r->draft[r->drafts++];
	*s = (struct draft){0};
	buffer_init(&s->run, JOB_TEXT_MAX);
	buffer_init(&s->command, JOB_TEXT_MAX);
	buffer_init(&s->on, JOB_TEXT_MAX);
	return s;
}

static enum err step_begin(struct reading *r, struct bytes name)
{
	char text[NAME_MAX_LEN + 1] = "";
	struct draft *s;

	if (name.len == 0 || name.len > NAME_MAX_LEN)
		return reading_refuse(r, "a step has a name of 1 to %u bytes: [step build]",
				      NAME_MAX_LEN);
	memcpy(text, name.at, name.len);
	for (uint32_t i = 1; i < r->drafts; i++)
		if (!strcmp(r->draft[i].step.name, text))
			return reading_refuse(r, "there is a step %s already", text);
	if (r->drafts > STEPS_MAX)
		return reading_refuse(r, "more than %u steps", STEPS_MAX);
	s = draft_add(r);
	memcpy(s->step.name, text, sizeof(text));
	return OK;
}

static enum err parameter_begin(struct reading *r, struct bytes name)
{
	char why[PARAMETER_WHY_MAX];

	r->parameter = parameter_add(&r->out->parameters, name, why);
	return r->parameter ? OK : reading_refuse(r, "%s", why);
}

/* What the section is; and the name behind its word. */
static enum err section_read(struct reading *r, struct bytes *name, enum part *part)
{
	static const char *const words[] = {"job", "parameter", "step", NULL};
	struct bytes word = bytes_until(r->ini.name, ' ', name);
	char text[32] = "";
	const char *near;

	while (name->len > 0 && name->at[0] == ' ')
		*name = bytes_of(name->at + 1, name->len - 1);
	if (word.len > 0)
		memcpy(text, word.at, word.len < sizeof(text) ? word.len : sizeof(text) - 1);
	for (uint32_t i = 0; words[i]; i++)
		if (!strcmp(words[i], text)) {
			*part = (enum part)(PART_JOB + i);
			return OK;
		}
	near = nearest(text, words);
	if (near)
		return reading_refuse(r, "no section [%s]: did you mean [%s]?", text, near);
	return reading_refuse(
		r, "no section [%s]: there are [job], [parameter NAME] and [step NAME]", text);
}

static enum err section_begin(struct reading *r)
{
	struct bytes name;
	enum part part = PART_NONE;
	enum err err = section_read(r, &name, &part);

	if (err != OK)
		return err;
	memset(r->given, 0, sizeof(r->given));
	r->part = part;
	if (part == PART_STEP)
		return step_begin(r, name);
	if (part != PART_JOB)
		return OK;
	if (name.len > 0)
		return reading_refuse(r, "[job] has no name: name = …");
	if (r->job_line)
		return reading_refuse(r, "there is a [job] already, in line %u", r->job_line);
	r->job_line = r->ini.line;
	return OK;
}

/* --- two readings: parameters may be used above the place where they are declared --- */

static enum err parameter_ended(struct reading *r)
{
	char why[PARAMETER_WHY_MAX];

	if (!r->parameter || parameter_check(r->parameter, why) == OK)
		return OK;
	r->at = r->given[KEY_default];
	return reading_refuse(r, "default: %s", why);
}

static enum err visit_parameters(void *reading, const struct ini_entry *entry)
{
	struct reading *r = reading;
	struct bytes name;

	r->ini = *entry;
	if (entry->kind == INI_INVALID)
		return reading_refuse(r, "%s", entry->error);
	if (entry->kind == INI_VALUE)
		return r->part == PART_PARAMETER ? value_read(r) : OK;
	enum err err = parameter_ended(r);
	if (err == OK)
		err = section_read(r, &name, &r->part);
	if (err != OK)
		return err;
	memset(r->given, 0, sizeof(r->given));
	r->parameter = NULL;
	return r->part == PART_PARAMETER ? parameter_begin(r, name) : OK;
}

static enum err read_parameters(struct reading *r, struct bytes text)
{
	char why[PARAMETER_WHY_MAX];
	enum err err = ini_read(text, visit_parameters, r);

	if (err == OK)
		err = parameter_ended(r);
	if (err == OK &&
	    parameters_set(&r->out->parameters, r->how->settings, r->how->check, why) != OK) {
		(void)snprintf(r->why, JOB_FILE_WHY_MAX, "%.200s: %s", r->how->path, why);
		err = ERR_USAGE;
	}
	return err;
}

static enum err visit_rest(void *reading, const struct ini_entry *entry)
{
	struct reading *r = reading;

	must(entry->kind != INI_INVALID); /* the first pass would have failed */
	r->ini = *entry;
	if (entry->kind == INI_SECTION)
		return section_begin(r);
	return r->part == PART_PARAMETER ? OK : value_read(r);
}

static enum err read_rest(struct reading *r, struct bytes text)
{
	r->part = PART_NONE;
	return ini_read(text, visit_rest, r);
}

enum err job_file_read(struct bytes text, const struct job_reading *how, struct job_file *out,
		       char why[JOB_FILE_WHY_MAX])
{
	struct reading r = {.how = how, .out = out, .why = why, .ini.line = 1};
	enum err err;

	*out = (struct job_file){0};
	buffer_init(&out->command, JOB_TEXT_MAX);
	buffer_init(&out->steps, JOB_TEXT_MAX);
	buffer_init(&out->env, JOB_TEXT_MAX);
	buffer_init(&out->on, JOB_TEXT_MAX);
	buffer_init(&out->secrets, JOB_TEXT_MAX);
	buffer_init(&out->after, JOB_TEXT_MAX);
	buffer_init(&r.value, JOB_TEXT_MAX);
	buffer_init(&r.on, JOB_TEXT_MAX);
	draft_add(&r)->step.backoff_ms = STEP_BACKOFF_MS;
	err = read_parameters(&r, text);
	if (err == OK)
		err = read_rest(&r, text);
	if (err == OK)
		err = reading_make(&r);
	for (uint32_t i = 0; i < r.drafts; i++) {
		buffer_fini(&r.draft[i].run);
		buffer_fini(&r.draft[i].command);
		buffer_fini(&r.draft[i].on);
	}
	for (uint32_t i = 0; i < r.env_count; i++)
		free((char *)(uintptr_t)r.env[i]);
	free(r.env);
	free(r.draft);
	buffer_fini(&r.value);
	buffer_fini(&r.on);
	if (err != OK)
		job_file_fini(out);
	return err;
}

void job_file_fini(struct job_file *f)
{
	parameters_fini(&f->parameters);
	buffer_fini(&f->command);
	buffer_fini(&f->steps);
	buffer_fini(&f->env);
	buffer_fini(&f->on);
	buffer_fini(&f->secrets);
	buffer_fini(&f->after);
	*f = (struct job_file){0};
}
