/* Scans JSON as Python writes it. Jansson refuses its NaN and Infinity, and keeps no number's digits. */
#include "cli/job/sweep/metrics.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "cli/job/sweep/results_index.h"
#include "core/base/bytes_ops.h"
#include "core/base/id_map.h"
#include "core/base/json_output.h"
#include "core/base/minmax.h"
#include "core/base/must.h"
#include "core/base/text.h"

#define METRIC_DEPTH_MAX      32u
#define METRIC_NAME_MAX       1024u /* every member repeats the names of the objects around it */
#define SPACES                " \t\r\n"
#define END_OF_TEXT           bytes_of("", 1)
#define REPLACEMENT_CHARACTER 0xfffdu

/* --- Lists --- */

static bool take_item(struct metric_list *list, struct metric *out)
{
	out->name = bytes_split(list->rest, '\0', &list->rest);
	const struct bytes value = bytes_split(list->rest, '\0', &list->rest);

	if (value.len == 0)
		return false;
	out->kind = value.data[0];
	out->text = bytes_of(value.data + 1, value.len - 1);
	if (out->kind == METRIC_FILE) {
		const struct bytes pattern = bytes_split(list->rest, '\0', &list->rest);

		list->file = (struct metric_file){out->name, out->text, pattern};
	}
	return true;
}

bool metrics_next(struct metric_list *list, struct metric *out)
{
	while (take_item(list, out))
		if (out->kind != METRIC_FILE)
			return true;
	return false;
}

bool metrics_next_file(struct metric_list *list)
{
	for (struct metric item; take_item(list, &item);)
		if (item.kind == METRIC_FILE && item.name.len > 0)
			return true;
	return false;
}

static void append_metric(struct buffer *list, struct metric metric)
{
	buffer_must_append(list, metric.name);
	buffer_must_append(list, bytes_of((uint8_t[]){'\0', (uint8_t)metric.kind}, 2));
	buffer_must_append(list, metric.text);
	buffer_must_append(list, END_OF_TEXT);
}

/* --- Tokens --- */

static void skip(struct bytes *rest, size_t len)
{
	*rest = bytes_of(rest->data + len, rest->len - len);
}

static size_t skip_all(struct bytes *rest, const char *characters)
{
	size_t len = 0;

	while (len < rest->len && rest->data[len] && strchr(characters, rest->data[len]))
		len++;
	skip(rest, len);
	return len;
}

static bool take(struct bytes *rest, const char *token)
{
	skip_all(rest, SPACES);
	return bytes_strip_prefix(rest, bytes_str(token));
}

static bool skip_digits(struct bytes *rest)
{
	return skip_all(rest, "0123456789") > 0;
}

static bool skip_number(struct bytes *rest)
{
	(void)bytes_strip_prefix(rest, BYTES("-"));
	if (!bytes_strip_prefix(rest, BYTES("0")) && !skip_digits(rest))
		return false;
	if (bytes_strip_prefix(rest, BYTES(".")) && !skip_digits(rest))
		return false;
	if (!bytes_strip_prefix(rest, BYTES("e")) && !bytes_strip_prefix(rest, BYTES("E")))
		return true;
	return skip_all(rest, "+-") <= 1 && skip_digits(rest);
}

static bool take_unit(struct bytes *rest, uint32_t *out)
{
	char digits[5];

	if (!bytes_strip_prefix(rest, BYTES("\\u")) || rest->len < 4)
		return false;
	(void)bytes_to_string(bytes_of(rest->data, 4), digits, sizeof(digits));
	skip(rest, 4);
	*out = (uint32_t)strtoul(digits, NULL, 16);
	return strspn(digits, "0123456789abcdefABCDEF") == 4;
}

static void append_character(struct buffer *out, uint32_t c)
{
	static const uint8_t leads[] = {0x00, 0xc0, 0xe0, 0xf0};
	const uint32_t following = (uint32_t)((c >= 0x80) + (c >= 0x800) + (c >= 0x10000));
	uint8_t encoded[4];

	for (uint32_t i = following; i > 0; i--, c >>= 6)
		encoded[i] = (uint8_t)(0x80 | (c & 0x3f));
	encoded[0] = (uint8_t)(leads[following] | c);
	buffer_must_append(out, bytes_of(encoded, following + 1));
}

/* A table can hold neither a NUL nor half of a surrogate pair. */
static bool take_escape(struct bytes *rest, struct buffer *out)
{
	static const char letters[] = "\"\\/bfnrt", meanings[] = "\"\\/\b\f\n\r\t";
	const char *letter =
		rest->len > 1 ? memchr(letters, rest->data[1], sizeof(letters) - 1) : NULL;
	uint32_t c, low;

	if (letter) {
		buffer_must_append(out, bytes_of(meanings + (letter - letters), 1));
		skip(rest, 2);
		return true;
	}
	if (!take_unit(rest, &c))
		return false;
	struct bytes after = *rest;

	if ((c & 0xfc00) == 0xd800 && take_unit(&after, &low) && (low & 0xfc00) == 0xdc00) {
		c = 0x10000 + ((c & 0x3ff) << 10) + (low & 0x3ff);
		*rest = after;
	}
	append_character(out, c == 0 || (c >= 0xd800 && c < 0xe000) ? REPLACEMENT_CHARACTER : c);
	return true;
}

