/* Builds and writes JSON with Jansson, for the values that Jansson refuses or would change.
 *
 * A function that returns a value returns a new reference, and one that is given a value to add or
 * write takes it. They abort when out of memory, so that no member is left out silently. That
 * includes a value that is NULL because json_pack() failed. */
#pragma once

#include <jansson.h>

#include "core/base/bytes.h"

/* A string. NUL is kept, and a byte that is not valid UTF-8 becomes U+FFFD. json_pack()'s `s` fails
 * on such a byte, so use that only for the program's own words. */
json_t *json_from_bytes(struct bytes text);
json_t *json_from_string(const char *text);
json_t *json_encode_base64(struct bytes data);

/* A number that json_write() writes exactly as given, such as 1.500000. It has no exponent. Jansson
 * alone cannot write it: it holds a number as an int64_t or a double. */
json_t *json_from_digits(struct bytes digits);
json_t *json_from_u64(uint64_t number);

/* Members are written in the order in which they were added. A key is converted like a string. */
void json_add_member(json_t *object, const char *key, json_t *value);
void json_add_member_bytes(json_t *object, struct bytes key, json_t *value);
void json_add_item(json_t *array, json_t *value);

/* Append `value` without spaces. After an error, `out` may hold a part of it. */
MUST_USE enum err json_write(struct buffer *out, json_t *value);
