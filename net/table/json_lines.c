/* JSON Lines with Jansson. The keys of the first object name the columns.
 *
 * A string gives its text and null the empty text. Any other value is passed as written, so that
 * 1.10 and 20-digit numbers keep their digits. Jansson's tree does not keep that, so each key and
 * value is parsed on its own, which tells where it ends. */
#include <jansson.h>

#include "core/base/bytes_ops.h"
#include "core/base/must.h"
#include "core/base/text_value.h"
#include "net/table/internal.h"

#define SAME_KEYS_HINT "every line needs the same keys, with null for no value"
/* An escape has six bytes for one. */
#define JSON_LINE_MAX (8u * LINE_LENGTH_MAX)

/* Consume the punctuation before the next key or value of a valid object, and then that. Returns a
 * new reference, with the text in `written`. */
static json_t *take_token(struct bytes *rest, struct bytes *written)
{
	const size_t flags = JSON_DECODE_ANY | JSON_DISABLE_EOF_CHECK | JSON_DECODE_INT_AS_REAL;
	json_error_t error;

	*rest = bytes_trim(*rest, " \t\r,:");
	json_t *token = json_loadb((const char *)rest->data, rest->len, flags, &error);

	must(token && error.position > 0 && (size_t)error.position <= rest->len);
	*written = bytes_of(rest->data, (size_t)error.position);
	*rest = bytes_of(rest->data + written->len, rest->len - written->len);
	return token;
}

/* Borrows from `object` or `line`. */
static void read_members(json_t *object, struct bytes line, struct columns *members)
{
	struct bytes rest = bytes_of(line.data + 1, line.len - 1), written;

	members->count = 0;
	for (void *item = json_object_iter(object); item;
	     item = json_object_iter_next(object, item)) {
		const json_t *value = json_object_iter_value(item);

		json_decref(take_token(&rest, &written)); /* the key */
		json_decref(take_token(&rest, &written));
		if (json_is_string(value))
			written = bytes_str(json_string_value(value));
		members->names[members->count] = text_trim(bytes_str(json_object_iter_key(item)));
		members->values[members->count++] = json_is_null(value) ? BYTES("") : written;
	}
}

/* The first object, whose keys name the columns. */
struct header {
	json_t *object;
	struct columns columns; /* borrows from it */
};

static bool add_row(struct input_table *table, const struct header *header,
		    const struct columns *members)
{
	struct columns row = header->columns;

	for (uint32_t i = 0; i < members->count; i++)
		if (columns_find(&row, members->names[i]) == row.count)
			return input_table_fail(table,
						"the first line has no `%.*s`; " SAME_KEYS_HINT,
						BYTES_ARG(input_table_excerpt(members->names[i])));
	for (uint32_t i = 0; i < row.count; i++) {
		const uint32_t member = columns_find(members, row.names[i]);

		if (member == members->count)
			return input_table_fail(table, "`%.*s` is missing; " SAME_KEYS_HINT,
						BYTES_ARG(input_table_excerpt(row.names[i])));
		row.values[i] = members->values[member];
	}
	for (uint32_t i = 0; i < members->count; i++)
		if (columns_find(members, members->names[i]) != i)
			return input_table_fail(table, "two keys differ only in their spaces");
	return input_table_add_row(table, row.values, row.count);
}

static bool read_line(struct bytes line, struct header *header, struct input_table *table)
{
	struct columns members;
	json_error_t error;

	if (line.len > JSON_LINE_MAX)
		return input_table_fail(table, "a row is longer than the limit of %u KiB",
					LINE_LENGTH_MAX >> 10);
	json_auto_t *object = json_loadb((const char *)line.data, line.len,
					 JSON_REJECT_DUPLICATES | JSON_DECODE_INT_AS_REAL, &error);

	if (!object && json_error_code(&error) == json_error_null_character)
		return input_table_fail(table, "a value contains a NUL byte");
	if (!object)
		return input_table_fail(table, "%s; each line must be one whole JSON object",
					error.text);
	if (json_object_size(object) == 0)
		return input_table_fail(table, "each line must be a JSON object with a key");
	if (json_object_size(object) > COLUMNS_MAX)
		return input_table_fail(table, "more than the limit of %u columns", COLUMNS_MAX);
	read_members(object, line, &members);
	if (!header->object) {
		*header = (struct header){json_incref(object), members};
		if (!input_table_add_header(table, &members))
			return false;
	}
	return add_row(table, header, &members);
}

bool table_read_json_lines(struct bytes text, struct input_table *table)
{
	struct header header = {0};
	bool is_valid = true;

	for (uint32_t number = 1; text.len > 0 && is_valid; number++) {
		const struct bytes line = bytes_trim(bytes_split(text, '\n', &text), " \t\r");

		if (line.len > 0 && !read_line(line, &header, table))
			is_valid = input_table_fail_at(table, number);
	}
	json_decref(header.object);
	return is_valid;
}