/* Appends its text. */
static bool take_string(struct bytes *rest, struct buffer *out)
{
	if (!take(rest, "\""))
		return false;
	while (rest->len > 0 && rest->data[0] >= ' ' && rest->data[0] != '"') {
		if (rest->data[0] != '\\') {
			buffer_must_append(out, bytes_of(rest->data, 1));
			skip(rest, 1);
		} else if (!take_escape(rest, out)) {
			return false;
		}
	}
	return bytes_strip_prefix(rest, BYTES("\""));
}

static bool take_scalar(struct bytes *rest, enum metric_kind *kind, struct buffer *out)
{
	static const struct {
		const char *text;
		enum metric_kind kind;
	} words[] = {{"null", METRIC_NULL}, {"true", METRIC_LITERAL},  {"false", METRIC_LITERAL},
		     {"NaN", METRIC_TEXT},  {"Infinity", METRIC_TEXT}, {"-Infinity", METRIC_TEXT}};

	for (size_t i = 0; i < sizeof(words) / sizeof(*words); i++) {
		if (!take(rest, words[i].text))
			continue;
		*kind = words[i].kind;
		buffer_must_append(out, bytes_str(words[i].text));
		return true;
	}
	const struct bytes start = *rest;

	*kind = bytes_has_prefix(start, BYTES("\"")) ? METRIC_TEXT : METRIC_LITERAL;
	if (*kind == METRIC_TEXT)
		return take_string(rest, out);
	const bool is_number = skip_number(rest);

	buffer_must_append(out, bytes_of(start.data, start.len - rest->len));
	return is_number;
}

/* --- Values inside a list, which stay JSON --- */

static bool copy_token(struct bytes *rest, const char *token, struct buffer *out)
{
	const bool is_there = take(rest, token);

	if (is_there)
		buffer_must_append(out, bytes_str(token));
	return is_there;
}

static bool copy_scalar(struct bytes *rest, bool is_key, struct buffer *out)
{
	AUTO_BUFFER text = BUFFER_INIT(SIZE_MAX);
	enum metric_kind kind = METRIC_TEXT;

	if (!(is_key ? take_string(rest, &text) : take_scalar(rest, &kind, &text)))
		return false;
	if (kind == METRIC_TEXT)
		must_ok(json_write(out, json_from_bytes(buffer_bytes(&text))));
	else
		buffer_must_append(out, buffer_bytes(&text));
	return true;
}

static bool copy_value(struct bytes *rest, uint32_t depth, struct buffer *out)
{
	const bool is_object = copy_token(rest, "{", out);
	const char *end = is_object ? "}" : "]";

	if (!is_object && !copy_token(rest, "[", out))
		return copy_scalar(rest, false, out);
	if (copy_token(rest, end, out))
		return true;
	do {
		if (is_object && !(copy_scalar(rest, true, out) && copy_token(rest, ":", out)))
			return false;
		if (depth == METRIC_DEPTH_MAX || !copy_value(rest, depth + 1, out))
			return false;
	} while (copy_token(rest, ",", out));
	return copy_token(rest, end, out);
}

/* --- Objects --- */

struct reader {
	struct bytes rest;
	struct buffer *name; /* of the current member, with those of the objects around it */
	struct buffer *out;
};

static bool read_value(struct reader *r, uint32_t depth)
{
	AUTO_BUFFER text = BUFFER_INIT(SIZE_MAX);
	enum metric_kind kind = METRIC_LIST;
	const bool is_valid = bytes_has_prefix(r->rest, BYTES("["))
				      ? copy_value(&r->rest, depth, &text)
				      : take_scalar(&r->rest, &kind, &text);

	if (is_valid)
		append_metric(r->out,
			      (struct metric){buffer_bytes(r->name), buffer_bytes(&text), kind});
	return is_valid;
}

/* After the opening brace. */
static bool read_members(struct reader *r, uint32_t depth)
{
	bool is_valid;

	if (depth == METRIC_DEPTH_MAX)
		return false;
	if (take(&r->rest, "}"))
		return true;
	if (depth > 0)
		buffer_must_append(r->name, BYTES(METRIC_NESTED));
	const size_t prefix_len = r->name->len;

	do {
		r->name->len = prefix_len;
		if (!take_string(&r->rest, r->name) || r->name->len > METRIC_NAME_MAX ||
		    !take(&r->rest, ":"))
			return false;
		is_valid = take(&r->rest, "{") ? read_members(r, depth + 1) : read_value(r, depth);
	} while (is_valid && take(&r->rest, ","));
	return is_valid && take(&r->rest, "}");
}

static struct bytes trim(struct bytes text)
{
	(void)bytes_strip_prefix(&text, BYTES("\xef\xbb\xbf"));
	return bytes_trim(text, SPACES);
}

