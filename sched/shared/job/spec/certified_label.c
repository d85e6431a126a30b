/* Parsing and checking certified labels and their constraints. */
#include "sched/shared/job/spec/certified_label.h"

#include <ctype.h>
#include <string.h>

#include "core/base/bytes_ops.h"
#include "core/base/pack.h"
#include "core/base/text_value.h"

#define WORD_RULE "KEY and VALUE have only letters, digits and . _ - /"

static bool is_word(struct bytes text)
{
	for (size_t i = 0; i < text.len; i++)
		if (!isalnum(text.data[i]) && !(text.data[i] && strchr("._-/", text.data[i])))
			return false;
	return text.len > 0;
}

/* --- Labels --- */

/* Take the first label off `list`, and return its key. */
static struct bytes take_label(struct bytes *list, struct bytes *value)
{
	const struct bytes label = bytes_split(*list, ',', list);

	return bytes_split(label, '=', value);
}

static bool find_key(struct bytes list, struct bytes key, struct bytes *value)
{
	while (list.len > 0)
		if (bytes_equal(take_label(&list, value), key))
			return true;
	return false;
}

const char *certified_labels_validate(const char *labels)
{
	struct bytes list = bytes_str(labels), value;

	while (list.len > 0) {
		const struct bytes key = take_label(&list, &value);

		if (!is_word(key) || !is_word(value))
			return "a certified label is KEY=VALUE; " WORD_RULE;
		if (find_key(list, key, &value))
			return "two certified labels have the same key";
	}
	return NULL;
}

bool certified_labels_find(const char *labels, struct bytes name, struct bytes *value)
{
	return bytes_strip_prefix(&name, BYTES("certified:")) &&
	       find_key(bytes_str(labels), name, value);
}

/* --- One constraint --- */

bool is_certified_constraint(struct bytes text)
{
	text = text_plain(text);
	(void)bytes_strip_prefix(&text, BYTES("not-"));
	return bytes_strip_prefix(&text, BYTES("certified:")) && !memchr(text.data, '=', text.len);
}

bool certified_constraint_parse(struct bytes text, struct selector *out)
{
	const bool negated = bytes_strip_prefix(&text, BYTES("not-"));
	struct bytes rest = text, value = {0};

	if (!bytes_strip_prefix(&rest, BYTES("certified:")) ||
	    !is_word(bytes_split(rest, ':', &value)) || !is_word(value))
		return false;
	*out = (struct selector){.name = bytes_of(text.data, text.len - value.len - 1),
				 .value = value,
				 .negated = negated,
				 .certified = true};
	return true;
}

/* --- Arrays of constraints --- */

struct cursor {
	struct unpack u;
	uint32_t remaining;
	struct bytes text;
};

static struct cursor cursor_of(struct bytes constraints)
{
	struct cursor c = {0};

	c.remaining = unpack_init_array(&c.u, constraints);
	return c;
}

/* Advance to the next certified constraint. */
static bool cursor_next(struct cursor *c)
{
	while (c->remaining > 0 && unpack_err(&c->u) == OK) {
		c->remaining--;
		c->text = unpack_text(&c->u, JOB_TEXT_MAX);
		if (is_certified_constraint(c->text))
			return true;
	}
	return false;
}

bool certified_constraints_exist(struct bytes constraints)
{
	struct cursor c = cursor_of(constraints);

	return cursor_next(&c);
}

const char *certified_constraints_validate(struct bytes constraints)
{
	struct selector selector;

	for (struct cursor c = cursor_of(constraints); cursor_next(&c);)
		if (!certified_constraint_parse(c.text, &selector))
			return "write certified:KEY:VALUE or not-certified:KEY:VALUE; " WORD_RULE;
	return NULL;
}

static bool contains(struct bytes constraints, struct bytes text)
{
	for (struct cursor c = cursor_of(constraints); cursor_next(&c);)
		if (bytes_equal(c.text, text))
			return true;
	return false;
}

bool certified_constraints_include(struct bytes constraints, struct bytes required)
{
	for (struct cursor c = cursor_of(required); cursor_next(&c);)
		if (!contains(constraints, c.text))
			return false;
	return true;
}

enum err certified_constraints_copy(const char *first, struct bytes constraints, struct buffer *out)
{
	uint32_t count = 1;

	for (struct cursor c = cursor_of(constraints); cursor_next(&c);)
		count++;
	struct pack p = pack_message(out, count);
	pack_str(&p, first);
	for (struct cursor c = cursor_of(constraints); cursor_next(&c);)
		pack_text(&p, c.text);
	return pack_end(&p);
}
