/* Bounded msgpack encoding (pack_*) and decoding (unpack_*).
 *
 * Encoding uses msgpack-c. Decoding does not, because five hostile bytes make its unpacker reserve
 * gigabytes. The cursor here reads only the type it is asked for, checks every length against the
 * remaining input and never allocates. Errors are sticky: after the first, every read returns zero
 * or empty. A decoder therefore reads all its fields and checks once at the end.
 *
 * A record is an array of fields in a fixed order. Decoders skip trailing fields that they do not
 * know, so later versions can append more:
 *
 *     uint32_t n = unpack_begin(&u, body, 3);    // fails with fewer than 3 fields
 *     uint64_t seq = unpack_u64(&u);
 *     struct id target = unpack_id(&u);
 *     struct bytes name = unpack_text(&u, NAME_MAX_LEN);
 *     return unpack_end(&u, n - 3); */
#pragma once

#include <stdint.h>

#include "core/base/addr.h"
#include "core/base/bytes.h"
#include "core/base/err.h"
#include "core/base/id.h"

struct unpack {
	struct bytes remaining;
	enum err err;
};

struct unpack unpack_of(struct bytes input);
#define unpack_init(u, input) ((void)(*(u) = unpack_of(input)))
enum err unpack_err(const struct unpack *u);
/* Record an error that the caller detected. An earlier error is kept. */
void unpack_fail(struct unpack *u, enum err err);
bool unpack_done(const struct unpack *u); /* all input was consumed without error */

/* Read an array header and return the element count. Fails if the count is below `min_count` or
 * above the number of remaining bytes. */
uint32_t unpack_array(struct unpack *u, uint32_t min_count);
/* The same, and a count above `max_count` is ERR_TOO_BIG. */
uint32_t unpack_array_in(struct unpack *u, uint32_t min_count, uint32_t max_count);
/* Start reading a message: unpack_init(), then unpack_array(). */
uint32_t unpack_begin(struct unpack *u, struct bytes input, uint32_t min_count);
/* Start reading `array`, and return its element count. No bytes count as an empty array. */
uint32_t unpack_init_array(struct unpack *u, struct bytes array);
uint64_t unpack_u64(struct unpack *u);
uint32_t unpack_u32(struct unpack *u);
uint16_t unpack_u16(struct unpack *u);
uint8_t unpack_u8(struct unpack *u);
int64_t unpack_i64(struct unpack *u);
bool unpack_bool(struct unpack *u);
struct bytes unpack_bin(struct unpack *u, size_t max);
/* Borrows from the input. Rejects NUL bytes, but does not validate UTF-8: text is sanitized when it
 * is displayed. */
struct bytes unpack_text(struct unpack *u, size_t max);
/* Copy a string into `out`, which is always NUL-terminated. ERR_TOO_BIG if it does not fit. */
void unpack_str(struct unpack *u, char *out, size_t size);
struct id unpack_id(struct unpack *u);
/* A bin of the IP address (4 or 16 bytes) and the little-endian port; empty for ADDR_NONE.
 * IPv4-mapped addresses become IPv4. */
struct addr unpack_addr(struct unpack *u);
/* If the next value is nil, consume it and return true. */
bool unpack_nil(struct unpack *u);
/* Return the next element, with everything nested in it, still encoded. At most `max` bytes. */
struct bytes unpack_raw(struct unpack *u, size_t max);
/* The input that was consumed since u->remaining was `start`; empty after an error. */
struct bytes unpack_since(const struct unpack *u, struct bytes start);
/* Validate an array of strings, each at most JOB_TEXT_MAX long, and return it still encoded. */
struct bytes unpack_strings(struct unpack *u, uint32_t min_count, uint32_t max_count);
/* Skip `count` elements, each nested at most PACK_DEPTH_MAX deep. */
void unpack_skip(struct unpack *u, uint32_t count);
/* Finish a top-level record: skip its `unknown` trailing fields and reject any bytes after it.
 * Returns the first error. After an error `unknown` is ignored, so `count - known` may wrap. */
MUST_USE enum err unpack_end(struct unpack *u, uint32_t unknown);

/* An encoder that appends to a buffer. When the buffer is full, ERR_FULL sticks. */
struct pack {
	struct buffer *out;
	enum err err;
	size_t start_len; /* the buffer's length at pack_init */
};

struct pack pack_to(struct buffer *buffer);
#define pack_init(p, buffer) ((void)(*(p) = pack_to(buffer)))
/* Start a message of `count` elements: pack_init(), then pack_array(). */
struct pack pack_message(struct buffer *buffer, uint32_t count);
#define pack_begin(p, buffer, count) ((void)(*(p) = pack_message(buffer, count)))
enum err pack_err(const struct pack *p);
/* Finish a message and return the first error. On error, the buffer is restored to its length at
 * pack_init(). */
MUST_USE enum err pack_end(struct pack *p);
void pack_array(struct pack *p, uint32_t count);
void pack_u64(struct pack *p, uint64_t v);
void pack_i64(struct pack *p, int64_t v);
void pack_bool(struct pack *p, bool v);
void pack_nil(struct pack *p);
void pack_bin(struct pack *p, struct bytes v);
void pack_text(struct pack *p, struct bytes v);
void pack_str(struct pack *p, const char *v);
void pack_id(struct pack *p, struct id v);
void pack_addr(struct pack *p, struct addr v);
/* Append data that is already encoded. */
void pack_raw(struct pack *p, struct bytes encoded);
