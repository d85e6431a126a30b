#include "sched/job/parameter.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "core/base/must.h"
#include "core/base/suggest.h"
#include "core/base/text.h"

static enum err refuse(char why[PARAMETER_WHY_MAX], const char *format, ...)
	__attribute__((format(printf, 2, 3)));

static enum err refuse(char why[PARAMETER_WHY_MAX], const char *format, ...)
{
	va_list list;

	va_start(list, format);
	(void)vsnprintf(why, PARAMETER_WHY_MAX, format, list);
	va_end(list);
	return ERR_USAGE;
}

/* For a sentence: what is longer than a name is cut. */
#define SHOWN(b) (int)((b).len < 64 ? (b).len : 64), (const char *)(b).at

void parameters_fini(struct parameters *ps)
{
	free(ps->at);
	*ps = (struct parameters){0};
}

static bool is_name(struct bytes name)
{
	if (name.len == 0 || name.len > PARAMETER_NAME_MAX || name.at[0] < 'a' || name.at[0] > 'z')
		return false;
	for (size_t i = 0; i < name.len; i++)
		if (!strchr("abcdefghijklmnopqrstuvwxyz0123456789_", name.at[i]) || !name.at[i])
			return false;
	return true;
}

static struct parameter *find(const struct parameters *ps, struct bytes name)
{
	for (uint32_t i = 0; i < ps->count; i++)
		if (bytes_same(bytes_str(ps->at[i].name), name))
			return &ps->at[i];
	return NULL;
}

struct parameter *parameter_add(struct parameters *ps, struct bytes name,
				char why[PARAMETER_WHY_MAX])
{
	struct parameter *p;

	if (!is_name(name)) {
		(void)refuse(why,
			     "a parameter's name is at most %u lower-case letters, digits and _, "
			     "not `%.*s`",
			     PARAMETER_NAME_MAX, SHOWN(name));
		return NULL;
	}
	if (find(ps, name)) {
		(void)refuse(why, "parameter %.*s is declared twice", SHOWN(name));
		return NULL;
	}
	if (ps->count == PARAMETERS_MAX) {
		(void)refuse(why, "more than %u parameters", PARAMETERS_MAX);
		return NULL;
	}
	ps->at = realloc(ps->at, (ps->count + 1) * sizeof(*ps->at));
	must(ps->at);
	p = &ps->at[ps->count++];
	*p = (struct parameter){0};
	memcpy(p->name, name.at, name.len);
	return p;
}

/* --- values --- */

static struct bytes trim(struct bytes t)
{
	while (t.len > 0 && t.at[0] == ' ')
		t = bytes_of(t.at + 1, t.len - 1);
	while (t.len > 0 && t.at[t.len - 1] == ' ')
		t.len--;
	return t;
}

static bool is_allowed(const struct parameter *p, struct bytes value)
{
	struct bytes left = p->allowed;

	while (left.len > 0)
		if (bytes_same(trim(bytes_until(left, ',', &left)), value))
			return true;
	return p->allowed.len == 0;
}

static bool is_of_type(const struct parameter *p, struct bytes value)
{
	char text[24];
	uint64_t number;
	bool yes;

	if (p->type == PARAMETER_TEXT)
		return true;
	if (value.len == 0 || value.len >= sizeof(text))
		return false;
	memcpy(text, value.at, value.len);
	text[value.len] = '\0';
	return p->type == PARAMETER_NUMBER ? text_to_u64(text, &number) == OK
					   : text_to_bool(text, &yes) == OK;
}

static enum err check(const struct parameter *p, struct bytes value, char why[PARAMETER_WHY_MAX])
{
	if (!is_of_type(p, value))
		return refuse(why, "%s is %s, not `%.*s`", p->name,
			      p->type == PARAMETER_NUMBER ? "a number" : "yes or no", SHOWN(value));
	if (!is_allowed(p, value))
		return refuse(why, "%s is one of %.*s, not `%.*s`", p->name, SHOWN(p->allowed),
			      SHOWN(value));
	return OK;
}