/* With `may_be_followed`, further lines do not matter. */
static bool read_object(struct bytes text, bool may_be_followed, struct buffer *out)
{
	AUTO_BUFFER name = BUFFER_INIT(SIZE_MAX);
	struct reader r = {.rest = text, .name = &name, .out = out};
	const bool is_object = take(&r.rest, "{") && read_members(&r, 0);
	const struct bytes after = may_be_followed ? bytes_before(r.rest, '\n') : r.rest;

	if (is_object && bytes_trim(after, SPACES).len == 0 &&
	    text_is_utf8(bytes_of(text.data, text.len - r.rest.len)))
		return true;
	buffer_clear(out);
	return false;
}

bool metrics_read_object(struct bytes text, struct buffer *out)
{
	const struct bytes content = trim(text);

	buffer_clear(out);
	if (bytes_has_prefix(content, BYTES("["))) /* data of another kind */
		return true;
	return text.len <= METRICS_SOURCE_MAX && read_object(content, false, out);
}

/* The text from the last line that begins like an object with a member; or none. */
static struct bytes find_last_object(struct bytes text, bool is_cut)
{
	for (size_t i = text.len; i-- > 0;) {
		const struct bytes start = bytes_of(text.data + i, text.len - i);
		const bool begins_line =
			i == 0 ? !is_cut : text.data[i - 1] == '\n' || text.data[i - 1] == '\r';
		struct bytes rest = start;

		if (begins_line && bytes_strip_prefix(&rest, BYTES("{")) && take(&rest, "\""))
			return start;
	}
	return BYTES("");
}

static bool is_one_line(struct bytes text)
{
	return text.len > 0 && !memchr(text.data, '\n', text.len) &&
	       !memchr(text.data, '\r', text.len);
}

static bool is_one_value(struct bytes line)
{
	return is_one_line(line) && text_is_utf8(line) && !memchr(line.data, '\0', line.len);
}

/* An earlier object never stands in for a last one that is invalid, as it may be of another epoch. */
bool metrics_read_output(struct bytes text, struct buffer *out)
{
	const bool is_cut = text.len > METRICS_SOURCE_MAX;
	const struct bytes content = trim(text);
	struct bytes after_number = content;

	buffer_clear(out);
	if (!is_cut && read_object(content, false, out))
		return true;
	if (!is_cut && is_one_value(content)) {
		const bool is_number = skip_number(&after_number) && after_number.len == 0;

		append_metric(out, (struct metric){BYTES(METRIC_OF_LINE), content,
						   is_number ? METRIC_LITERAL : METRIC_TEXT});
		return true;
	}
	const struct bytes last = find_last_object(is_cut ? text : content, is_cut);

	if (last.len > 0)
		return read_object(last, true, out);
	const bool ends_like_object = content.len > 0 && content.data[content.len - 1] == '}';

	return !(is_cut && (ends_like_object || is_one_line(content)));
}

/* --- Several sources --- */

/* Counts this use of the name, and returns how many came before. */
static uint32_t count_use(struct id_map *uses, struct bytes name)
{
	const struct id key = results_values_hash(&name, 1);
	const uint32_t stored = id_map_remove(uses, key);
	const uint32_t earlier = stored == ID_MAP_NONE ? 0 : stored;

	must_ok(id_map_add(uses, key, earlier + 1));
	return earlier;
}

static void append_numbering_repeats(struct buffer *out, struct metric_list list)
{
	AUTO_BUFFER name = BUFFER_INIT(SIZE_MAX);
	struct id_map uses;
	char suffix[16];

	id_map_init(&uses, METRIC_NAMES_MAX);
	for (struct metric metric; metrics_next(&list, &metric);) {
		const uint32_t earlier = count_use(&uses, metric.name);

		if (earlier > 0) {
			snprintf(suffix, sizeof(suffix), METRIC_REPEATED "%u", earlier);
			buffer_clear(&name);
			buffer_must_append(&name, metric.name);
			buffer_must_append(&name, bytes_str(suffix));
			metric.name = buffer_bytes(&name);
		}
		append_metric(out, metric);
	}
	id_map_fini(&uses);
}

static void append_file(struct buffer *out, const struct metrics_source *source)
{
	append_metric(out, (struct metric){buffer_bytes(&source->label),
					   buffer_bytes(&source->generic_label), METRIC_FILE});
	buffer_must_append(out, buffer_bytes(&source->pattern));
	buffer_must_append(out, END_OF_TEXT);
}

void metrics_merge(const struct metrics_source *sources, uint32_t count, struct buffer *out)
{
	buffer_clear(out);
	for (uint32_t i = 0; i < count; i++) {
		const struct metrics_source *source = &sources[i];
		const bool is_output_after_file = out->len > 0 && source->metrics.len > 0;

		if (source->label.len > 0 || is_output_after_file)
			append_file(out, source);
		append_numbering_repeats(
			out, (struct metric_list){.rest = buffer_bytes(&source->metrics)});
	}
}
