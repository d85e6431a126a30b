/* Strings from any bytes, exact numbers, and output to a bounded buffer. */
#include "core/base/json_output.h"

#include <inttypes.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>

#include "core/base/bytes_ops.h"
#include "core/base/must.h"
#include "core/base/text.h"

/* An exact number passes through Jansson as {"":["DIGITS"]}, and json_write() removes the wrapper.
 * No string can contain the wrapper, because the quotes in a string are escaped. */
#define WRAPPER_START BYTES("{\"\":[\"")
#define WRAPPER_END   BYTES("\"]}")

static json_t *allocated(json_t *value)
{
	return must_allocated(value, __FILE__, __LINE__);
}

json_t *json_from_bytes(struct bytes text)
{
	json_t *value = json_stringn(text.len ? (const char *)text.data : "", text.len);
	AUTO_BUFFER valid = BUFFER_INIT(3 * text.len);

	if (value)
		return value;
	for (size_t i = 0; i < text.len;) {
		uint32_t code_point;
		size_t len = text_decode_utf8(bytes_of(text.data + i, text.len - i), &code_point);
		buffer_must_append(&valid,
				   len ? bytes_of(text.data + i, len) : BYTES("\xef\xbf\xbd"));
		i += len ? len : 1;
	}
	return allocated(json_stringn((const char *)valid.data, valid.len));
}

json_t *json_from_string(const char *text)
{
	return json_from_bytes(bytes_str(text));
}

json_t *json_encode_base64(struct bytes data)
{
	const size_t size = sodium_base64_encoded_len(data.len, sodium_base64_VARIANT_ORIGINAL);
	char *text = must_malloc(size);

	sodium_bin2base64(text, size, data.data, data.len, sodium_base64_VARIANT_ORIGINAL);
	json_t *value = json_stringn_nocheck(text, size - 1);

	free(text);
	return allocated(value);
}

json_t *json_from_digits(struct bytes digits)
{
	return allocated(json_pack("{s:[o]}", "", json_from_bytes(digits)));
}

json_t *json_from_u64(uint64_t number)
{
	char digits[24];

	if (number <= INT64_MAX)
		return allocated(json_integer((json_int_t)number));
	snprintf(digits, sizeof(digits), "%" PRIu64, number);
	return json_from_digits(bytes_str(digits));
}

void json_add_member(json_t *object, const char *key, json_t *value)
{
	json_add_member_bytes(object, bytes_str(key), value);
}

void json_add_member_bytes(json_t *object, struct bytes key, json_t *value)
{
	if (json_object_setn(object, (const char *)key.data, key.len, value) == 0) {
		json_decref(value);
		return;
	}
	json_auto_t *valid_key = json_from_bytes(key);
	const int status = json_object_setn_new(object, json_string_value(valid_key),
						json_string_length(valid_key), value);

	must(status == 0);
}

void json_add_item(json_t *array, json_t *value)
{
	const int status = json_array_append_new(array, value);

	must(status == 0);
}

/* If `rest` starts with a wrapped number, take it and return its digits. */
static bool take_wrapped_number(struct bytes *rest, struct bytes *digits)
{
	struct bytes after = *rest;
	size_t len = 0;

	if (!bytes_strip_prefix(&after, WRAPPER_START))
		return false;
	while (len < after.len && strchr("-.0123456789", after.data[len]))
		len++;
	*digits = bytes_of(after.data, len);
	after = bytes_of(after.data + len, after.len - len);
	if (len == 0 || !bytes_strip_prefix(&after, WRAPPER_END))
		return false;
	*rest = after;
	return true;
}

static enum err append_unwrapped(struct buffer *out, struct bytes rest)
{
	enum err err = OK;

	while (err == OK && rest.len > 0) {
		struct bytes piece;

		if (!take_wrapped_number(&rest, &piece)) {
			const uint8_t *next = memchr(rest.data + 1, '{', rest.len - 1);

			piece = bytes_of(rest.data, next ? (size_t)(next - rest.data) : rest.len);
			rest = bytes_of(rest.data + piece.len, rest.len - piece.len);
		}
		err = buffer_append(out, piece);
	}
	return err;
}

enum err json_write(struct buffer *out, json_t *value)
{
	char *text = json_dumps(value, JSON_COMPACT | JSON_ENCODE_ANY);

	must(text);
	json_decref(value);
	const enum err err = append_unwrapped(out, bytes_str(text));

	free(text);
	return err;
}