enum err parameter_check(const struct parameter *p, char why[PARAMETER_WHY_MAX])
{
	return p->has_initial ? check(p, p->initial, why) : OK;
}

static enum err unknown(const struct parameters *ps, struct bytes name, char why[PARAMETER_WHY_MAX])
{
	const char *names[PARAMETERS_MAX + 1];
	char text[PARAMETER_NAME_MAX + 1] = "";
	const char *near;

	if (name.len < sizeof(text) && name.len > 0)
		memcpy(text, name.at, name.len);
	for (uint32_t i = 0; i < ps->count; i++)
		names[i] = ps->at[i].name;
	names[ps->count] = NULL;
	near = nearest(text, names);
	if (near)
		return refuse(why, "no parameter `%.*s`: did you mean `%s`?", SHOWN(name), near);
	return refuse(why, "no parameter `%.*s`", SHOWN(name));
}

static enum err set(struct parameters *ps, struct bytes setting, char why[PARAMETER_WHY_MAX])
{
	struct bytes value, name = bytes_until(setting, '=', &value);
	struct parameter *p = find(ps, name);

	if (name.len == setting.len)
		return refuse(why, "`%.*s` is not name=value", SHOWN(setting));
	if (!p)
		return unknown(ps, name, why);
	if (p->is_set)
		return refuse(why, "%s is set twice", p->name);
	p->is_set = true;
	p->value = value;
	return check(p, value, why);
}

/* Some value that its type and most places allow. */
static struct bytes some_value(const struct parameter *p)
{
	struct bytes rest;

	if (p->allowed.len)
		return trim(bytes_until(p->allowed, ',', &rest));
	if (p->type == PARAMETER_NUMBER)
		return BYTES("1");
	return p->type == PARAMETER_BOOL ? BYTES("yes") : BYTES("/1");
}

static enum err missing(const struct parameter *p, char why[PARAMETER_WHY_MAX])
{
	if (p->help.len)
		return refuse(why, "%s must be set (%.*s): --set %s=…", p->name, SHOWN(p->help),
			      p->name);
	return refuse(why, "%s must be set: --set %s=…", p->name, p->name);
}

enum err parameters_set(struct parameters *ps, struct bytes settings, bool stand_in,
			char why[PARAMETER_WHY_MAX])
{
	struct unpack u;
	uint32_t count = 0;
	enum err err = OK;

	for (uint32_t i = 0; i < ps->count; i++)
		ps->at[i].is_set = false;
	if (settings.len) {
		unpack_init(&u, settings);
		count = unpack_array(&u, 0);
	}
	for (uint32_t i = 0; i < count && err == OK; i++)
		err = set(ps, unpack_text(&u, JOB_TEXT_MAX), why);
	for (uint32_t i = 0; i < ps->count && err == OK; i++) {
		struct parameter *p = &ps->at[i];

		if (p->is_set)
			continue;
		if (!p->has_initial && !stand_in)
			err = missing(p, why);
		p->value = p->has_initial ? p->initial : some_value(p);
	}
	return err;
}

/* --- places --- */

/* At a `$`: the value that stands there, and how much of the text its name takes. */
static enum err value_at(const struct parameters *ps, struct bytes text, struct bytes *value,
			 size_t *len, char why[PARAMETER_WHY_MAX])
{
	const uint8_t *close = text.len ? memchr(text.at, '}', text.len) : NULL;
	const struct parameter *p;
	struct bytes name;

	if (text.len < 2 || text.at[1] != '{')
		return refuse(why,
			      "`$` begins a parameter, ${name}; for the environment's variables "
			      "say shell = yes, for the sign itself put it in '…'");
	if (!close)
		return refuse(why, "`${` without its `}`");
	name = bytes_of(text.at + 2, (size_t)(close - text.at) - 2);
	p = find(ps, name);
	if (!p)
		return unknown(ps, name, why);
	*value = p->value;
	*len = name.len + 3;
	return OK;
}

