/* Conversions between JSON values and the types that RPCs use. */
#pragma once

#include <jansson.h>

#include "core/base/bytes.h"
#include "core/base/id.h"
#include "core/base/json_output.h"

/* These return a new reference. A number above INT64_MAX becomes INT64_MAX. */
json_t *value_from_u64(uint64_t number);
/* Split `a, b` into an array of strings. */
json_t *value_from_comma_list(struct bytes text);
/* Append each line of `text` to `array`, as a string. */
void value_append_lines(json_t *array, struct bytes text);

/* These read a member of an object. If it is absent, the result is empty, zero or `fallback`. */
bool value_has(const json_t *object, const char *key);
bool value_has_content(const json_t *object, const char *key); /* and is not [] or {} */
const char *value_string(const json_t *object, const char *key);
struct bytes value_bytes(const json_t *object, const char *key);
uint64_t value_u64(const json_t *object, const char *key, uint64_t fallback);
uint32_t value_u32(const json_t *object, const char *key, uint32_t fallback);
bool value_bool(const json_t *object, const char *key);
uint64_t value_time_us(const json_t *object, const char *key);
struct id value_id(const json_t *object, const char *key);
/* Leaves `out` unchanged if the member is absent. The field's table must limit its length. */
void value_copy(const json_t *object, const char *key, char *out, size_t size);

/* Parse an RFC 3339 time with any offset. A time before 1970 becomes 0. */
bool value_parse_time(const char *text, uint64_t *out_us);

/* These append a msgpack array of strings, which is empty if the value is NULL. A map becomes
 * `name=value` strings, sorted so that an idempotency digest ignores the order of its keys. */
MUST_USE enum err value_encode_strings(const json_t *array, struct buffer *out);
MUST_USE enum err value_encode_map(json_t *map, struct buffer *out);
/* The caller frees the array. The keys are borrowed. */
const char **value_sorted_keys(json_t *map);