enum err parameters_expand(const struct parameters *ps, struct bytes text, struct buffer *out,
			   char why[PARAMETER_WHY_MAX])
{
	enum err err = OK;

	for (size_t i = 0, len = 1; i < text.len && err == OK; i += len) {
		struct bytes piece = bytes_of(text.at + i, 1);

		len = 1;
		if (text.at[i] == '$' && i + 1 < text.len && text.at[i + 1] == '{')
			err = value_at(ps, bytes_of(text.at + i, text.len - i), &piece, &len, why);
		if (err == OK && buffer_add(out, piece) != OK)
			err = refuse(why, "longer than %u KiB", JOB_TEXT_MAX >> 10);
	}
	return err;
}

/* --- words --- */

struct words {
	const struct parameters *ps;
	struct bytes left;
	struct buffer word;
	struct buffer packed;
	uint32_t count;
	bool begun; /* a word, which may be empty: '' */
	uint8_t quote;
	char *why;
};

static enum err add(struct words *w, struct bytes piece)
{
	w->begun = true;
	return buffer_add(&w->word, piece) == OK
		       ? OK
		       : refuse(w->why, "a word is longer than %u KiB", JOB_TEXT_MAX >> 10);
}

static enum err end_word(struct words *w)
{
	struct pack p;

	if (!w->begun)
		return OK;
	pack_init(&p, &w->packed);
	pack_text(&p, buffer_bytes(&w->word));
	if (++w->count > ARGV_MAX || pack_end(&p) != OK)
		return refuse(w->why, "more than %u words or %u KiB", ARGV_MAX, JOB_TEXT_MAX >> 10);
	buffer_clear(&w->word);
	w->begun = false;
	return OK;
}

/* Outside of quotes these mean something to a shell. */
static bool is_for_a_shell(const struct words *w, uint8_t c)
{
	return strchr("|&;<>()`*", c) || (!w->begun && (c == '~' || c == '#'));
}

static enum err take(struct words *w)
{
	uint8_t c = w->left.at[0];
	struct bytes piece = bytes_of(w->left.at, 1);
	size_t len = 1;
	enum err err = OK;

	if (c == '$' && w->quote != '\'') {
		err = value_at(w->ps, w->left, &piece, &len, w->why);
	} else if (c == '\\' && w->quote != '\'') {
		if (w->left.len < 2)
			return refuse(w->why, "nothing stands behind the last \\");
		/* Within "…" it guards only what means something there. */
		if (!w->quote || strchr("\"\\$`", w->left.at[1])) {
			piece.at++;
			len = 2;
		}
	} else if (w->quote ? c == w->quote : c == '\'' || c == '"') {
		w->quote = w->quote ? 0 : c;
		piece.len = 0;
	} else if (!w->quote && (c == ' ' || c == '\t')) {
		w->left = bytes_of(w->left.at + 1, w->left.len - 1);
		return end_word(w);
	} else if (!w->quote && is_for_a_shell(w, c)) {
		return refuse(w->why,
			      "`%c` means something to a shell only: put it in quotes, or say "
			      "shell = yes",
			      c);
	}
	w->left = bytes_of(w->left.at + len, w->left.len - len);
	return err == OK ? add(w, piece) : err;
}

enum err parameters_words(const struct parameters *ps, struct bytes text, struct buffer *out,
			  char why[PARAMETER_WHY_MAX])
{
	struct words w = {.ps = ps, .left = text, .why = why};
	struct pack p;
	enum err err = OK;

	buffer_init(&w.word, JOB_TEXT_MAX);
	buffer_init(&w.packed, JOB_TEXT_MAX);
	while (err == OK && w.left.len > 0)
		err = take(&w);
	if (err == OK && w.quote)
		err = refuse(why, "a quote is not closed: %c", w.quote);
	if (err == OK)
		err = end_word(&w);
	if (err == OK && w.count == 0)
		err = refuse(why, "it names no program");
	if (err == OK) {
		pack_init(&p, out);
		pack_array(&p, w.count);
		pack_raw(&p, buffer_bytes(&w.packed));
		if (pack_end(&p) != OK)
			err = refuse(why, "longer than %u KiB", JOB_TEXT_MAX >> 10);
	}
	buffer_fini(&w.word);
	buffer_fini(&w.packed);
	return err;
}
